/**
 * Runs the code of a user's own fault. A failed attempt is ordinary under other faults, and the run goes on. Any other
 * exception, and a call that hangs, is a mistake in the code, which ends the run.
 */
import assert from 'node:assert/strict'
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import { setDeadline } from '../../cluster/base/clock.ts'
import { DefinitionError } from '../../cluster/base/definition-error.ts'
import type { DefinedNode } from '../../cluster/interfaces/defined-node.ts'
import type { Action, OwnFault } from '../../cluster/interfaces/fault.ts'
import { AttemptFailed, type FaultContext, type Hold, isAttemptFailed } from '../../cluster/interfaces/fault-code.ts'
import { SimulationRefused } from '../../cluster/interfaces/runtime.ts'
import { membersOf, type NodeAccess, type NodeId, type System } from '../../cluster/interfaces/system.ts'
import { describeThrown, isOverTime, withinTime } from '../../cluster/interfaces/user-code.ts'
import { readable } from '../../cluster/machine/processes/program-output.ts'
import type { FaultEvidence } from '../plan/plan.ts'
import type { BegunFault, SharedControls } from './shared-controls.ts'

export interface OccurrenceOptions {
  readonly fault: OwnFault
  readonly nodes: readonly NodeId[]
  readonly draw: number
  readonly state: FaultContext['state']
  readonly system: System
  readonly shared: SharedControls
  readonly clock: Clock
  leader(): NodeId | undefined
  onHold(begun: BegunFault): void
  onEnded(): void
  onMistake(what: string, isInCode: boolean): void
}

/** How a call of `begin` or `end` went. */
type Called =
  | { readonly returned: unknown }
  | { readonly failure: string }
  | { readonly mistake: string }
  /** The code has done something that the simulation lacks. */
  | { readonly refusal: string }

const attemptMs = 5_000
/** Pause before `end` is called again. */
const retryUs = 500_000
const pollUs = 10_000
const longestText = 300
const controls = { kill: 'crash', pause: 'pause', partition: 'links' } as const

/** One occurrence of a fault. It begins when it is created. */
export class Occurrence {
  evidence: Pick<FaultEvidence, 'effect' | 'unconfirmed' | 'mistake' | 'isUnsimulated'> | undefined
  readonly #options: OccurrenceOptions
  /** Aborted when the fault has ended, or was abandoned. */
  readonly #over = new AbortController()
  /** Resolves when the time of the fault is over. */
  readonly #due: Promise<void>
  #resolveDue = (): void => {}
  #holds: readonly BegunFault[] = []
  #cancelEndLimit: Cancel | undefined
  #isEndLate = false
  #isMainPhaseOver = false

  constructor(options: OccurrenceOptions) {
    this.#options = options
    this.#due = new Promise((resolve) => {
      this.#resolveDue = resolve
    })
    // Not at once, because the schedule must know the occurrence before it ends.
    void Promise.resolve()
      .then(() => this.#run())
      .catch((error: unknown) => this.#report(`could not be run: ${describeThrown(error)}`))
      .then(() => this.#finish())
  }

  get isOpen(): boolean {
    return !this.#over.signal.aborted
  }

  /** Ends the fault as soon as `begin` has returned. */
  end(): void {
    this.#resolveDue()
  }

  /** Must be called when all other faults end. Until then they may be why `end` fails, so it is repeated without limit. */
  setEndLimit(): void {
    if (!this.isOpen) return
    this.#isMainPhaseOver = true
    this.#cancelEndLimit ??= setDeadline(this.#options.clock, this.#options.fault.code.timeoutMs * 1000, () => {
      this.#isEndLate = true
    })
  }

  /** Calls no more code, and leaves the nodes as they are. */
  abandon(): void {
    this.#cancelEndLimit?.()
    this.#over.abort()
  }

  async #run(): Promise<void> {
    const { code } = this.#options.fault
    const erasers = this.#nodes(this.#options.nodes).map((node) => this.#access.record?.(this.#options.fault, node))
    const called = await this.#call('begin')
    this.#learn(called)
    if ('refusal' in called) return
    // A fault that leaves nothing to undo is over when `begin` returns.
    if (code.end !== undefined || this.#holds.length > 0) await this.#due
    if (code.end !== undefined && !(await this.#callEnd())) return
    for (const erase of erasers) erase?.()
  }

  #learn(called: Called): void {
    if ('mistake' in called) return this.#report(called.mistake)
    if ('refusal' in called) this.evidence = { unconfirmed: readable(called.refusal, longestText), isUnsimulated: true }
    else if ('failure' in called) this.evidence = { unconfirmed: readable(called.failure, longestText) }
    else if (typeof called.returned === 'string' && called.returned !== '')
      this.evidence = { effect: readable(called.returned.trim().replace(/\s*\n\s*/g, ' '), longestText) }
    else if (called.returned) this.#report('returned no string from begin; expected the evidence as a sentence')
  }

  /** Returns whether the fault has ended. */
  async #callEnd(): Promise<boolean> {
    while (this.isOpen) {
      const called = await this.#call('end')
      if ('returned' in called) return true
      if ('mistake' in called) this.#report(called.mistake)
      else if ('refusal' in called)
        this.#report(`could not be healed: ${called.refusal}. Add it to vary.exclude`, false)
      else if (this.#isEndLate) this.#report(`could not be healed: ${called.failure}`, false)
      else {
        await this.#sleep(retryUs)
        continue
      }
      break
    }
    return false
  }

  #finish(): void {
    if (!this.isOpen) return
    this.#release()
    this.abandon()
    this.#options.onEnded()
  }

  /** Ends the run. A failed `end` is no mistake of the code: a crash of the node may be its cause. */
  #report(problem: string, isInCode = true): void {
    if (!this.isOpen) return
    const { code, name } = this.#options.fault
    const mistake = readable(`the fault ${name} (${code.file}) ${problem}`)
    if (isInCode) this.evidence = { mistake, ...this.evidence }
    this.#options.onMistake(mistake, isInCode)
  }

  async #call(step: 'begin' | 'end'): Promise<Called> {
    const { code } = this.#options.fault
    const attempts = new Set<unknown>()
    const limit = new AbortController()
    const signal = AbortSignal.any([limit.signal, this.#over.signal])
    const late = `${step} did not return within ${code.timeoutMs / 1000} s`
    const hung = { mistake: `hung: ${late}` }
    const run = async (): Promise<Called> => {
      const call = () => code[step]?.(this.#context(signal, attempts))
      const { guard = (guarded) => guarded(), refreshFiles } = this.#access
      try {
        // This limit stops an endless loop before the first `await`.
        return { returned: await guard(async () => withinTime(call, code.timeoutMs)) }
      } catch (error) {
        if (error instanceof SimulationRefused) return { refusal: error.message }
        if (isAttemptFailed(error)) return { failure: error.message }
        if (isOverTime(error)) return hung
        const what = error instanceof DefinitionError ? error.message : describeThrown(error)
        return { mistake: `threw in ${step}: ${what}` }
      } finally {
        if (refreshFiles) await refreshFiles()
      }
    }
    return this.#within(code.timeoutMs, run, () => {
      // Several attempts at a frozen node can use up the time without a mistake in the code.
      const called = attempts.size > 0 ? { failure: late } : hung
      limit.abort()
      return called
    })
  }

  /** `attempts` contains those that have not ended. */
  #context(signal: AbortSignal, attempts: Set<unknown>): FaultContext {
    const { clock, draw, leader, shared, state } = this.#options
    const nodes = this.#nodes(this.#options.nodes)
    const counted = <Result>(work: () => Promise<Result>): Promise<Result> => {
      // Code that has outlived its call must not do more damage. An error would make a loop of retries spin.
      if (signal.aborted) return new Promise(() => {})
      const pending = work()
      attempts.add(pending)
      // This also handles the rejection, so a forgotten `await` does not crash the tester.
      const forget = (): void => void attempts.delete(pending)
      pending.then(forget, forget)
      return pending
    }
    const isMember = ({ id }: DefinedNode): boolean => membersOf(this.#options.system).includes(id)
    const until = async (isTrue: () => boolean): Promise<boolean> => {
      while (!this.#isMainPhaseOver && !signal.aborted) {
        if (isTrue()) return true
        await this.#sleep(pollUs)
      }
      return false
    }
    return {
      nodes,
      draw,
      state,
      signal,
      node: nodes[0] as DefinedNode, // A fault without nodes is skipped.
      all: this.#access.nodes,
      leader: this.#access.nodes.find(({ id }) => id === leader()),
      attempt: (work, timeoutMs = attemptMs) => counted(() => this.#attempt(work, { timeoutMs, signal, prefix: '' })),
      withClient: (node, work, timeoutMs = attemptMs) =>
        counted(() => {
          const options = { timeoutMs, signal, prefix: `${node.id}: ` }
          const { client, close } = this.#access.open(node)
          const use = async (ended: AbortSignal) => {
            const connected = await client
            ended.throwIfAborted()
            return work(connected)
          }
          return this.#attempt(use, options).finally(close)
        }),
      hold: (how, held = nodes) => (signal.aborted ? new Promise(() => {}) : this.#hold(how, held, signal)),
      release: (held) => (signal.aborted ? undefined : this.#release(held)),
      stop: (node) => counted(() => this.#stop(node, signal)),
      upgrade: (node) => (signal.aborted ? undefined : this.#upgrade(node)),
      isMember,
      ready: (node) =>
        counted(async () => (await until(() => shared.isReady(node.id) || !isMember(node))) && isMember(node)),
      sleep(ms) {
        const endUs = clock.monotonicUs() + ms * 1000
        return counted(async () => void (await until(() => clock.monotonicUs() >= endUs)))
      },
    }
  }

  async #attempt<Result>(
    work: (signal: AbortSignal) => Result | PromiseLike<Result>,
    {
      prefix,
      signal,
      timeoutMs,
    }: { readonly timeoutMs: number; readonly signal: AbortSignal; readonly prefix: string },
  ): Promise<Result> {
    const limit = new AbortController()
    const run = async (): Promise<Result> => work(AbortSignal.any([limit.signal, signal]))
    try {
      return await this.#within(timeoutMs, run, () => {
        throw new Error(`no response within ${timeoutMs / 1000} s`)
      })
    } catch (cause) {
      limit.abort()
      if (isMistake(cause)) throw cause
      const text = cause instanceof Error ? cause.message || cause.name : String(cause)
      throw new AttemptFailed(`${prefix}${text.trim().replace(/\s*\n\s*/g, ' ')}`, { cause })
    }
  }

  /** Settles as `run` does or, after the limit, as `onLate` does. No timer outlasts the fault. */
  #within<Result>(limitMs: number, run: () => Promise<Result>, onLate: () => Result): Promise<Result> {
    const { signal } = this.#over
    let cancel: Cancel = () => {}
    const late = new Promise<void>((resolve) => {
      cancel = setDeadline(this.#options.clock, limitMs * 1000, resolve)
    })
    signal.addEventListener('abort', cancel)
    return Promise.race([run(), late.then(onLate)]).finally(() => {
      cancel()
      signal.removeEventListener('abort', cancel)
    })
  }

  async #hold(how: Hold, nodes: readonly DefinedNode[], signal: AbortSignal): Promise<void> {
    if (!Object.hasOwn(controls, how)) throw new DefinitionError(`hold('${how}'): expected kill, pause or partition`)
    const action = { control: controls[how] }
    if (!this.#options.shared.supports(action))
      throw new DefinitionError(`hold('${how}'): the system does not support this fault`)
    await this.#begin(action, nodes, signal)
  }

  async #stop(node: DefinedNode, signal: AbortSignal): Promise<string | undefined> {
    const { shared, system } = this.#options
    if (!shared.supports({ control: 'stop' })) throw new DefinitionError('stop: faultline did not start these nodes')
    let evidence: string | undefined
    const unsubscribe = system.subscribe((event) => {
      if (event.type !== 'node-dead' || event.node !== node.id || event.stop === undefined) return
      evidence = event.stop === 'killed' ? `${node.id} was ${event.how}` : `${node.id} shut down (${event.how})`
    })
    await this.#begin({ control: 'stop' }, [node], signal).finally(unsubscribe)
    return evidence
  }

  #upgrade({ id }: DefinedNode): void {
    if (!this.#options.system.controls.crash?.upgrade?.(id))
      throw new DefinitionError('upgrade: the system has no second version')
  }

  /** Holds the nodes. If the action ends them, resolves when they have exited. */
  async #begin(action: Action, nodes: readonly DefinedNode[], signal: AbortSignal): Promise<void> {
    const { onHold, shared, system } = this.#options
    const { control } = action
    const ids = nodes.map(({ id }) => id)
    const links = system.links.filter(({ from, to }) => control === 'links' && ids.includes(from) !== ids.includes(to))
    // One for each node, so that `release` can end them separately.
    for (const id of ids) {
      const own = links.filter(({ from, to }) => from === id || to === id)
      const begun = shared.begin(action, { nodes: [id], links: own, text: id })
      this.#holds = [...this.#holds, begun]
      onHold(begun)
    }
    const endsNodes = control === 'crash' || control === 'stop'
    while (endsNodes && !ids.every((id) => shared.isDown(id)) && !signal.aborted) await this.#sleep(pollUs)
  }

  #release(nodes = this.#access.nodes): void {
    const released = this.#holds.filter((begun) => nodes.some(({ id }) => begun.nodes.includes(id)))
    this.#holds = this.#holds.filter((begun) => !released.includes(begun))
    for (const begun of released) this.#options.shared.end(begun)
  }

  #nodes(ids: readonly NodeId[]): readonly DefinedNode[] {
    return this.#access.nodes.filter(({ id }) => ids.includes(id))
  }

  #sleep(delayUs: number): Promise<void> {
    return new Promise((resolve) => this.#options.clock.after(delayUs, resolve))
  }

  get #access(): NodeAccess {
    return this.#options.system.access ?? assert.fail('the runtime cannot run the code of faults')
  }
}

/** Errors that JavaScript raises for wrong code. `fetch` also throws a `TypeError`, but one with a cause. */
function isMistake(error: unknown): boolean {
  if (error instanceof TypeError) return error.cause === undefined
  return error instanceof ReferenceError || error instanceof DefinitionError
}
