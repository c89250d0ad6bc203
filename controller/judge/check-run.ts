/** Checks the history of a stored run as the run itself did: for the guarantee of its workload, with the plan's options. */
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { type CheckedHistory, type CheckHistoryOptions, checkHistory } from 'porcupine-ts/cli'
import type { History } from 'porcupine-ts/formats'
import { readSmallFiles } from '../../results/store/load.ts'
import { operationsOf } from '../../results/store/operations.ts'
import { files, type LoadedRun } from '../../results/store/run.ts'
import { guaranteeOf, workloadOptions, workloads } from '../../workloads/index.ts'
import type { Guarantee } from '../../workloads/workload.ts'
import { decideGuarantee } from './decide.ts'

/** Histories of other tools, and those for which the user names a model, go to the checker as they are. */
export function checkRun(path: string, history: History, options: CheckHistoryOptions): CheckedHistory {
  const { workload = '' } = history.header ?? {}
  if (!Object.hasOwn(workloads, workload) || options.model !== undefined) return checkHistory(history, options)
  const run = runAt(path)
  const guarantee = guaranteeOf(workload, { ...workloadOptions(workload), ...run?.plan.workload.options })
  const checked = checkFor(guarantee, history, { ...options, run })
  const { cause, outcome = 'valid' } = run?.outcome ?? {}
  const notes = [
    ...checked.notes,
    ...(run === undefined && guarantee
      ? [`no ${files.plan} is beside it, so the default options of ${workload} apply`]
      : []),
    ...(checked.verdict === 'valid' && !['valid', 'illegal'].includes(outcome)
      ? [`the run ended as ${outcome}: ${cause}`]
      : []),
  ]
  return { ...checked, notes }
}

interface RunCheckOptions extends CheckHistoryOptions {
  readonly run: Pick<LoadedRun, 'plan' | 'outcome'> | undefined
}

function runAt(path: string): RunCheckOptions['run'] {
  if (path === '-') return undefined
  const isFolder = statSync(path).isDirectory()
  if (!isFolder && basename(path) !== files.history) return undefined
  const dir = isFolder ? path : dirname(path)
  return existsSync(join(dir, files.plan)) ? readSmallFiles(dir) : undefined
}

function checkFor(guarantee: Guarantee | undefined, history: History, options: RunCheckOptions): CheckedHistory {
  if (guarantee === undefined) return checkHistory(history, options)
  const { byModel } = guarantee
  if (byModel === undefined) return checkGuarantee(guarantee, history, options)
  const { adapt = (event) => event } = byModel
  const isolation = options.isolation ?? byModel.isolation
  const checked = checkHistory({ ...history, events: history.events.map(adapt) }, { ...options, isolation })
  const found = checked.verdict === 'valid' ? guarantee.beyondModel?.(operationsOf(history.events)) : undefined
  if (found === undefined) return checked
  return checkGuarantee({ ...guarantee, violation: () => found }, history, { ...options, isolation: undefined })
}

/** For guarantees that are no model of the checker. They are about all operations, and need the final reads. */
function checkGuarantee(guarantee: Guarantee, history: History, options: RunCheckOptions): CheckedHistory {
  const { initial, isolation, key, run } = options
  const operations = operationsOf(history.events)
  const ownKey = operations[0]?.invocation.key
  const isInterrupted = run !== undefined && (run.outcome?.verdict ?? 'unchecked') === 'unchecked'
  const { anomaly, checker, verdict: found } = decideGuarantee(guarantee, operations, isInterrupted)
  const verdict = found === 'unchecked' ? 'unknown' : found
  const ignored = Object.entries({ initial, isolation, key: key === ownKey ? undefined : key }).filter(
    ([, value]) => value !== undefined,
  )
  const why = isInterrupted ? 'the run ended before its final reads' : 'the history does not show'
  return {
    verdict,
    model: history.model,
    operations: operations.length,
    explored: 0,
    checkMs: checker.ms,
    explainMs: 0,
    partitions: [{ key: ownKey, verdict, operations: operations.length, engine: 'guarantee', reason: undefined }],
    cause:
      anomaly && !options.isBrief
        ? {
            key: ownKey,
            kind: anomaly.class,
            text: anomaly.sentence,
            confirmed: anomaly.confirmed,
            core: [],
            weaker: undefined,
          }
        : undefined,
    advice: verdict === 'unknown' ? [`Undecided: ${why}${isInterrupted ? '' : ` whether ${guarantee.text}`}.`] : [],
    notes: [
      ...history.notes,
      `the guarantee is: ${guarantee.text}`,
      ...ignored.map(([name]) => `--${name} has no effect on this workload`),
    ],
    page() {
      throw new Error(`the checker has no page for this workload; open the run's ${files.page}`)
    },
  }
}
