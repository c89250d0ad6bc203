/** Runs the session of a real run, and writes its history and its events to disk as they happen. */

import { monitorEventLoopDelay } from 'node:perf_hooks'
import type { HistoryEvent } from 'porcupine-ts/formats'
import { UsageError } from '../../cluster/base/usage.ts'
import type { QuotedLine } from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { StackSample } from '../../cluster/interfaces/waiting.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { type LineFile, reasonOf, StoreError } from '../../results/store/disk.ts'
import type { DataRace } from '../../results/store/outcome.ts'
import { createHistory, type RunDirectory } from './directory.ts'
import { type HistorySize, historyLimits, limitHeapGrowth, limitReached, monitoredLimits } from './history-limits.ts'
import { dataRacesIn } from './judge/data-races.ts'
import { type Logged, logErrorsOf } from './judge/log-errors.ts'
import { endsStalled, withStoreErrors } from './judge/reasons.ts'
import type { SessionResult } from './judge/session-result.ts'
import { LogGrowth } from './log-growth.ts'
import type { PreparedRun, RunOptions } from './prepare.ts'
import { Session } from './session/session.ts'
import type { Phase } from './session/state.ts'

export interface Recording {
  /** The result includes the errors of the files. */
  readonly result: SessionResult
  readonly isDiskFull: boolean
  /** When the main phase began, on the run's clock and as a date. Absent if it never did. */
  readonly startUs: number | undefined
  readonly clientsBeganAt: string | undefined
  /** Time 0 of the events, also without a main phase. */
  readonly originUs: number
  /** The time in each phase. */
  readonly phasesMs: Readonly<Partial<Record<Phase, number>>>
  /** The longest delay of the tester's event loop since the main phase began. */
  readonly lagMs: number
  readonly logged: Logged
  logLines(): Iterable<QuotedLine>
  readonly races: readonly DataRace[]
  /** Empty unless the run has ended in a stall. */
  readonly stackSamples: readonly StackSample[]
  /** Whether the nodes have started, and are not frozen. */
  readonly mayKeepNodes: boolean
  /** Frees the memory of the history. `result.history` is empty afterwards. */
  clearHistory(): void
}

/** How often the delay of the tester's event loop is measured. */
const lagResolutionMs = 10
/** An interrupted run waits this long for its open ops. GitHub kills a cancelled job after ten seconds. */
const openOpsMs = 2000
const progressMs = 500

/** An abort of `failure` ends the run as a failure of the tester. Its reason is the cause. */
export async function record(run: PreparedRun, options: RunOptions, failure: AbortSignal): Promise<Recording> {
  const { plan, parts, clock, display } = run
  const { ending, onProgress, signal } = options
  const lag = monitorEventLoopDelay({ resolution: lagResolutionMs })
  const recorder = new Recorder(run, (what) => session.fail(what))
  const logs = new LogGrowth(run.nodes.system)
  const ended = Promise.withResolvers<SessionResult>()
  let clientsBeganAt: string | undefined
  const phasesMs: Partial<Record<Phase, number>> = {}
  let present = { phase: 'start' as Phase, sinceMs: performance.now() }
  const session: Session = new Session({
    plan,
    parts,
    clock,
    kind: parts.system,
    system: run.nodes.system,
    ending,
    audit: run.audit,
    participants: run.participants,
    onHistory: (event) => {
      recorder.addToHistory(event)
      limitHistory(session, event, recorder.historyBytes, limits)
    },
    onSystem: (event) => recorder.addToEvents(event),
    onPhase: (phase) => {
      const sinceMs = performance.now()
      phasesMs[present.phase] = (phasesMs[present.phase] ?? 0) + sinceMs - present.sinceMs
      present = { phase, sinceMs }
      if (phase === 'main') {
        clientsBeganAt = new Date().toISOString()
        logs.start(clock, () => clock.monotonicUs() - session.originUs)
        lag.reset()
        display?.enterMain(session)
      } else if (phase !== 'over') display?.enter(phase)
    },
    done: ended.resolve,
  })
  const { limits = plan.end?.atViolation ? monitoredLimits : historyLimits } = options
  let abandon: NodeJS.Timeout | undefined
  const interrupt = (): void => {
    session.interrupt()
    abandon = setTimeout(() => session.abandonOps(), openOpsMs)
  }
  signal.addEventListener('abort', interrupt)
  failure.addEventListener('abort', () => session.fail(failure.reason))
  const report = (): void => {
    const progress = { nowUs: clock.monotonicUs(), wait: session.wait }
    display?.update(progress)
    onProgress?.(progress)
  }
  const reports = setInterval(report, progressMs)
  lag.enable()
  try {
    session.start()
    if (signal.aborted) interrupt()
    const seen = await ended.promise
    const lagMs = Math.max(0, lag.max / 1e6 - lagResolutionMs) // The time between two turns also counts.
    const errors = recorder.close(seen.evidence)
    const result = withStoreErrors(seen, errors.map(reasonOf))
    if (result.startError instanceof UsageError) throw result.startError
    const { originUs, startUs } = session
    const mayKeepNodes = startUs !== undefined && result.frozen === undefined
    const timeUs = clock.monotonicUs() - originUs
    // What the nodes print from now on is no part of the run.
    logs.stop()
    if (startUs !== undefined) logs.sample(timeUs)
    const logLines = (): Iterable<QuotedLine> => logs.entries(run.stored.nodes)
    const dumps = endsStalled(result) && !options.keepRunning ? await run.nodes.system.dumpStacks?.() : undefined
    return {
      result,
      isDiskFull: errors.some(({ isDiskFull }) => isDiskFull),
      originUs,
      startUs,
      clientsBeganAt,
      phasesMs,
      lagMs,
      logged: logErrorsOf(logLines(), result),
      logLines,
      races: dataRacesIn(logLines()),
      stackSamples: dumps ? [{ timeUs, nodes: dumps }] : [],
      mayKeepNodes,
      clearHistory: () => session.history?.clear(),
    }
  } finally {
    // In a campaign the signal outlives the run. A remaining listener would keep the whole run in memory.
    signal.removeEventListener('abort', interrupt)
    clearInterval(reports)
    clearTimeout(abandon)
    lag.disable()
    logs.stop()
  }
}

/** Calls `write` and returns its storage errors. */
export function storeErrors(write: () => void): StoreError[] {
  try {
    write()
    return []
  } catch (error) {
    if (error instanceof StoreError) return [error]
    throw error
  }
}

/** Owns the files that a session fills, and their errors. */
class Recorder {
  readonly #stored: RunDirectory
  readonly #history: LineFile<HistoryEvent>
  readonly #events: LineFile<SystemEvent>
  readonly #onError: (what: string) => void
  #hasFailed = false

  /** `onError` is called once, after the first write that fails. */
  constructor({ stored, plan, parts }: PreparedRun, onError: (what: string) => void) {
    this.#stored = stored
    this.#history = createHistory(stored, plan, parts.workload)
    this.#events = stored.eventsWriter()
    this.#onError = onError
  }

  get historyBytes(): number {
    return this.#history.bytes
  }

  addToHistory(event: HistoryEvent): void {
    this.#add(this.#history, event)
  }

  addToEvents(event: SystemEvent): void {
    this.#add(this.#events, event)
  }

  /** Closes the files and writes the evidence. Returns the errors of all failed writes. */
  close(evidence: readonly FaultEvidence[]): StoreError[] {
    return [
      ...storeErrors(() => this.#history.close()),
      ...storeErrors(() => this.#events.close()),
      ...storeErrors(() => this.#stored.writeEvidence(evidence)),
    ]
  }

  #add<Event>(file: LineFile<Event>, event: Event): void {
    file.add(event)
    const { error } = file
    if (error === undefined || this.#hasFailed) return
    this.#hasFailed = true
    // Not synchronously, because a client may have called this.
    setImmediate(() => this.#onError(reasonOf(error)))
  }
}

/** Ends the main phase if the history, whose file has `bytes` with this event, has reached a limit. */
function limitHistory(session: Session, { key = '' }: HistoryEvent, bytes: number, limits: HistorySize): void {
  const { opsByKey } = session.history ?? {}
  const reason = limitReached({ bytes, keys: opsByKey?.size ?? 0, opsOnKey: opsByKey?.get(key) ?? 0 }, limits)
  if (reason !== undefined) session.shorten(reason)
  limitHeapGrowth(bytes)
}
