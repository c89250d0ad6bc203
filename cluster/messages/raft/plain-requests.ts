/**
 * Recognizes requests without a position in the log, such as the vote request `{ term, candidateId }`. Their fields do
 * not tell them from a reply whose `false` was omitted. But a reply follows its request, so a message is a request if its
 * receiver has sent nothing of that topic to its sender. Later messages with the same label and fields are requests too.
 */
import type { WireMessage } from '../../interfaces/wire.ts'
import type { Fields } from './fields.ts'
import { hasFlag, topicOf } from './kinds.ts'
import type { Label, Topic } from './labels.ts'

const ofCandidate = /(^|\.)candidate_?(id|name|addr(ess)?|url|port)?$/i
const ofLeader = /(^|\.)leader_?(id|name|addr(ess)?|url|port)?$/i
const maxForms = 100

export class PlainRequests {
  /** `TOPIC FROM TO` of each message that may have been a request. */
  readonly #asked = new Set<string>()
  /** By topic and label: the unread fields of its requests. */
  readonly #forms = new Map<string, string>()
  /** The labels that replies have too. */
  readonly #shared = new Set<string>()
  #hasVotes = false

  /** Must see each message that is no paired reply, in order. Returns its label, completed if it is such a request. */
  labelOf({ from, to }: WireMessage, label: Label, fields: Fields): Label {
    if (label.topic === 'other' || label.isReply || fields.isReply || fields.term === undefined) return label
    const known = topicOf(label, fields)
    const topic = known ?? topicByNames(fields)
    if (topic !== 'vote' && topic !== 'append') return label
    const name = `${topic} ${label.name}`
    if (hasFlag(fields)) {
      if (this.#shared.size < maxForms) this.#shared.add(name)
      return label
    }
    // Once votes are known, another message that names a candidate may announce the winner.
    const mayOpen = !this.#asked.has(`${topic} ${to} ${from}`) && !(topic === 'vote' && !known && this.#hasVotes)
    this.#asked.add(`${topic} ${from} ${to}`)
    this.#hasVotes ||= topic === 'vote'
    if (known && (label.isReply === false || (fields.lastTerm ?? fields.entries ?? fields.prevIndex) !== undefined))
      return label
    const form = fields.unread.flatMap(({ path, shape }) => (shape === 'scalar' ? path : [])).join()
    if (mayOpen && !this.#forms.has(name) && this.#forms.size < maxForms) this.#forms.set(name, form)
    const isRequest = this.#forms.get(name) === form && (!this.#shared.has(name) || names(fields, ofCandidate))
    return isRequest ? { ...label, topic, isReply: false } : label
  }
}

function topicByNames(fields: Fields): Topic | undefined {
  if (fields.entries !== undefined) return names(fields, ofLeader) ? 'append' : undefined
  return names(fields, ofCandidate) ? 'vote' : undefined
}

function names({ unread }: Fields, field: RegExp): boolean {
  return unread.some(({ path }) => field.test(path))
}
