/** Writes the places in the user's code that belong to a failure. Each has the role in which the run saw it, and blames nothing. */
import { type Stack, sourceText, stackText } from '../../cluster/interfaces/stacks.ts'
import { count, moment, plural } from '../format/figures.ts'
import type { Acknowledgement, Clues, FailedCall, Source, Strike } from '../store/clues.ts'
import { operationName } from './facts.ts'
import { waitLines } from './waits.ts'

export interface Place {
  /** A `sender` has sent a message or a response of the failure. It is often correct code, so no headline names it. */
  readonly role: 'crash' | 'struck-call' | 'catch' | 'handler' | 'blocked' | 'sender'
  readonly text: string
  /** Absent if the runtime has taken none. */
  readonly stack?: Stack | undefined
}

const framesAtMost = 4

/** The most telling comes first. */
export function placesOf({ sources = [], strikes = [], waits = [] }: Partial<Clues> = {}): Place[] {
  const ofSources = sources.map(placeOf)
  const withRole = (role: Place['role']): Place[] => ofSources.filter((place) => place.role === role)
  return [
    ...withRole('crash'),
    ...strikes.flatMap(placesOfStrike),
    ...withRole('handler'),
    ...waitLines(waits).map((line): Place => ({ role: 'blocked', ...line })),
    ...withRole('sender'),
  ]
}

export function headlinePlaces(clues: Partial<Clues> | undefined): Place[] {
  return placesOf(clues).filter(({ role }) => role !== 'sender')
}

/** The place that an excerpt or an annotation shows. */
export function mainPlace(clues: Clues | undefined): Place | undefined {
  return headlinePlaces(clues).find(({ stack }) => stack !== undefined)
}

function placeOf(source: Source): Place {
  const { node, stack } = source
  const frames = stackText(stack.slice(0, framesAtMost))
  if (source.type === 'crash') return { role: 'crash', text: `${node} crashed in ${frames}`, stack }
  const [noun, to] = source.type === 'message' ? ['message', source.to] : ['response', `the ${operationName(source.f)}`]
  const event = `of ${node} to ${to} at ${moment(source.timeUs)}`
  return source.type === 'response' && source.isHandler
    ? { role: 'handler', text: `Handler of the wrong response ${event}: ${frames}`, stack }
    : { role: 'sender', text: `The ${noun} ${event} was sent from ${frames}`, stack }
}

function placesOfStrike(strike: Strike): Place[] {
  const { node, stack, timeUs } = strike
  const when = `${'isSeenLate' in strike ? 'by' : 'at'} ${moment(timeUs)}`
  const start = `Struck call${stack ? ` in ${stackText(stack.slice(0, framesAtMost))}` : ''}: ${when},`
  if (strike.type === 'death') {
    const text = `${start} ${node} ${strike.isPowerCut ? 'lost power' : 'was killed'} ${strike.crashPoint}.`
    return [{ role: 'struck-call', text, stack }]
  }
  const { call, caught, exitUs, file, next } = strike
  const result = `${start} the ${call === 'remove' ? 'removal' : call} of ${file === '.' ? 'its directory' : file} on ${node} ${resultText(strike, node)}`
  const sequel = next ? ` ${nextText(next, node)}` : exitUs === undefined ? '' : ` ${node} exited at ${moment(exitUs)}.`
  if (caught === undefined) return [{ role: 'struck-call', text: `${result}${sequel}`, stack }]
  const error = strike.effect === 'short-write' ? 'The error from writing the rest' : 'That error'
  return [
    { role: 'struck-call', text: result, stack },
    { role: 'catch', text: `${error} was caught in ${sourceText(caught)}.${sequel}`, stack: [caught] },
  ]
}

function resultText({ askedBytes, effect, isThrown, keptBytes, rest }: FailedCall, node: string): string {
  const failure = `${isThrown ? 'threw' : 'failed with'} ${effect === 'eio' ? 'EIO' : 'ENOSPC'}.`
  if (effect === 'stall') return 'stalled.'
  if (effect !== 'short-write') return failure
  const isKnown = askedBytes !== undefined && keptBytes !== undefined
  const result = isKnown ? `returned ${count(keptBytes)} for ${plural(askedBytes, 'byte')}.` : 'was short.'
  const sequels = {
    omitted: `${node} did not write the rest.`,
    written: `${node} wrote the rest later.`,
    failed: `The write of the rest ${failure}`,
    truncated: `${node} then truncated that part.`,
  }
  return rest ? `${result} ${sequels[rest]}` : result
}

function nextText(next: Acknowledgement, node: string): string {
  const start = `In its next acknowledgement, at ${moment(next.timeUs)}, ${node}`
  if (next.type === 'operation')
    return `${start} acknowledged \`${next.request}\`${next.key === undefined ? '' : ` on ${next.key}`} to a client.`
  const what = { append: 'accepted an append of', snapshot: 'accepted a snapshot of', vote: 'granted its vote to' }
  return `${start} ${what[next.type]} ${next.peer}.`
}
