/** Says what else an edit has changed, because a failure can also disappear without a fix. */
import { dirname } from 'node:path'
import { contactOf } from '../../../cluster/definitions/clients/client-errors.ts'
import { lacksResponse } from '../../../cluster/interfaces/operation.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { coveragePointNames, coveragePointTitles } from '../../../results/analysis/coverage/count.ts'
import { coveragePointsOf, type RunCoveragePoints } from '../../../results/analysis/coverage/of-run.ts'
import { type ResponseCounts, responseCountsOf } from '../../../results/analysis/coverage/responses.ts'
import type { Layer } from '../../../results/findings/relation.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { share } from '../../../results/format/figures.ts'
import { DamagedRunError, readRun } from '../../../results/store/load.ts'
import { fieldsIn, withImports } from '../../planning/inputs/own-files.ts'
import { ownFilesIn, systemNamed } from '../../planning/inputs/parts.ts'
import { storeCodeOf } from '../../run/code-fingerprint.ts'
import type { FinishedRun } from '../../run/parallel/finished-run.ts'
import { isHarmless } from './harmless-fields.ts'
import { layerOf, type Reproducer } from './reproducer.ts'

/** What a run has done, apart from its failures. */
export interface RunBehaviour {
  readonly coveragePoints?: RunCoveragePoints | undefined
  readonly responses?: ResponseCounts | undefined
}

/** The fields and own files of the definition that differ from those with which the failure occurred last. */
export function changedFields({ definition: before, plan }: Reproducer): string[] {
  if (before === undefined) return []
  const kind = systemNamed(plan.system.name)
  const files = ownFilesIn(kind, plan.workload.name).filter(({ hash, name }) => (before[name] ?? hash) !== hash)
  // A module that the nodes import too is the store's code, and a fix may be there.
  const ofNodes = withImports(files.length === 0 ? [] : (storeCodeOf(plan.system, kind)?.programs ?? []))
  const { fieldHashes: now = {} } = kind
  return [
    ...Object.keys({ ...fieldsIn(before), ...now }).filter((field) => before[field] !== now[field]),
    ...files.filter(({ path = '' }) => !ofNodes.has(path)).map(({ name }) => name),
  ]
}

/** Those of them that can hide this failure. */
export function hidingFields(reproducer: Reproducer): string[] {
  const { definition: before = {}, finding, plan } = reproducer
  const layer = layerOf(reproducer) ?? layersOfOutcomes[failureNamed(finding).outcome] ?? 'recovery'
  return changedFields(reproducer).filter((field) => !isHarmless(field, { before, layer, plan }))
}

/** For a failure whose layer was not stored. Any other one may be a stall, which the most fields can hide. */
const layersOfOutcomes: Readonly<Record<string, Layer>> = { invariant: 'rule', 'node-crash': 'crash', runaway: 'crash' }

export function observedIn({ plan, responses, run: { dir, situations: coveragePoints } }: FinishedRun): RunBehaviour {
  return responses || dir === undefined ? { coveragePoints, responses } : (observedAt(dir, plan)[0] ?? {})
}

/** The stored run of a reproducer, if it has one. */
export function observedBefore({ plan, planFile }: Reproducer): RunBehaviour[] {
  return planFile === undefined ? [] : observedAt(dirname(planFile), plan)
}

/** The stored plan may name a definition that has moved since. */
function observedAt(dir: string, plan: Plan): RunBehaviour[] {
  try {
    const run = readRun(dir)
    const coveragePoints = coveragePointsOf({
      ...run,
      mode: run.environment.mode,
      plan,
      kind: systemNamed(plan.system.name),
    })
    return [{ coveragePoints, responses: responseCountsOf(run.history) }]
  } catch (error) {
    if (error instanceof DamagedRunError) return []
    throw error
  }
}

/** Fewer tries may miss a coverage point by chance. */
const fewestTries = 3
/** More failed operations are worth a sentence if their share has doubled, and grown by this much. */
const notableShare = 0.05

interface Compared {
  /** The runs with the named failure. */
  readonly failed: readonly RunBehaviour[]
  /** All runs of the old code. */
  readonly old: readonly RunBehaviour[]
  /** The runs of the old code with the plan of the tries. The faults of a plan decide how many operations fail. */
  readonly alike: readonly RunBehaviour[]
  readonly now: readonly RunBehaviour[]
}

/** Sentences about the coverage points of the failed runs that no try reaches now, and about operations that now fail. */
export function differences({ failed, old, alike, now }: Compared): string[] {
  if (failed.length === 0 || now.length < fewestTries) return []
  const reaches = (name: keyof RunCoveragePoints) => (each: RunBehaviour) =>
    typeof each.coveragePoints?.[name] === 'number'
  const lost = coveragePointNames.filter((name) => failed.every(reaches(name)) && !now.some(reaches(name)))
  const runs = failed.length === 1 ? 'the failed run' : 'the failed runs'
  const titles = lost.map((name) => coveragePointTitles[name]).join(', and no ')
  const operations = new Set(failed.flatMap(({ responses = {} }) => Object.keys(responses)))
  const known = new Set([...operations].flatMap((f) => [...endsOf([...failed, ...old], f).keys()]))
  return [
    ...(lost.length > 0 ? [`the tries had no ${titles}, unlike ${runs}`] : []),
    ...[...operations].flatMap((f) => failingText(f, { before: endsOf(alike, f), now: endsOf(now, f), known }) ?? []),
  ]
}

/** How often an operation ended with each error, and in how many of the runs. */
type Ends = ReadonlyMap<string, { readonly times: number; readonly share: number }>

function endsOf(runs: readonly RunBehaviour[], f: string): Ends {
  const all = runs.flatMap(({ responses }) => Object.entries(responses?.[f] ?? {}))
  const groups = [...Map.groupBy(all, ([error]) => error)]
  return new Map(
    groups.map(([error, same]) => [
      error,
      { times: sum(same.map(([, times]) => times)), share: same.length / runs.length },
    ]),
  )
}

function failingText(
  f: string,
  { before, known, now }: { before: Ends; now: Ends; known: ReadonlySet<string> },
): string | undefined {
  const totalOf = (ends: Ends): number => sum([...ends.values()].map(({ times }) => times))
  const failedIn = (ends: Ends): number => totalOf(ends) - (ends.get('')?.times ?? 0)
  const errors = [...now].filter(([error]) => error !== '').sort(([, a], [, b]) => b.times - a.times)
  // Faults cause lost responses, so those say nothing about an edit. Stored histories have only the wording.
  const added = errors.find(
    ([error, each]) => !known.has(error) && each.share >= 0.5 && !lacksResponse(contactOf(error)),
  )
  if (added)
    return `${f} now fails with a new error in ${share(added[1].times, totalOf(now))} of its calls: ${added[0]}`
  const [earlier, later] = [failedIn(before) / totalOf(before), failedIn(now) / totalOf(now)]
  if (!(later >= 2 * earlier && later >= earlier + notableShare)) return undefined
  const shares = `${share(failedIn(now), totalOf(now))} of its calls, up from ${share(failedIn(before), totalOf(before))}`
  return `${f} now fails in ${shares}, mostly with: ${errors[0]?.[0].replace(/:\s*$/, '')}`
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
