/** Simulates a plan in this thread, and decides its outcome. Uses the same session as runs on real processes, but virtual time. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { masked } from '../../../cluster/base/secrets.ts'
import type { CoveredFile } from '../../../cluster/interfaces/functions.ts'
import type { Cutoff, EndlessLoop, Observers, Simulation } from '../../../cluster/interfaces/runtime.ts'
import type { Act, Callback, Stacks } from '../../../cluster/interfaces/stacks.ts'
import type { NodeMessage } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { StackSample } from '../../../cluster/interfaces/waiting.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { RunWait } from '../../../nemesis/recovery/run-wait.ts'
import { setupOf } from '../../../nemesis/setup.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import { partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { onUncaught } from '../../terminal/uncaught.ts'
import { judge } from '../judge/judge.ts'
import { logErrorsOf, simulatedLines } from '../judge/log-errors.ts'
import { endsStalled } from '../judge/reasons.ts'
import { checkRules } from '../judge/rules/rules.ts'
import type { SessionResult } from '../judge/session-result.ts'
import { lostStateWarnings } from '../lost-state.ts'
import type { RunProgress } from '../progress.ts'
import type { Ending } from '../session/end-policy.ts'
import { Session } from '../session/session.ts'
import { requireWatcher } from '../session/watcher.ts'
import { withHostGap, withRaceGap, withSetupWarnings } from '../setup-warnings.ts'
import { auditOf, participantsOf, RunWire, wireTo } from '../wire.ts'
import { branchedRandom } from './branches.ts'
import { watchStall } from './costly-stall.ts'
import { earlyFailureText } from './early-failure.ts'
import { sharedFileNotes } from './shared-file.ts'

/** A simulated run in memory. `storeSimulated` writes its directory. */
export interface SimulatedRun extends SessionResult {
  readonly outcome: Outcome
  /** Duration in simulated seconds, and number of simulated events. */
  readonly seconds: number
  readonly steps: number
  /** The simulated time that is time 0 of the history; 0 if the main phase never began. */
  readonly startUs: number
  /** A hash of time, node and kind of every event. Empty unless `hashes` was set. */
  readonly digest: string
  /** The fingerprint of the store's code. Only `runSimulated` adds it. */
  readonly codeFingerprint?: string
  /** See `Plan`. Only `runSimulated` adds it. */
  readonly acceptedPayloads?: Plan['acceptedPayloads']
  /** The messages to store, on the history's clock. Absent if they were not recorded. */
  readonly messages?: readonly NodeMessage[]
  /** What each node has printed, if the nodes are the user's programs. */
  readonly logs?: Readonly<Record<string, string>>
  /** The real files that those programs have opened. */
  readonly openedFiles?: readonly string[]
  /** Present if `coversFunctions` was set, and the nodes are the user's programs. */
  readonly functions?: readonly CoveredFile[]
  /** The processor time of a simulation that had its own process. */
  readonly cpuSeconds?: number
  /** Present if the run has ended at a moment that its plan does not determine. */
  readonly cutoff?: Cutoff
  /** The session has noticed a failure before the judge, and may have ended early for it. */
  readonly hasNoticedFailure?: boolean
  /** The signal has ended the run at its `cutoff`. */
  readonly isCutShort?: true
  /** `explain` has returned this run. */
  readonly isExplained?: true
  /** The callback that began the action of `locates`, on the simulation's clock. */
  readonly located?: Callback
  /** The run has stopped for a debugger. */
  readonly wasInspected?: boolean
  /** Describes a failure of the first run that new processes did not show. This run is theirs. */
  readonly unrepeatedFailure?: string
}

export interface SimulateOptions extends Observers {
  /** Receives the events of the system at once. */
  readonly onSystem?: (event: SystemEvent) => void
  /** Compute `digest`, which makes the run a little slower. */
  readonly hashes?: boolean
  /** The run will be stored, so the user's programs get their messages recorded, for a sixth more time. Default: false. */
  readonly isStored?: boolean | undefined
  /** Record the messages, above all those around these times of the history's clock. */
  readonly keepsMessagesAt?: readonly number[] | undefined
  /** Record the messages, and keep them also if the run is valid. Default: false. */
  readonly keepsMessages?: boolean | undefined
  readonly ending?: Ending | undefined
  /** Gets a line on the first failure when it occurs. */
  readonly onFailure?: ((text: string) => void) | undefined
  /** The user's programs get a process that has simulated nothing before. Default: false. */
  readonly inNewProcess?: boolean | undefined
  /** Ends a run of the user's programs, which may take minutes. Other simulations always finish. */
  readonly signal?: AbortSignal | undefined
  /** After the signal, return what the run has seen so far. Default: reject with `Interrupted`. */
  readonly keepsInterrupted?: boolean | undefined
  /** Called about twice a second during a run of the user's programs. */
  readonly onProgress?: ((progress: RunProgress) => void) | undefined
  /** The cutoff of an earlier run of the same plan, which this one repeats exactly. */
  readonly cutoff?: Cutoff | undefined
  /** Simulate only until `startUs` is known, or until an action on the history's clock, which needs `takesStacks`. */
  readonly locates?: Act | 'start' | undefined
}

interface HereOptions extends SimulateOptions {
  /** Called when a wait of the run begins or ends. */
  readonly onWait?: (wait: RunWait | undefined) => void
  /** Gets the run instead of the caller if it has ended within an endless loop, or has a cutoff. It must end this process. */
  readonly onAbandoned?: (run: SimulatedRun, loop: EndlessLoop | undefined) => void
}

export async function simulateHere(plan: Plan, options: HereOptions = {}): Promise<SimulatedRun> {
  const {
    onTrace,
    onSystem,
    hashes = false,
    ending,
    onFailure,
    inNewProcess,
    signal,
    keepsInterrupted,
    onProgress,
    cutoff: knownCutoff,
    onAbandoned,
    onWait,
    isStored,
    keepsMessagesAt,
    keepsMessages,
    locates,
    ...observers
  } = options
  const parts = partsOf(plan)
  const { system: kind, workload } = parts
  requireWatcher(workload, plan)
  const hash = hashes ? new Digest() : undefined
  const { seed = plan.seed, branches, ...world } = plan.world ?? {}
  let historyMs = (): number => -1
  const randomOf = (own: string) => branches && branchedRandom(own, branches, () => historyMs())
  const traced = (timeUs: number, node: string, what: string): void => {
    hash?.add(`${timeUs} ${node} ${what}\n`)
    onTrace?.(timeUs, node, what)
  }
  const runtime = runtimeOf(plan.system.name, kind, 'sim')
  const audit = auditOf(plan, kind)
  const participants = participantsOf(plan, kind, audit)
  const listener = audit ?? participants
  const isAskedFor = keepsMessages || keepsMessagesAt !== undefined || observers.takesStacks
  const isRecorded = isAskedFor || (isStored && runtime.isolation !== undefined)
  const isTaped = runtime.isolation ? observers.takesStacks : isRecorded
  const traffic = isRecorded ? new RunWire(kind, listener, isTaped ? { isSimulated: true } : undefined) : undefined
  const simulation: Simulation = await runtime.create({
    ...setupOf(plan, workload, parts.faults),
    seed,
    world,
    wire: traffic?.wire ?? (listener && wireTo(listener, kind)),
    ...observers,
    takesStacks: isTaped,
    durationMs: plan.durationMs,
    random: randomOf(seed),
    onTrace: (hash ?? onTrace) && traced,
    ending: {
      cutoff: knownCutoff,
      isStallCostly: (): boolean => isStallCostly?.() === true,
      onInterrupt: () => session.abort(),
      onAbandoned: ({ steps, loop }) => onAbandoned?.(conclude(steps), loop),
    },
  })
  const { system, clock, stacks } = simulation
  traffic?.follow(system, stacks)
  let result: SessionResult | undefined
  const stackSamples: StackSample[] = []
  const sampleStacks = (): void => {
    stackSamples.push({ timeUs: clock.monotonicUs() - session.originUs, nodes: system.goroutines?.() ?? [] })
  }
  const session: Session = new Session({
    plan,
    parts,
    kind,
    system,
    clock,
    audit,
    participants,
    isSimulated: true,
    isWatched: onFailure !== undefined,
    ending,
    random: randomOf(plan.seed),
    onHistory: () => undefined,
    onSystem: (event) => onSystem?.(event),
    onPhase: (phase) => {
      if (phase !== 'main') return
      for (const timeUs of keepsMessagesAt ?? []) traffic?.recorder.keepAround('failure', clock.monotonicUs() + timeUs)
    },
    onStall: sampleStacks,
    done: (ended) => {
      if (endsStalled(ended)) sampleStacks()
      result = ended
    },
  })
  const { stallCpuMs } = ending ?? {}
  const isStallCostly = stallCpuMs === undefined ? undefined : watchStall(session, stallCpuMs)
  historyMs = () => (session.startUs === undefined ? -1 : (clock.monotonicUs() - session.startUs) / 1000)
  const act = locates === 'start' ? undefined : locates
  let isLocating = locates !== undefined
  let isAnnounced = false
  let wait: RunWait | undefined
  const isOver = (): boolean => {
    session.poll()
    if (onWait && session.wait !== wait) {
      wait = session.wait
      onWait(wait)
    }
    if (!isAnnounced && session.firstFailure && session.history) {
      isAnnounced = true
      onFailure?.(earlyFailureText(session.firstFailure, workload, session.history.events, session.payloads))
    }
    if (isLocating && historyMs() > Math.max(0, act?.timeUs ?? 0) / 1000) {
      isLocating = false
      clock.after(0, () => session.abort())
    }
    return result !== undefined
  }
  let uncaught: string | undefined
  const ignoreUncaught = onUncaught((what) => {
    uncaught ??= what
  })
  const conclude = (steps: number): SimulatedRun => {
    assert(result !== undefined, 'the simulation returned before the run had ended')
    const ended = uncaught === undefined ? result : { ...result, harness: [...result.harness, { what: uncaught }] }
    const { startUs } = session
    const logs = simulation.logs?.(startUs ?? 0)
    const logLines = () => simulatedLines(logs, simulation.directory)
    const outcome = judge(plan, workload, ended, {
      kind,
      inside: {
        traffic: traffic?.recorder.traffic(startUs ?? 0),
        tape: isTaped ? traffic?.tape(startUs ?? 0, () => simulation.tape?.()) : undefined,
        logLines,
        stackSamples,
        stacks: stacks && onHistoryClock(stacks, startUs ?? 0),
      },
      audited: system.audited?.(startUs) ?? {},
      rules: checkRules(ended.events, kind.protocol, audit?.result(startUs), startUs !== undefined),
    })
    const ignoredError = simulation.ignoredError?.()
    const cutoff = simulation.cutoff?.()
    const located = act && simulation.callbackOf?.({ ...act, timeUs: (startUs ?? 0) + act.timeUs })
    const loops = simulation.notes?.() ?? []
    const shared = sharedFileNotes(simulation.sharedFile?.(), outcome)
    const simulationHints = [
      ...shared.map((text) => ({ name: 'shared-file', text }) as const),
      ...loops.map((text) => ({ name: 'retry-loop', text }) as const),
    ]
    const notes = [
      ...(traffic?.notesOf(outcome).map(masked) ?? []),
      ...(ignoredError ? [ignoredError] : []),
      ...loops,
      ...shared,
    ]
    const noted = {
      ...outcome,
      ...logErrorsOf(logLines(), ended),
      ...(ignoredError && { ignoredError }),
      ...(outcome.outcome === 'valid' && simulationHints.length > 0 && { simulationHints }),
      notes: [...outcome.notes, ...notes],
    }
    const withGaps = withRaceGap(withHostGap(noted, system), simulation.hasRunGo?.() ?? false)
    return {
      ...ended,
      outcome: withSetupWarnings(withGrowth(withGaps, simulation.memoryGrowth?.()), parts, [
        ...(system.setupWarnings?.() ?? []),
        ...lostStateWarnings(parts, outcome, ended.evidence),
      ]),
      seconds: clock.monotonicUs() / 1e6,
      steps,
      startUs: startUs ?? 0,
      digest: hash?.text() ?? '',
      ...(cutoff && { cutoff }),
      ...(session.firstFailure && { hasNoticedFailure: true }),
      ...(located && { located }),
      ...(simulation.wasInspected?.() && { wasInspected: true }),
      ...(simulation.functions && { functions: simulation.functions() }),
      ...(traffic && { messages: traffic.messagesOf(outcome, ended, startUs ?? 0, { keepsMessages }) }),
      ...(logs && { logs, openedFiles: simulation.openedFiles?.() ?? [] }),
    }
  }
  try {
    session.start()
    const steps = await simulation.runUntil(isOver)
    const run = conclude(steps)
    // Its process is not used again, and closing thousands of sockets would keep an interrupted user waiting.
    if (run.cutoff) onAbandoned?.(run, undefined)
    const before = uncaught
    await setImmediate() // Node.js reports the promises that were rejected meanwhile only now.
    return uncaught === before ? run : conclude(steps)
  } finally {
    ignoreUncaught()
    await simulation.close?.()
  }
}

function withGrowth(outcome: Outcome, sentence: string | undefined): Outcome {
  if (sentence === undefined || outcome.outcome !== 'valid') return outcome
  const warning = { kind: 'memory-growth', sentence, excuse: 'it may be a cache that is still filling' } as const
  return { ...outcome, warnings: [...(outcome.warnings ?? []), warning] }
}

/** Hashes the events in batches, because a call into native code costs more than hashing one event. */
class Digest {
  readonly #hash = createHash('sha256')
  #batch = ''

  add(event: string): void {
    this.#batch += event
    if (this.#batch.length < 32_768) return
    this.#hash.update(this.#batch)
    this.#batch = ''
  }

  text(): string {
    return this.#hash.copy().update(this.#batch).digest('hex').slice(0, 16)
  }
}

function onHistoryClock(stacks: Stacks, startUs: number): Omit<Stacks, 'ofMessage'> {
  return {
    ofResponse: (node, timeUs) => stacks.ofResponse(node, startUs + timeUs),
    ofDeath: (node, timeUs) => stacks.ofDeath(node, startUs + timeUs),
    ofHit: (hit) => stacks.ofHit({ ...hit, timeUs: startUs + hit.timeUs }),
  }
}
