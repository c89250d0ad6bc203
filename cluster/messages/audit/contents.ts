/**
 * Log Matching: entries with the same index and term have the same command. Raft 5.3.
 *
 * Two copies of a correct entry may still differ, in a time, a flag, a local id or their encoding. A difference therefore
 * proves a violation only if it is surely in the command:
 *
 * - The messages are those of a known library, whose field `Data` is the command.
 * - Both copies name keys of the clients, and have none in common.
 */
import { isObject } from '../../base/schema.ts'
import { realEntries } from '../raft/facts.ts'
import type { RaftMessage } from '../raft/reader.ts'
import type { Cluster } from './cluster.ts'
import { entryText, type Position } from './leader-log.ts'

interface Copy {
  readonly entry: unknown
  readonly append: RaftMessage
}

/** The appends of one generation are kept for quotes. An entry is forgotten after two generations. */
const generationBytes = 8 * 2 ** 20
const bytesPerEntry = 2000
const depthAtMost = 8
const keysAtMost = 100_000
/** Only the start of a string is searched for keys. */
const searchedCharacters = 200

export class Contents {
  readonly #cluster: Cluster
  readonly #keys = new Set<string>()
  /** The first copy of each entry, by its index and term. */
  #copies = new Map<string, Copy>()
  #olderCopies = new Map<string, Copy>()
  #bytes = 0

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** A key counts only if it cannot be mistaken for a number, a hexadecimal id, or a word such as `pending`. */
  keyUsed(key: string): void {
    if (this.#keys.size < keysAtMost && /[g-z].*\d/i.test(key)) this.#keys.add(key)
  }

  sent(append: RaftMessage): void {
    const { entries = [], prevIndex } = append.fields
    if (prevIndex === undefined) return
    const before = this.#copies.size
    for (let at = 0, count = realEntries(append); at < count; at++) {
      const position = { index: prevIndex + 1 + at, term: append.entryTerms[at] ?? 0 }
      const name = `${position.index}/${position.term}`
      const copy = { entry: entries[at], append }
      const first = this.#copies.get(name) ?? this.#olderCopies.get(name)
      if (first === undefined) this.#copies.set(name, copy)
      else if (differs(first.entry, copy.entry)) this.#judge(position, first, copy)
    }
    if (this.#copies.size > before) this.#bytes += append.wire.bytes ?? bytesPerEntry * entries.length
    if (this.#bytes + bytesPerEntry * this.#copies.size <= generationBytes) return
    this.#olderCopies = this.#copies
    this.#copies = new Map()
    this.#bytes = 0
  }

  #judge(position: Position, first: Copy, second: Copy): void {
    const cluster = this.#cluster
    const made = cluster.terms.get(position.term)
    // Each node may write its own entries in the setup, and two leaders of one term make different ones.
    if (made?.leader === undefined || made.leader.isAmbiguous || made.hasLostVote) return
    const { index } = position
    const { fields, wire } = second.append
    const isOneReign = first.append.wire.from === wire.from && first.append.fields.term === fields.term
    const senders = [...new Set([first.append.wire.from, wire.from])].join(' and ')
    const sentence = `${senders} sent two different entries as ${entryText(position)}`
    const quoted = [first.append, second.append]
    const proof = wire.library ? otherData(first.entry, second.entry) : this.#otherKeys(first.entry, second.entry)
    if (proof !== undefined) {
      const rule = isOneReign ? 'leader-contradicts-itself' : 'invented-entry'
      cluster.suspect({ rule, term: fields.term ?? position.term, index, sentence: `${sentence}, ${proof}` }, quoted)
    } else if (isOneReign && !wire.library)
      cluster.hints.add('two-entries-at-one-index', () => sentence, quoted, [index])
  }

  #otherKeys(one: unknown, other: unknown): string | undefined {
    // A follower may place each entry by its own index.
    if (ownIndexOf(one) !== ownIndexOf(other)) return undefined
    const [keys, otherKeys] = [this.#keysIn(one), this.#keysIn(other)]
    if (keys.length === 0 || otherKeys.length === 0 || keys.some((key) => otherKeys.includes(key))) return undefined
    return `one for the key ${keys[0]} and one for ${otherKeys[0]}`
  }

  #keysIn(entry: unknown): string[] {
    return wordsIn(entry).filter((word) => this.#keys.has(word) && !this.#cluster.nodeIds.includes(word))
  }
}

/** Whether a string or a number differs. Flags, and fields that only one copy has, are usually bookkeeping. */
export function differs(one: unknown, other: unknown, depth = 0): boolean {
  if (one === other || typeof one !== typeof other || depth > depthAtMost) return false
  if (Array.isArray(one) && Array.isArray(other)) return one.some((item, at) => differs(item, other[at], depth + 1))
  if (isObject(one) && isObject(other))
    return Object.keys(one).some((name) => differs(one[name], other[name], depth + 1))
  return typeof one === 'string' || typeof one === 'number'
}

function otherData(one: unknown, other: unknown): string | undefined {
  const isOther = isObject(one) && isObject(other) && one.Data && other.Data && differs(one.Data, other.Data)
  return isOther ? 'with different data' : undefined
}

function ownIndexOf(entry: unknown): unknown {
  return isObject(entry) ? Object.entries(entry).find(([name]) => /index|idx|slot|^i$/i.test(name))?.[1] : undefined
}

/** The characters of Base64 separate no words, so random bytes contain no key. */
function wordsIn(value: unknown, depth = 0): string[] {
  if (typeof value === 'string') {
    const words = value.slice(0, searchedCharacters).split(/[\s"\\,:|]+/)
    return value.length > searchedCharacters ? words.slice(0, -1) : words
  }
  if (typeof value !== 'object' || value === null || depth > depthAtMost) return []
  return Object.values(value).flatMap((item) => wordsIn(item, depth + 1))
}
