/** The revisions between which a finding appeared. `passed.jsonl` has a line for each campaign that passed. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as v from 'valibot'
import { plural } from '../format/figures.ts'
import { commandOn } from '../format/shell.ts'
import { endsWithinLine, wrapStoreError } from '../store/disk.ts'
import { type Revision, revisionText, shortCommit } from '../store/run.ts'
import type { Finding, Pass, Sighting } from './finding.ts'
import { failureNamed } from './signatures.ts'

export interface PassedCampaign extends Pass {
  /** As in the names of findings. */
  readonly system: string
  readonly workloads: readonly string[]
}

export interface RevisionRange extends Pick<Sighting, 'lastPassed'> {
  /** The revision at which the finding was new, or came back. */
  readonly firstRevision?: Revision
}

const passesFile = 'passed.jsonl'

const lineSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    campaign: v.string(),
    revision: v.object({ commit: v.pipe(v.string(), v.hexadecimal()), dirty: v.boolean() }),
    runs: v.number(),
    system: v.string(),
    workloads: v.array(v.string()),
  }),
)

/** The oldest first. Skips damaged lines, which only widens a range. */
export function readPasses(root: string): PassedCampaign[] {
  const file = join(root, passesFile)
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  return lines.map((line) => v.safeParse(lineSchema, line)).flatMap((read) => (read.success ? read.output : []))
}

/** Throws a `StoreError`. */
export function recordPass(root: string, passed: PassedCampaign): void {
  const file = join(root, passesFile)
  wrapStoreError(file, () => appendFileSync(file, `${endsWithinLine(file) ? '\n' : ''}${JSON.stringify(passed)}\n`))
}

/** The last campaign that passed with a workload of this sighting, and not because a known issue exempted the finding. */
export function lastPassOf(finding: Finding, seen: Sighting, passes: readonly PassedCampaign[]): Pass | undefined {
  const failed = [...finding.sightings, seen].flatMap(({ campaign, hits }) => (hits > 0 ? campaign : []))
  const last = passes.findLast(
    ({ campaign, system, workloads }) =>
      system === failureNamed(finding).system &&
      !failed.includes(campaign) &&
      workloads.some((workload) => seen.workloads.includes(workload)),
  )
  return last && { campaign: last.campaign, revision: last.revision, runs: last.runs }
}

export function rangeOf(sightings: readonly Sighting[]): RevisionRange {
  const { revision, lastPassed } = sightings.findLast(({ status }) => status === 'new' || status === 'back') ?? {}
  return { ...(revision && { firstRevision: revision }), ...(lastPassed && { lastPassed }) }
}

/** `first failed at 1f0c2ab9d4; last passed at 77e01c5b02 (night-1, 120 runs)`. Empty without a revision. */
export function revisionsText({ firstRevision, lastPassed }: RevisionRange): string {
  if (firstRevision === undefined) return ''
  const failed = `first failed at ${revisionText(firstRevision)}`
  if (lastPassed === undefined) return failed
  const { campaign, revision, runs } = lastPassed
  const isSame = revision.commit === firstRevision.commit && !revision.dirty && !firstRevision.dirty
  const passed = isSame ? ', which had passed before' : `; last passed at ${revisionText(revision)}`
  return `${failed}${passed} (${campaign}, ${plural(runs, 'run')})`
}

/** Lists the commits that may have brought the bug. */
export function changesCommand({ firstRevision, lastPassed }: RevisionRange): string | undefined {
  if (!firstRevision || !lastPassed || lastPassed.revision.commit === firstRevision.commit) return undefined
  return `git log --oneline ${shortCommit(lastPassed.revision)}..${shortCommit(firstRevision)}`
}

/** Finds the commit that brought the bug. Without an earlier commit that passed, the user must name a good one. */
export function bisectCommands(finding: RevisionRange & Pick<Finding, 'signature'>, root: string): string | undefined {
  const { firstRevision, lastPassed, signature } = finding
  if (firstRevision === undefined) return undefined
  const good = lastPassed && changesCommand(finding) ? shortCommit(lastPassed.revision) : 'GOOD_COMMIT'
  // No checkout or build removes a file there.
  const script = '"$(git rev-parse --git-dir)/bisect.sh"'
  return [
    `${commandOn('save', signature, root)} ${script} &&`,
    `git bisect start ${shortCommit(firstRevision)} ${good} -- &&`,
    `git bisect run ${script}`,
    'git bisect reset',
  ].join('\n')
}
