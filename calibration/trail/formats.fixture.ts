/** The real formats of the built-in store, and of the stores in `library/` and `pipelined/`. */
import type { Position } from '../../results/store/trail.ts'
import type { Seen } from './witness.fixture.ts'

export interface Sought {
  readonly key: string
  readonly value: string | number
}

/** The fields of all three stores. */
interface Body {
  readonly term?: number
  readonly entries?: readonly Position[]
  readonly prev?: Position
  readonly prevLogIndex?: number
  readonly prevLogTerm?: number
  readonly commit?: number
  readonly leaderCommit?: number
  readonly ok?: boolean
  readonly success?: boolean
  readonly match?: number
  readonly matchIndex?: number
}

export interface Append {
  readonly term: number
  readonly prev: Position
  readonly entries: readonly Position[]
  readonly commit: number
}

const scalar = String.raw`null|\d+|"[^"]*"`

/** Counts the commands that write the value, and the rows of snapshots that have it. A record may be torn behind it. */
export function countIn(text: string, { key, value }: Sought): number {
  const word = String(value).trim()
  if (!text.includes(word)) return 0
  const command = String.raw`"key":"${key}",(?:"from":(?:${scalar}),)?"value":(?:\[(?:${scalar}),)?`
  const row = String.raw`\[(?:"data",)?"${key}",`
  const found = text.replaceAll('\\', '').matchAll(new RegExp(String.raw`(?:${command}|${row})(\d+|"[^"]*)`, 'g'))
  return [...found].flatMap(([, each = '']) => each.replace('"', '').split(' ')).filter((each) => each === word).length
}

const bodies = new WeakMap<Seen, Body>()

export function bodyOf(message: Seen): Body {
  if (!bodies.has(message)) bodies.set(message, JSON.parse(message.json || '{}'))
  return bodies.get(message) ?? {}
}

export function appendOf(message: Seen | undefined): Append | undefined {
  const {
    term = 0,
    entries,
    prev,
    prevLogIndex = 0,
    prevLogTerm = 0,
    commit,
    leaderCommit = 0,
  } = message ? bodyOf(message) : {}
  return (
    entries && {
      term,
      entries,
      prev: prev ?? { index: prevLogIndex, term: prevLogTerm },
      commit: commit ?? leaderCommit,
    }
  )
}

/** The index up to which a reply accepts an append, or -1. */
export function acceptedBy(reply: Seen): number {
  const { ok, success, match, matchIndex } = bodyOf(reply)
  const append = appendOf(reply.request)
  return ok || success ? (match ?? matchIndex ?? (append ? append.prev.index + append.entries.length : -1)) : -1
}

/**
 * Tells whether the log of a leader had an entry, by Raft's Log Matching: each entry determines the one before it.
 * `undefined` if its appends do not show that.
 */
export function logsIn(
  messages: readonly Seen[],
  entry: Position,
): (leader: string, term?: number) => boolean | undefined {
  /** By position: the term that a log with it has at the index of the entry. */
  const termsBelow = new Map<string, number | undefined>()
  const logs = new Map<string, boolean>()
  for (const message of messages) {
    const append = appendOf(message)
    let below: number | undefined
    for (const { index, term } of append ? [append.prev, ...append.entries] : []) {
      below = index === entry.index ? term : (below ?? termsBelow.get(`${index}/${term}`))
      termsBelow.set(`${index}/${term}`, below)
    }
    const reign = `${message.from} ${append?.term}`
    if (below !== undefined && !logs.get(reign)) logs.set(reign, below === entry.term)
  }
  return (leader, term) => logs.get(`${leader} ${term}`)
}
