/** What `check` needs for a history that no workload judges. It imports no workload, so that the command starts quickly. */
import { type CheckedHistory, type CheckHistoryOptions, checkHistory } from 'porcupine-ts/cli'
import type { History } from 'porcupine-ts/formats'

/** The models that a header can name, although the checker does not have them. A test compares them with the workloads. */
export const workloadModels: readonly string[] = [
  'convergent-counter',
  'convergent-set',
  'echo',
  'lock',
  'own',
  'unique-ids',
  'zero-sum-bank',
]

/** Without marks on its final reads, a convergent set or counter looks like a linearizable one. It then gets a hint. */
export function checkWithoutWorkload(history: History, options: CheckHistoryOptions): CheckedHistory {
  const checked = checkHistory(history, options)
  const workload = { set: 'g-set', counter: 'pn-counter' }[checked.model]
  if (workload === undefined || options.model !== undefined || checked.verdict !== 'illegal') return checked
  const hint = `if this ${checked.model} is only eventually consistent, as in Maelstrom, pass --model ${workload}`
  return { ...checked, notes: [...checked.notes, hint] }
}
