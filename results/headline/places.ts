/** Writes the places in the user's code that belong to a failure. Each has the role in which the run saw it, and blames nothing. */
import { type Stack, stackText } from '../../cluster/interfaces/stacks.ts'
import { moment } from '../format/figures.ts'
import type { Clues, Source } from '../store/clues.ts'
import { operationName } from './facts.ts'
import { waitLines } from './waits.ts'

export interface Place {
  /** A `sender` has sent a message or a response of the failure. It is often correct code, so no headline names it. */
  readonly role: 'crash' | 'handler' | 'blocked' | 'sender'
  readonly text: string
  /** Absent if the runtime has taken none. */
  readonly stack?: Stack | undefined
}

const framesAtMost = 4

/** The most telling comes first. */
export function placesOf({ sources = [], waits = [] }: Partial<Clues> = {}): Place[] {
  const ofSources = sources.map(placeOf)
  const withRole = (role: Place['role']): Place[] => ofSources.filter((place) => place.role === role)
  return [
    ...withRole('crash'),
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
  return source.isWrong
    ? { role: 'handler', text: `Handler of the wrong response ${event}: ${frames}`, stack }
    : { role: 'sender', text: `The ${noun} ${event} was sent from ${frames}`, stack }
}
