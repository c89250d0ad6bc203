/**
 * The third part of `bench:verify`, in the order of a user who has not read the manual: simulate until the first failure,
 * move the project with its results to another folder, edit the source, and verify. All times are CPU seconds.
 */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { doPlanned, doRunsHere, type RunsOptions } from '../../controller/batch/do-runs.ts'
import { simulatedRuns } from '../../controller/batch/planned-runs.ts'
import { simulateCommand, simulatedOptionsFrom } from '../../controller/commands/run/simulate.ts'
import { storeExample } from '../../controller/commands/store-findings.ts'
import { runSimulated } from '../../controller/simulate/simulate.ts'
import { storeSimulated } from '../../controller/simulate/store-simulated.ts'
import { reproducerGiven } from '../../controller/verify/reproducer.ts'
import type { Try } from '../../controller/verify/series.ts'
import { triesFile } from '../../controller/verify/tries.ts'
import { type Verification, verify } from '../../controller/verify/verify.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { defaultRoot as root } from '../../results/store/run.ts'
import { cpuSeconds } from './cpu-time.ts'

/** Bugs that the search finds soon, by their store in `calibration/`. `verify` was tuned on the first set only. */
const sets = {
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

type Edit = (settings: string) => string

const onlyIf =
  (condition: string): Edit =>
  (settings) => {
    assert(settings.includes('=> bug === name'))
    return settings.replace('=> bug === name', `=> bug === name && ${condition}`)
  }
const adding =
  (code: string): Edit =>
  (settings) =>
    `${settings}\n;${code}\n`
const withDelays = (delay: string): Edit =>
  adding(`for (const name of ['setTimeout', 'setInterval']) {
    const set = globalThis[name]
    globalThis[name] = (work, ms = 0, ...rest) => set(work, ${delay}, ...rest)
  }`)

const fix = onlyIf('false')
const falseFixes: Readonly<Record<string, Edit>> = {
  'adds a log line': adding("console.log('starting')"),
  'draws a random number': adding('Math.random()'),
  'starts 50 ms later': adding('await new Promise((resolve) => setTimeout(resolve, 50))'),
  'adds 3 ms to each timer': withDelays('ms + 3'),
  'makes timers 20 % longer': withDelays('ms * 1.2'),
  'makes timers 20 % shorter': withDelays('ms * 0.8'),
  'adds jitter to each timer': withDelays('ms + 10 * Math.random()'),
  'ignores uncaught errors': adding("process.on('uncaughtException', () => undefined)"),
  'fixes one node': onlyIf("!me.startsWith('n1')"),
  'fixes one start in four': (settings) => `const isUnfixed = Math.random() < 0.75\n${onlyIf('isUnfixed')(settings)}`,
}
const limitS = 120
/** Without a rate, no proof can end within the limit, so the other edits get only this time. */
const hopelessS = 10

/** `chosen` has names of bugs or of their sets. Default: all bugs. */
export async function lateTable(parent: string, chosen: readonly string[]): Promise<string> {
  const all = Object.entries(sets).flatMap(([set, stores]) =>
    Object.entries(stores).flatMap(([store, bugs]) => bugs.map((bug) => ({ set, store, bug }))),
  )
  const rows: (readonly [edit: string, answer: string])[] = []
  for (const { set, store, bug } of all) {
    if (chosen.length > 0 && !chosen.includes(set) && !chosen.includes(bug)) continue
    const original = enterCopy(join(import.meta.dirname, '../../calibration', store), parent)
    writeFileSync('package.json', '{ "type": "module" }')
    await storeFirstFailure(bug)
    const fixed = enterCopy(original, parent, fix)
    const { answer, rate, seconds } = await verified(bug, limitS)
    // The last pass may end after the limit.
    rows.push(['fixes the bug', answer === 'fixed' && seconds > limitS ? 'undecided' : answer])
    // The other edits find the reproducer that the first call has made, but not its passes.
    rmSync(join(root, triesFile))
    cpSync(join(original, 'store'), 'store', { recursive: true })
    for (const [name, edit] of Object.entries(falseFixes)) {
      const copy = enterCopy(fixed, parent, edit)
      rows.push([name, (await verified(`  ${name}`, rate.hits > 0 ? limitS : hopelessS)).answer])
      process.chdir(parent)
      rmSync(copy, { recursive: true })
    }
  }
  const answers = ['fixed', 'still failing', 'undecided']
  const lines = [...Map.groupBy(rows, ([edit]) => edit)].map(
    ([edit, same]) =>
      `| ${[edit, ...answers.map((each) => same.filter((row) => row[1] === each).length)].join(' | ')} |`,
  )
  const fixedAmong = (isTrue: boolean): string => {
    const same = rows.filter(([edit]) => (edit === 'fixes the bug') === isTrue)
    return `${same.filter(([, answer]) => answer === 'fixed').length} of ${same.length}`
  }
  const total = `true fixes confirmed: ${fixedAmong(true)}; false fixes called fixed: ${fixedAmong(false)}`
  return [`| edit | ${answers.join(' | ')} |`, '|---|---|---|---|', ...lines, '', total].join('\n')
}

/** Makes a copy of a project the current directory, and returns it. */
function enterCopy(project: string, parent: string, edit?: Edit): string {
  const copy = mkdtempSync(join(parent, 'project-'))
  cpSync(project, copy, { recursive: true, verbatimSymlinks: true })
  process.chdir(copy)
  const file = 'store/settings.ts'
  if (edit) writeFileSync(file, edit(readFileSync(file, 'utf8')))
  return copy
}

async function storeFirstFailure(bug: string): Promise<void> {
  const command = simulateCommand().action(() => undefined)
  command.parse(['--system', 'kv.yaml', '--set', `bug=${bug}`, '--first-seed', 'v4-1001'], { from: 'user' })
  const found = new AbortController()
  let failed: Plan | undefined
  await doPlanned(simulatedRuns(simulatedOptionsFrom(command.opts()), 200), {
    root,
    jobs: 1,
    signal: found.signal,
    onFinished({ plan, run }) {
      if (outcomes[run.outcome].exitCode !== 1) return
      failed ??= plan
      found.abort()
    },
  })
  assert(failed, `no run shows ${bug}`)
  await storeSimulated(failed, await runSimulated(failed), { root })
  cpSync(join(root, 'latest'), join(root, 'first'), { recursive: true, dereference: true })
}

/** Without its mode, a failed try is not repeated in a new process to store it, which takes several seconds. */
function doRuns(options: RunsOptions): Promise<void> {
  return doRunsHere({
    ...options,
    onFinished: ({ run: { mode: _mode, ...run }, ...finished }) => options.onFinished({ ...finished, run }),
  })
}

/** The first failure decides the answer, and ends the call. */
async function verified(label: string, mostS: number): Promise<Verification & { seconds: number }> {
  const startS = cpuSeconds()
  const decided = new AbortController()
  const onTry = ({ result }: Try): unknown => result === 'failed' && decided.abort()
  const verification = await verify(reproducerGiven(root, join(root, 'first')), {
    trials: { root, jobs: 1, signal: decided.signal, nowMs: () => cpuSeconds() * 1000, doRuns },
    forMs: mostS * 1000,
    search: { onExample: (failed, example) => storeExample(failed, example, { root, campaign: 'verify' }) },
    onTry,
    onStored: onTry,
  })
  const { answer, passes, needed, rate, used } = verification
  const seconds = cpuSeconds() - startS
  const measured = `${used.keptFingerprint === undefined ? 'rate' : 'rate of a branch'} ${rate.hits}/${rate.tries}`
  const figures = `${passes} of ${needed} passes, ${measured}, ${used.finding.signature}`
  console.error(`${label}: ${answer} after ${Math.round(seconds)} CPU s; ${figures}`)
  return { ...verification, seconds }
}
