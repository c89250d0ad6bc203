/** The functions for command lines that check histories. */

export { isWorkloadName } from '../formats/recorded/jepsen/maelstrom.ts'
export {
  type Cause,
  type CheckedHistory,
  type CheckedKind,
  type CheckHistoryOptions,
  checkHistory,
} from './check-history.ts'
export { type Harness, main, type Output } from './main.ts'
export { runWatched } from './memory.ts'
export { beginShortCheck, endShortCheck } from './short-check.ts'
