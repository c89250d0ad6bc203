/** Checks the history of a stored run as the run itself did: for the guarantee of its workload, with the plan's options. */

import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import {
  type CheckedHistory,
  type CheckedKind,
  type CheckHistoryOptions,
  checkHistory,
  isWorkloadName,
} from 'porcupine-ts/cli'
import type { History } from 'porcupine-ts/formats'
import { UsageError } from '../../../cluster/base/usage.ts'
import { faultsOf } from '../../../nemesis/plan/plan.ts'
import { moment } from '../../../results/format/figures.ts'
import { namedSentence, summaryText } from '../../../results/headline/words.ts'
import type { AnomalyFailure } from '../../../results/store/failure.ts'
import { readSmallFiles } from '../../../results/store/load.ts'
import { matchedOperations } from '../../../results/store/operations.ts'
import { files, type LoadedRun } from '../../../results/store/run.ts'
import { kindOf } from '../../../workloads/checking/model.ts'
import { type Guarantee, guaranteeOf, keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import { WorkloadError } from '../../../workloads/definition/guard.ts'
import { workloadOptions } from '../../../workloads/definition/options.ts'
import { workloadNamed, workloads } from '../../../workloads/index.ts'
import { workloadOf } from '../../planning/inputs/parts.ts'
import { asEventsOfRun, withEvidenceRequired } from './check-recorded.ts'
import { checkWithoutWorkload } from './check-without-workload.ts'
import { decide, unfinished } from './decide.ts'
import { ownModel } from './history-header.ts'

/** Histories for which the checker has a model, or the user names one, go to the checker as they are. */
export function checkRun(path: string, history: History, options: CheckHistoryOptions): CheckedHistory {
  if (history.header === undefined) return checkRecorded(history, options)
  const name = history.header.workload
  const isOwnWorkload = history.header.isOwnWorkload === true
  const isKnown = isOwnWorkload || Object.hasOwn(workloads, name)
  if (!isKnown || options.model !== undefined) return checkHistory(history, options)
  const run = runAt(path)
  if (isOwnWorkload && run === undefined)
    throw new UsageError({
      given: `a history of the workload ${name}, without its run`,
      expected: `the ${files.plan} of the run beside it, or --model`,
    })
  const workload = run?.plan.workload.isOwn ? workloadOf(run.plan) : workloadNamed(name)
  const faults = run && faultsOf(run.plan).map(({ fault }) => fault)
  const guarantee = guaranteeOf(workload, { ...workloadOptions(workload), ...run?.plan.workload.options }, { faults })
  const checked = checkFor(guarantee, history, { ...options, run })
  const stored = run?.outcome
  const notes = [
    ...checked.notes,
    ...(run === undefined && keyValueModelOf(workload) === undefined
      ? [`no ${files.plan} is beside it, so the default options of ${name} apply`]
      : []),
    ...(stored &&
    (checked.verdict === 'valid' || stored.misreadResponses) &&
    stored.outcome !== 'valid' &&
    stored.verdict !== 'illegal'
      ? [`the outcome of the run was ${stored.outcome}: ${summaryText(stored)}`]
      : []),
  ]
  return { ...checked, ...(history.model === ownModel && { model: workload.name }), notes }
}

/** The history of another tool. */
function checkRecorded(history: History, options: CheckHistoryOptions): CheckedHistory {
  if (!isWorkloadName(history.model)) return checkWithoutWorkload(history, options)
  const workload = workloadNamed(history.model)
  const guarantee = withEvidenceRequired(guaranteeOf(workload, workloadOptions(workload)), workload)
  const events = asEventsOfRun(history.events, workload)
  return checkOwn(guarantee, { ...history, events }, { ...options, run: undefined })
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

/** The checker's own command handles its models, because it has options and a page for them. */
function checkFor({ model, ...own }: Guarantee, history: History, options: RunCheckOptions): CheckedHistory {
  if (model === undefined) return checkOwn(own, history, options)
  const events = model.adapt ? history.events.map(model.adapt) : history.events
  const logRules = { ...(lacksFinalReads(options) ? unfinished(model) : model).logRules, ...options.logRules }
  const isolation = options.isolation ?? model.isolation
  const checked = checkHistory({ ...history, events }, { ...options, isolation, logRules })
  const { cause, verdict } = checked
  if (verdict === 'illegal') {
    const kinds = checked.kinds?.map((each) => ({ ...each, kind: kindOf(model, each) }))
    return { ...checked, cause: cause && { ...cause, kind: kindOf(model, cause) }, ...(kinds && { kinds }) }
  }
  if (own.check === undefined || isInterrupted(options)) return checked
  const further = checkOwn(own, history, { ...options, isolation: undefined })
  return further.verdict === 'illegal' || (verdict === 'valid' && further.verdict !== 'valid') ? further : checked
}

/** A run that was interrupted or frozen can be illegal all the same. */
function lacksFinalReads(options: RunCheckOptions): boolean {
  return isInterrupted(options) || options.run?.outcome?.isInterrupted === true
}

function isInterrupted({ run }: RunCheckOptions): boolean {
  return run !== undefined && (run.outcome?.verdict ?? 'unchecked') === 'unchecked'
}

function checkedKind({ anomaly, count, name, timesUs: [firstUs] }: AnomalyFailure): CheckedKind {
  const first = firstUs === undefined ? 'an unknown time' : moment(firstUs)
  // The text is the only place of the damage.
  const description = anomaly.damage === undefined ? anomaly.description : undefined
  return { key: anomaly.key, kind: name, text: namedSentence(anomaly), description, count, first }
}

/** For the part of a guarantee that is code of the workload. It is about all operations, and needs the final reads. */
function checkOwn(guarantee: Guarantee, history: History, options: RunCheckOptions): CheckedHistory {
  const { initial, isolation, key } = options
  const operations = matchedOperations(history.events)
  const ownKey = operations[0]?.invocation.key
  const run = { events: history.events, recorded: operations, isInterrupted: isInterrupted(options) }
  const { checker, problem, failures = [], reason, verdict: found } = decide(guarantee, run)
  const anomaly = failures[0]?.anomaly
  if (problem !== undefined) throw new WorkloadError(problem)
  const verdict = found === 'unchecked' ? 'unknown' : found
  const ignored = Object.entries({ initial, isolation, key: key === ownKey ? undefined : key }).filter(
    ([, value]) => value !== undefined,
  )
  const why = run.isInterrupted
    ? 'the run ended before its final reads'
    : (reason ?? `the history does not show whether ${guarantee.text}`)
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
            text: namedSentence(anomaly),
            ...(anomaly.damage !== undefined && { damage: anomaly.damage }),
            confirmed: anomaly.confirmed,
            core: [],
            weaker: undefined,
          }
        : undefined,
    ...(anomaly && !options.isBrief && { kinds: failures.map(checkedKind) }),
    advice: verdict === 'unknown' ? [`Undecided: ${why}.`] : [],
    notes: [
      ...history.notes,
      `the guarantee is: ${guarantee.text}`,
      ...ignored.map(([name]) => `--${name} has no effect on this workload`),
    ],
    page() {
      throw new Error(
        `the checker has no page for this workload${history.header ? `; open the run's ${files.page}` : ''}`,
      )
    },
  }
}
