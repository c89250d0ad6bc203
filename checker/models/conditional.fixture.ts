/** A simulated store with conditional writes, which can have a bug. */
import type { KvValue } from '../base/history/kv-operations.ts'
import type { ConditionalInput, ConditionalOperation, ConditionalOutput, Tag } from './conditional-step.ts'

export const tagKinds = ['versions', 'revisions', 'hashes', 'unique', 'none'] as const
export const bugs = ['checks early', 'deletes twice', 'refuses wrongly', 'reads stale'] as const

export interface StoreOptions {
  readonly size: number
  readonly clients: number
  /** Versions restart after a delete. Revisions have gaps. Hashes repeat with their values. */
  readonly tags: (typeof tagKinds)[number]
  /** The share of operations that time out. */
  readonly timeouts: number
  /** The number of different values. By default each write has its own. */
  readonly values?: number
  readonly hasDeletes?: boolean
  readonly bug?: (typeof bugs)[number]
  /** The number of operations before the bug begins. */
  readonly bugAfter?: number
}

interface Entry {
  readonly value: KvValue
  readonly tag?: Tag
}

interface Request {
  readonly call: number
  readonly input: ConditionalInput
  /** The entry at the time of the call. */
  readonly early: Entry
  output?: ConditionalOutput
}

/** Each operation takes three steps of its client: the call, the effect and the return. */
export function simulatedStore(random: () => number, options: StoreOptions): ConditionalOperation[] {
  const { size, clients, tags, timeouts, values, hasDeletes = true, bugAfter = 0 } = options
  const history: ConditionalOperation[] = []
  const open = new Map<number, Request>()
  const known = new Map<number, Tag | undefined>()
  const delayed: Request[] = []
  let entry: Entry = { value: null }
  let [count, revision] = [0, 0]
  const nextTag = (value: KvValue): Tag => {
    revision += 1 + Math.floor(3 * random())
    if (tags === 'versions') return Number(entry.tag ?? 0) + 1
    return tags === 'revisions' ? revision : `abcdef12-${tags === 'hashes' ? value : revision}`
  }
  const request = (process: number): ConditionalInput => {
    const [kind, condition, ifMatch] = [random(), random(), known.get(process)]
    if (kind < 0.35) return { f: 'read' }
    const matching = ifMatch !== undefined && condition < 0.7 ? { ifMatch } : {}
    if (kind < 0.45 && hasDeletes) return { f: 'delete', ...matching }
    const value = values === undefined ? ++count : Math.floor(values * random())
    return { f: 'write', value, ...(condition > 0.85 ? { ifExists: condition > 0.97 } : matching) }
  }
  const apply = ({ input, early }: Request): ConditionalOutput => {
    const bug = history.length >= bugAfter ? options.bug : undefined
    const shown = ({ tag }: Entry) => (tag === undefined ? {} : { tag })
    const read = bug === 'reads stale' ? stale : entry
    if (input.f === 'read') return { value: read.value, ...shown(read) }
    const { tag, value } = bug === 'checks early' ? early : entry
    const holds = (input.ifMatch ?? tag) === tag && input.ifExists !== (value === null)
    const hasCondition = (input.ifMatch ?? input.ifExists) !== undefined
    if (!holds || (bug === 'refuses wrongly' && hasCondition && random() < 0.5)) return { applied: false }
    const existed = (bug === 'deletes twice' ? stale : entry).value !== null
    stale = entry
    entry =
      input.f === 'write'
        ? { value: input.value, ...(tags !== 'none' && { tag: nextTag(input.value) }) }
        : { value: null }
    return input.f === 'write' ? shown(entry) : { existed }
  }
  let stale = entry
  for (let time = 0; history.length < size || open.size > 0; time++) {
    const late = random() < 0.02 ? delayed.shift() : undefined
    if (late !== undefined) apply(late)
    const process = Math.floor(clients * random())
    const begun = open.get(process)
    if (begun === undefined) {
      if (history.length + open.size < size) open.set(process, { call: time, input: request(process), early: entry })
      continue
    }
    const isLost = random() < timeouts / 2
    if (begun.output === undefined && !isLost) {
      begun.output = apply(begun)
      continue
    }
    const { call, input, output } = begun
    if (output === undefined && random() < 0.5) delayed.push(begun)
    if (!isLost && output?.applied !== false) known.set(process, output?.tag)
    const end = isLost ? { output: undefined, return: Number.POSITIVE_INFINITY } : { output, return: time }
    history.push({ id: call, process, input, call, ...end })
    open.delete(process)
  }
  return history.sort((a, b) => a.call - b.call)
}
