/**
 * Notices that the nodes run several Raft groups, whichever field, header or part of a path tells them apart.
 *
 * Each unread value of a request is a *mark*, and a mark with several values may name the group. But a group has its own
 * elections: a request of a leader, or one that names an entry, follows vote requests of that term with the same value.
 * Counters, times and the names of senders soon break this, and are then known to be no group.
 */

import type { NodeId } from '../../../interfaces/system.ts'
import { isCallId } from '../../raft/fields.ts'
import type { RaftMessage, RaftReader } from '../../raft/reader.ts'

interface Sample {
  readonly from: NodeId
  readonly to: NodeId
  readonly isVote: boolean
  /** The terms in which its group must have had an election. */
  readonly terms: readonly number[]
  /** By the description of their place. */
  readonly marks: ReadonlyMap<string, string>
}

interface Samples {
  readonly votes: Sample[]
  readonly appends: Sample[]
  /** By sender. */
  readonly appendCounts: Map<NodeId, number>
}

const maxTerms = 200
const maxSamples = 200
const firstAppends = 8
const ofSenders = /from|sender|source|src|origin|leader|candidate|node|peer|server|addr|\bid\b/i
const usualHeaders = /^(content-|accept|connection|transfer-|user-agent|date|host|grpc-)/i

export class Groups {
  readonly #reader: RaftReader
  readonly #terms = new Map<number, Samples>()
  /** Some vote requests may have gone unread. */
  #isIncomplete = false
  /** The places that are known to name no group. */
  readonly #cleared = new Set<string>()
  /**
   * The places in vote requests and in the first appends of the run. Each request of a group has its name, so a place that
   * appears only later, such as a key in a snapshot, is the store's data.
   */
  readonly #places = new Set<string>()
  #appends = 0

  constructor(reader: RaftReader) {
    this.#reader = reader
  }

  /** Samples the vote requests, and ever fewer appends of each leader. */
  sent(message: RaftMessage): void {
    const { fields, kind, wire } = message
    if (fields.term === undefined || (kind !== 'vote' && kind !== 'append')) return
    const { votes, appends, appendCounts } = this.#samplesOf(fields.term)
    if (kind === 'append') {
      const count = appendCounts.get(wire.from) ?? 0
      appendCounts.set(wire.from, count + 1)
      if (count > 8 && !Number.isInteger(Math.cbrt(count))) return
    }
    const samples = kind === 'vote' ? votes : appends
    if (samples.length >= maxSamples) return
    const sample = this.#sampleOf(message)
    samples.push(sample)
    if (kind === 'vote' || this.#appends++ < firstAppends)
      for (const place of sample.marks.keys()) this.#places.add(place)
  }

  /** Vote requests may be missing from now on, so the lack of one proves nothing. */
  missed(): void {
    if (!this.#isIncomplete) this.mark([])
    this.#isIncomplete = true
  }

  /** The place of a mark that may name the group, in the samples and in these further messages. */
  mark(more: readonly RaftMessage[]): string | undefined {
    const samples = [
      ...[...this.#terms.values()].flatMap(({ votes, appends }) => [...votes, ...appends]),
      ...more.filter(({ kind }) => kind === 'vote' || kind === 'append').map((each) => this.#sampleOf(each)),
    ]
    const places = [...this.#places]
    for (const place of this.#isIncomplete ? [] : places)
      if (samples.some((each) => this.#lacksElection(each, place))) this.#cleared.add(place)
    return places.find((place) => !this.#cleared.has(place) && varies(samples, place) && !this.#counts(place))
  }

  /** Whether a mark is a counter or a time. The appends to one follower would return to the number of a group. */
  #counts(place: string): boolean {
    const links = [...this.#terms.values()].flatMap(({ appends }) => [...Map.groupBy(appends, linkOf).values()])
    const series = links.map((samples) => samples.map(({ marks }) => Number(marks.get(place))))
    const rises = (values: number[]) => values.every((value, at) => value >= (values[at - 1] ?? value))
    return series.every(rises) && series.some((values) => new Set(values).size >= 6)
  }

  #lacksElection({ marks, terms }: Sample, place: string): boolean {
    return terms.some((term) => {
      const { votes = [] } = this.#terms.get(term) ?? {}
      const areKnown = votes.length > 0 && votes.length < maxSamples
      return areKnown && votes.every((vote) => vote.marks.get(place) !== marks.get(place))
    })
  }

  #sampleOf(message: RaftMessage): Sample {
    const { fields, kind, wire } = message
    const marks = marksOf(message)
    const greeting = wire.greeting && this.#reader.read(wire.greeting)
    if (greeting?.kind === 'other' && greeting.fields.term === undefined)
      for (const [place, value] of marksOf(greeting)) marks.set(`${place} in a handshake`, value)
    const isVote = kind === 'vote'
    const terms = (isVote ? [fields.lastTerm] : [fields.term, fields.prevTerm]).flatMap((term) => term || [])
    return { from: wire.from, to: wire.to, isVote, terms, marks }
  }

  #samplesOf(term: number): Samples {
    const known = this.#terms.get(term)
    if (known) return known
    if (this.#terms.size >= maxTerms) this.#terms.delete(Math.min(...this.#terms.keys()))
    const samples: Samples = { votes: [], appends: [], appendCounts: new Map() }
    this.#terms.set(term, samples)
    return samples
  }
}

/** Whether a mark has several values, and does not just name the kind, the link or the sender. An encoding may omit a 0. */
function varies(samples: readonly Sample[], place: string): boolean {
  const valueIn = ({ marks }: Sample) => marks.get(place)
  const countOf = (key: (sample: Sample) => unknown): number => new Set(samples.map(key)).size
  const isDeterminedBy = (key: (sample: Sample) => unknown) =>
    countOf((each) => `${key(each)} ${valueIn(each)}`) === countOf(key)
  const namesKind = isDeterminedBy(({ isVote }) => isVote)
  const namesLink = isDeterminedBy(linkOf) && !isDeterminedBy(({ from }) => from)
  if (namesKind || namesLink) return false
  const namesSender = ofSenders.test(place) || samples.every((each) => valueIn(each)?.includes(each.from) ?? true)
  return !(namesSender && isDeterminedBy(({ from, isVote }) => `${from} ${isVote}`))
}

function linkOf({ from, to }: Sample): string {
  return `${from} ${to}`
}

function marksOf({ fields, wire }: RaftMessage): Map<string, string> {
  const marks = new Map<string, string>()
  const addParts = (place: string, text: string): void => {
    const parts = text.match(/[a-z\d]+/gi) ?? []
    // The name of the kind may have more words in one message than in another, so the last part counts twice.
    for (const [at, part] of parts.slice(0, 8).entries()) marks.set(`part ${at + 1} of ${place}`, part)
    marks.set(`the end of ${place}`, parts.at(-1) ?? '')
  }
  const add = (place: string, text: string): void => {
    marks.set(place, text)
    if (/[^a-z\d]/i.test(text)) addParts(place, text)
  }
  // Each kind of message may have its own envelope.
  const prefix = `${fields.envelope}.`
  for (const { path, shape, value } of fields.unread) {
    const name = path.startsWith(prefix) ? `inner field ${path.slice(prefix.length)}` : `field ${path}`
    if (shape !== 'data' && typeof value !== 'object' && !/term$|commit|timestamp$/i.test(path))
      add(`the ${name}`, String(value).slice(0, 100))
  }
  const [path = '', query] = wire.path?.split('?') ?? []
  add('the group', fields.group ?? '')
  addParts('the path', path)
  addParts('the type', fields.type ?? '')
  addParts('the envelope', fields.envelope)
  for (const [name, value] of new URLSearchParams(query)) if (!isCallId(name)) add(`the parameter ${name}`, value)
  for (const [, name = '', value = ''] of wire.headers?.matchAll(/^([\w-]+): *(.*)/gm) ?? [])
    if (!usualHeaders.test(name) && !isCallId(name)) add(`the header ${name.toLowerCase()}`, value)
  return marks
}
