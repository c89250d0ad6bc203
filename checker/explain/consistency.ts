/**
 * Tests which weaker kinds of consistency a key has that is not linearizable: sequential consistency (Lamport 1979) and
 * the session guarantees. A session is a client, or a process if the history does not name clients. An operation
 * without an answer may take effect after the next operations of its session.
 */

import type { KvModel, KvState, KvValue } from '../base/history/kv-operations.ts'
import type { RecordedOperation } from '../base/history/pairs.ts'
import { byCall, isPending } from '../base/operation.ts'
import { requiredValue, writtenValue } from '../engines/register/kv-facts.ts'
import { type Answer, type Guarantees, type SessionHistory, sessionGuarantees } from './consistency-sessions.ts'

export interface WeakerConsistency {
  /** Whether a legal order exists that keeps the order of each session and ignores the times. */
  readonly sequential: Answer
  readonly guarantees: Guarantees
  /** Both results in words. */
  readonly text: string
}

export interface WeakerConsistencyOptions {
  /** The maximum number of configurations to expand for each kind of consistency, by default 10,000. */
  readonly maxConfigurations?: number
}

const defaultConfigurations = 10_000

/** Takes the operations of one key. (If each key is sequentially consistent, the whole store may still not be.) */
export function weakerConsistency(
  model: KvModel,
  operations: readonly RecordedOperation[],
  { maxConfigurations = defaultConfigurations }: WeakerConsistencyOptions = {},
): WeakerConsistency {
  const sessions = sessionsOf(operations)
  const initial = model.init().value
  const isSearched = operations.length <= maxOperationsToSearch && !hasPhantomRead(operations, initial)
  const found = isSearched ? sequentiallyConsistent(model, sessions, maxConfigurations) : 'unknown'
  // Sequential consistency implies each guarantee, so a broken guarantee disproves sequential consistency.
  const guarantees = found === 'yes' ? kept : sessionGuarantees(sessions, initial)
  const isBroken = Object.values(guarantees).includes('no') || hasPhantomRead(operations, initial)
  const sequential = isBroken ? 'no' : found
  return { sequential, guarantees, text: sentence(sequential, guarantees) }
}

/** The search recurses once per operation, so longer histories could overflow the stack. */
const maxOperationsToSearch = 2000

const kept: Guarantees = {
  readYourWrites: 'yes',
  monotonicReads: 'yes',
  monotonicWrites: 'yes',
  writesFollowReads: 'yes',
}

/** Whether an operation saw a value that no operation wrote. Always false with appends, which combine values. */
function hasPhantomRead(operations: readonly RecordedOperation[], initial: KvValue): boolean {
  if (operations.some(({ input }) => input.f === 'append')) return false
  const written = new Set<KvValue | undefined>([initial, ...operations.map(writtenValue)])
  return operations.some((each) => {
    const seen = isPending(each) ? undefined : requiredValue(each)
    return seen !== undefined && !written.has(seen)
  })
}

export function sessionsOf(operations: readonly RecordedOperation[]): readonly SessionHistory[] {
  const bySession = Map.groupBy(operations, ({ client, process }) => client ?? process)
  return [...bySession.values()].flatMap(withoutOverlaps).map((ordered) => {
    const answered = ordered.filter((each) => !isPending(each))
    const pending = ordered.filter(isPending).map((operation) => ({
      operation,
      after: answered.filter(
        (each) => each.call < operation.call || (each.call === operation.call && each.id < operation.id),
      ).length,
    }))
    return { answered, pending }
  })
}

/** An operation gets its own session if its client began the next one before the response. Each session is sorted. */
function withoutOverlaps(ofSession: readonly RecordedOperation[]): RecordedOperation[][] {
  const ordered = ofSession.toSorted(byCall)
  const overlapped = new Set(
    ordered.filter((each, at) => !isPending(each) && (ordered[at + 1]?.call ?? Infinity) < each.return),
  )
  return [ordered.filter((each) => !overlapped.has(each)), ...Array.from(overlapped, (each) => [each])]
}

const names: Record<keyof Guarantees, string> = {
  readYourWrites: 'read your writes',
  monotonicReads: 'monotonic reads',
  monotonicWrites: 'monotonic writes',
  writesFollowReads: 'writes follow reads',
}

/** Empty if nothing is known. */
function sentence(sequential: Answer, guarantees: Guarantees): string {
  if (sequential === 'yes')
    return 'The key is still sequentially consistent, so no single client can notice the anomaly.'
  const broken = namesOf(guarantees, 'no')
  const held = namesOf(guarantees, 'yes')
  const isBroken = sequential === 'no' || broken.length > 0
  return [
    ...(isBroken ? ['The key is not even sequentially consistent.'] : []),
    ...(broken.length === 0 ? [] : [`It breaks ${list(broken)}.`]),
    ...(held.length === 0 ? [] : [`${isBroken ? 'It' : 'The key'} keeps ${list(held)}.`]),
  ].join(' ')
}

function namesOf(guarantees: Guarantees, answer: Answer): readonly string[] {
  return Object.entries(names).flatMap(([name, text]) =>
    Object.entries(guarantees).some(([each, is]) => each === name && is === answer) ? [text] : [],
  )
}

function list(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)}`
}

/**
 * Tests sequential consistency: searches depth-first for an order that the model accepts and that keeps the order of
 * each session, without regard to the times. An answered operation that does not change the state is taken as soon as
 * the state allows it, because any order that has it later stays legal if it is moved forward to this place.
 */
function sequentiallyConsistent(
  model: KvModel,
  sessions: readonly SessionHistory[],
  maxConfigurations: number,
): Answer {
  /** The number of answered operations taken from each session. */
  const taken = sessions.map(() => 0)
  const pending = sessions.flatMap((each, session) => each.pending.map((open) => ({ ...open, session })))
  const used = new Set<RecordedOperation>()
  const seen = new Set<string>()
  const headOf = (session: number) => sessions[session]?.answered[taken[session] ?? 0]
  const move = (session: number, by: number) => {
    taken[session] = (taken[session] ?? 0) + by
  }
  const isQuiet = (state: KvState, { input, output }: RecordedOperation) =>
    model.readOnly?.(input, output) === true && model.step(state, input, output).length > 0

  /** Whether the remaining operations can follow from this state; `undefined` if the budget ran out. */
  const extend = (state: KvState): boolean | undefined => {
    const before = [...taken]
    for (const session of sessions.keys())
      for (let head = headOf(session); head !== undefined && isQuiet(state, head); head = headOf(session))
        move(session, 1)
    const found = branch(state)
    taken.splice(0, taken.length, ...before)
    return found
  }

  const branch = (state: KvState): boolean | undefined => {
    const free = pending.filter(
      ({ operation, session, after }) => !used.has(operation) && (taken[session] ?? 0) >= after,
    )
    const heads = [...sessions.keys()].flatMap((session) => {
      const operation = headOf(session)
      return operation === undefined ? [] : [{ operation, session }]
    })
    if (heads.length === 0) return true
    const name = JSON.stringify([taken, free.map(({ operation }) => operation.id), state])
    if (seen.has(name)) return false
    if (seen.size >= maxConfigurations) return undefined
    seen.add(name)
    // Orders close to the order of the calls are the most likely ones, so they are tried first.
    heads.sort((a, b) => a.operation.call - b.operation.call)
    for (const { operation, session } of [...heads, ...free]) {
      const isHead = operation === headOf(session)
      if (isHead) move(session, 1)
      else used.add(operation)
      for (const next of model.step(state, operation.input, operation.output)) {
        const found = extend(next)
        if (found !== false) return found
      }
      if (isHead) move(session, -1)
      else used.delete(operation)
    }
    return false
  }
  const found = extend(model.init())
  return found === undefined ? 'unknown' : found ? 'yes' : 'no'
}
