/** Runs a plan on real processes, stores its history, then checks it and writes the report. */

import type { Plan } from '../../nemesis/plan/plan.ts'
import type { TimeSpent } from '../../results/analysis/coverage/time-spent.ts'
import { onUncaught } from '../terminal/uncaught.ts'
import { codeFingerprintOf, fingerprintOfRun } from './code-fingerprint.ts'
import type { SessionResult } from './judge/session-result.ts'
import { judgeRun } from './judge-run.ts'
import { prepareRun, type RunOptions } from './prepare.ts'
import { inProjectTurn } from './project-turn.ts'
import { type Recording, record } from './record.ts'
import { type Report, storeRun } from './store-run.ts'

/** What the caller of a run needs. All else is in the run's directory. */
export interface EndedRun extends Report, Pick<SessionResult, 'evidence' | 'shortened'> {
  readonly dir: string
  readonly acceptedPayloads: Plan['acceptedPayloads']
  readonly systemVersion: string | undefined
  readonly codeFingerprint: string | undefined
  readonly spent: TimeSpent
  /** Addresses of the nodes if they are still running. */
  readonly addresses: Readonly<Record<string, string>>
  /** Stops the nodes if they are still running. */
  stop(): Promise<void>
}

export function runReal(plan: Plan, options: RunOptions): Promise<EndedRun> {
  return inProjectTurn(plan, { kind: options.parts?.system, signal: options.signal }, () => runNow(plan, options))
}

async function runNow(plan: Plan, options: RunOptions): Promise<EndedRun> {
  const beganMs = performance.now()
  const run = await prepareRun(plan, options)
  const { nodes, display } = run
  // Keeps the first uncaught error as its reason. That also counts if it comes while the nodes are stopped.
  const uncaught = new AbortController()
  const ignoreUncaught = onUncaught((what) => uncaught.abort(what))
  try {
    const recording = await record(run, options, uncaught.signal)
    const recordedMs = performance.now()

    const codeAtEnd = codeFingerprintOf(run.plan.system, 'real', run.parts.system)

    const isLeftUp = options.keepRunning && recording.mayKeepNodes && nodes.hasAddresses()
    if (!isLeftUp) display?.enter('stop')
    const fileNotes = isLeftUp ? nodes.leaveUp() : await nodes.stopAndCompact()

    display?.enter('check')
    const outcome = judgeRun(run, recording, { fileNotes, uncaught: uncaught.signal.reason })

    display?.enter('report')
    return {
      ...storeRun(run, recording, outcome),
      dir: run.stored.dir,
      acceptedPayloads: run.plan.acceptedPayloads,
      systemVersion: run.environment.systemVersion,
      codeFingerprint: fingerprintOfRun(run.environment.codeFingerprint, codeAtEnd),
      spent: timeSpent(recording, { beganMs, recordedMs }),
      evidence: recording.result.evidence,
      shortened: recording.result.shortened,
      addresses: isLeftUp ? nodes.system.addresses() : {},
      stop: async () => void (await nodes.stop()),
    }
  } catch (error) {
    await nodes.stop()
    throw error
  } finally {
    display?.close()
    ignoreUncaught()
    run.unlock?.()
  }
}

/** Must be called when the report has been written. */
function timeSpent({ phasesMs, result }: Recording, times: Record<'beganMs' | 'recordedMs', number>): TimeSpent {
  const { main = 0, liveness = 0, sweep = 0, recover = 0, final = 0 } = phasesMs
  const livenessCheckMs = (result.livenessResults ?? []).reduce(
    (sum, { fromUs, toUs }) => sum + (toUs - fromUs) / 1000,
    0,
  )
  const seconds = (ms: number): number => Math.max(0, Math.round(ms)) / 1000
  return {
    start: seconds(times.recordedMs - times.beganMs - (main + liveness + sweep + recover + final)),
    faults: seconds(main + liveness - livenessCheckMs),
    checks: seconds(livenessCheckMs + sweep),
    recovery: seconds(recover + final),
    report: seconds(performance.now() - times.recordedMs),
  }
}
