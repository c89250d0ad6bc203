/** Copies of the stores in `calibration/`, which the benchmarks of `verify` edit as a user would. All times are CPU seconds. */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { simulatedRuns } from '../../controller/campaign/schedule/planned-runs.ts'
import { simulateCommand, simulatedOptionsFrom } from '../../controller/commands/run/simulate.ts'
import { storeExample } from '../../controller/commands/store-findings.ts'
import { untilFailure } from '../../controller/investigate/verify/edited-store.fixture.ts'
import type { Reproducer } from '../../controller/investigate/verify/reproducer.ts'
import { type Verification, verify } from '../../controller/investigate/verify/verify.ts'
import { doPlanned, doRunsHere, type RunsOptions } from '../../controller/run/parallel/do-runs.ts'
import type { FinishedRun } from '../../controller/run/parallel/finished-run.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { storeSimulated } from '../../controller/run/simulate/store-simulated.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { defaultRoot as root } from '../../results/store/run.ts'
import { cpuSeconds } from './cpu-time.ts'

/** Bugs that the search finds soon, by their store in `calibration/`. `verify` was tuned on the first set only. */
export const sets = {
  tuned: {
    library: [
      'snapshot-keeps-conflict',
      'snapshot-sets-term',
      'failed-snapshot-pauses-follower',
      'sessions-not-in-snapshot',
      'replay-keeps-old-suffix',
      'read-before-apply',
      'reply-by-index',
      'match-from-own-log-end',
      'stepdown-says-refused',
    ],
    streaming: [
      'empty-log-votes-as-term-zero',
      'read-counter-outlives-term',
      'rollover-skips-sync',
      'new-segment-lacks-state',
      'window-slots-leak',
    ],
    pipelined: [
      'own-vote-not-recorded',
      'pre-candidate-keeps-leader',
      'read-index-before-own-commit',
      'empty-segment-fatal',
      'snapshot-shares-live-keys',
      'snapshots-sorted-as-strings',
    ],
  },
  others: {
    library: [
      'unwritten-entries-acknowledged',
      'torn-tail-fatal',
      'chunk-without-start',
      'received-snapshot-unsynced',
      'read-joins-pending-index',
      'temporary-snapshot-loaded',
      'pre-vote-counts-as-vote',
      'conflict-hint-is-log-end',
      'window-leaks-at-snapshot',
      'append-after-torn-tail',
      'relay-retries-as-new-write',
      'append-after-shutdown',
      'shutdown-in-replay-deletes-state',
      'restart-refuses-short-log',
    ],
    streaming: ['install-takes-current-term', 'commit-needs-extra-node', 'election-needs-extra-vote'],
    pipelined: ['pipeline-hangs-after-refusal', 'sessions-only-on-leader', 'snapshot-at-commit-index'],
  },
}

export const limitS = 120

export type Edit = (settings: string) => string

/** Replaces the test whether the store has a bug. */
export function withBugTest(test: string): Edit {
  return (settings) => {
    assert(/hasBug = .* => /.test(settings))
    return settings.replace(/(hasBug = .*?: boolean =>) .*/, `$1 ${test}`)
  }
}

/** Makes a copy of a store the current directory, and returns it. */
export function enterStore(store: string, parent: string, edit?: Edit): string {
  const copy = enterCopy(join(import.meta.dirname, '../../calibration', store), parent, edit)
  writeFileSync('package.json', '{ "type": "module" }')
  return copy
}

/** The same for a project with its results. */
export function enterCopy(project: string, parent: string, edit?: Edit): string {
  const copy = mkdtempSync(join(parent, 'project-'))
  cpSync(project, copy, { recursive: true, verbatimSymlinks: true })
  process.chdir(copy)
  const file = 'store/settings.ts'
  if (edit) writeFileSync(file, edit(readFileSync(file, 'utf8')))
  return copy
}

interface Sought {
  readonly flags: readonly string[]
  readonly runs: number
  isWanted(finished: FinishedRun): boolean | Promise<boolean>
}

/** Simulates the store in the current directory as `simulate` does, until a run is wanted. */
export async function firstRun({ flags, isWanted, runs }: Sought): Promise<FinishedRun | undefined> {
  const command = simulateCommand().action(() => undefined)
  command.parse(['--system', 'kv.yaml', ...flags], { from: 'user' })
  const found = new AbortController()
  let wanted: FinishedRun | undefined
  await doPlanned(simulatedRuns(simulatedOptionsFrom(command.opts()), runs), {
    root,
    jobs: 1,
    signal: found.signal,
    async onFinished(finished) {
      if (!(await isWanted(finished))) return
      wanted ??= finished
      found.abort()
    },
  })
  return wanted
}

/** Returns the directory of the run. */
export async function stored(plan: Plan): Promise<string> {
  return (await storeSimulated(plan, await runSimulated(plan), { root })).dir
}

/** Without its mode, a failed try is not repeated in a new process to store it, which takes several seconds. */
function doRuns(options: RunsOptions): Promise<void> {
  return doRunsHere({
    ...options,
    onFinished: ({ run: { mode: _mode, ...run }, ...finished }) => options.onFinished({ ...finished, run }),
  })
}

/** The first failure decides the answer, and ends the call. A proof whose last pass ends after the limit is undecided. */
export async function verified(
  label: string,
  reproducer: Reproducer,
  mostS: number,
): Promise<Verification & { isLate: boolean }> {
  const startS = cpuSeconds()
  const decided = new AbortController()
  const verification = await verify(reproducer, {
    trials: { root, jobs: 1, signal: decided.signal, nowMs: () => cpuSeconds() * 1000, doRuns },
    forMs: mostS * 1000,
    keptCode: {},
    refutes: true,
    search: { onExample: (failed, example) => storeExample(failed, example, { root, campaign: 'verify' }) },
    onTry: untilFailure(decided),
  })
  const { answer, named, passes, needed, rate, used } = verification
  const seconds = cpuSeconds() - startS
  const measured = `${used.keptFingerprint === undefined ? 'rate' : 'rate of a branch'} ${rate.hits}/${rate.tries}`
  console.error(
    `${label}: ${answer} after ${Math.round(seconds)} CPU s; ${passes} of ${needed} passes, ${measured}, ${named}`,
  )
  return { ...verification, isLate: seconds > mostS }
}
