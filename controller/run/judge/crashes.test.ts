import { expect, test } from 'vitest'
import type { Death } from '../../../cluster/interfaces/crashes.ts'
import { crashProblems } from './crashes.ts'

const death: Death = { type: 'node-dead', timeUs: 1, node: 'n2', wanted: false, how: 'exit 1', exitCode: 1 }

test.each([
  [death, 'Node crash: n2'],
  [{ ...death, error: 'Error: no leader', frame: 'vote (raft.js:7)' }, 'Node crash: n2 with Error: no leader in vote'],
])('the title of a crash names its error and frame, if they are known (%#)', (crash, title) => {
  expect(crashProblems([crash])).toMatchObject([{ title }])
})
