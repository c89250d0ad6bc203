/**
 * Reads the sentences of an anomaly as a person would, and looks up each clause and the name in the history. It knows
 * nothing of how they were made.
 */
import assert from 'node:assert'
import type { Transaction, TxnHistory } from '../spec/transaction.ts'
import { changesOf, listOf } from './brute-force.fixture.ts'

/** A clause that puts one transaction before another one. `lost` is a `ww` that rests on a missing append. */
interface Edge {
  readonly kind: 'ww' | 'lost' | 'wr' | 'rw' | 'update' | 'time'
  readonly from: string
  readonly to: string
  readonly key?: string
}

/** Throws unless each clause is understood and true, the clauses prove a contradiction, and `kind` is its name. */
export function checkSentences(history: TxnHistory, text: string, kind: string): void {
  const facts = new Facts(history)
  if (text.startsWith('No order of')) return assert.equal(kind, 'no order')
  assert(kind === 'no order' || text.startsWith(`${kind}: `))
  const body = text.replace(`${kind}: `, '').replace(/\.$/, '')
  // Each case is one sentence. A single cycle has one sentence for each of its clauses.
  const sentences = / cannot have /.test(body)
    ? body.split('. ')
    : [body.replace('. Yet ', ', although ').replaceAll('. ', ', and ')]
  const name = facts.nameOfRead(sentences[0] ?? '')
  if (name !== undefined) return assert.equal(kind, name)
  const assumptions: Edge[] = []
  const names = sentences.map((sentence) => {
    const [, from, key = '', to = '', clauses = sentence] =
      /^(T\d+) cannot have (?:written|appended to) (\w+) before (T\d+), because (.*)$/.exec(sentence) ?? []
    const assumed: Edge[] = from === undefined ? [] : [{ kind: 'ww', from, to, key }]
    assert(from === undefined || (facts.changes(from, key).length > 0 && facts.changes(to, key).length > 0))
    assumptions.push(...assumed)
    return facts.nameOfCycle(clauses, assumed)
  })
  const [first, second] = assumptions
  assert(sentences.length === 1 ? first === undefined : first?.from === second?.to && first?.to === second?.from)
  const mildest = [/ by /, /^stale read$/, /^write skew$/, /./]
    .map((pattern) => new Set(names.filter((name) => pattern.test(name))))
    .find(({ size }) => size > 0)
  assert.equal(kind, mildest?.size === 1 ? [...mildest][0] : 'no order')
}

/** `T`, `K`, `V` and `C` match a transaction, a key, a value and a change. */
function match(pattern: string, text: string): readonly string[] | undefined {
  const source = pattern
    .replaceAll(/\bC\b/g, 'the (?:write|append) of V by T')
    .replaceAll(/\bT\b/g, '(T\\d+)')
    .replaceAll(/\bK\b/g, '(\\w+)')
    .replaceAll(/\bV\b/g, '(nil|\\d+|\\[[\\d,…]*\\])')
  return new RegExp(`^${source}$`).exec(text)?.slice(1)
}

function itemsIn(value: string): readonly string[] {
  return value.match(/\d+/g) ?? []
}

class Facts {
  readonly #history: TxnHistory

  constructor(history: TxnHistory) {
    this.#history = history
  }

  #named(name: string): Transaction {
    return this.#history.transactions.find(({ id }) => `T${id}` === name) ?? assert.fail(`there is no ${name}`)
  }

  /** The values that a transaction wrote or appended, before the given part. */
  changes(name: string, key: string, end?: number): readonly string[] {
    const parts = this.#named(name).input.parts.slice(0, end)
    return changesOf({ input: { parts } }).flatMap((each) => (each.key === key ? `${each.value ?? 'nil'}` : []))
  }

  /** One entry for each change of the key to this value. */
  #writers(key: string, value: string): readonly string[] {
    const names = this.#history.transactions.map(({ id }) => `T${id}`)
    return names.flatMap((name) => this.changes(name, key).flatMap((each) => (each === value ? name : [])))
  }

  /** The reads of a key, and what the reader had changed before each. An absent key is `nil`. */
  #reads(name: string, key: string) {
    const { input, output } = this.#named(name)
    return input.parts.flatMap((part, place) => {
      const seen = output?.[place]
      if (part.f !== 'r' || part.key !== key || seen === undefined) return []
      const items = listOf(seen).map(String)
      return {
        items,
        has: (value: string) => items.includes(value) || (value === 'nil' && items.length === 0),
        own: this.changes(name, key, place),
      }
    })
  }

  /** The reads that returned the quoted value. */
  #quoted(name: string, value: string, key: string) {
    const pattern = new RegExp(`^${value.replace(/^nil$|[[\]]/g, '').replaceAll('…', '.+')}$`)
    const found = this.#reads(name, key).filter(({ items }) => pattern.test(`${items}`))
    assert(found.length > 0, `${name} did not read ${value}`)
    return found
  }

  /** Returns `undefined` if the sentence does not quote a read. */
  nameOfRead(sentence: string): string | undefined {
    const [reader = '', value = '', key = '', rest] = match('T read V in K(.*)', sentence) ?? []
    if (rest === undefined) return undefined
    const { initial, failed, transactions } = this.#history
    const reads = this.#quoted(reader, value, key)
    const someRead = (isTrue: (read: (typeof reads)[number]) => boolean, name: string) =>
      reads.some(isTrue) ? name : 'false'
    const failedWriters = (item: string) =>
      failed().filter((each) => changesOf(each).some((part) => part.key === key && `${part.value ?? 'nil'}` === item))
    const sources = (item: string) => this.#writers(key, item).length + Number(`${initial ?? 'nil'}` === item)
    const isUnexplained = (item: string) => (read: (typeof reads)[number]) =>
      (item === 'nil' ? Number(read.has(item)) : read.items.filter((each) => each === item).length) > sources(item)
    const forms: Record<string, (...found: string[]) => string> = {
      ', but T, which wrote V, failed': (writer = '', item = '') =>
        someRead(
          (read) => isUnexplained(item)(read) && failedWriters(item).some(({ id }) => `T${id}` === writer),
          'aborted read',
        ),
      ', but no transaction wrote V to it( \\(if .*\\))?': (item = '', advice) =>
        someRead(
          ({ has }) => has(item) && sources(item) + failedWriters(item).length === 0 && !advice === (initial !== null),
          'garbage read',
        ),
      ', but no committed transaction appended to it': () =>
        someRead(
          ({ items }) =>
            items.length > 1 &&
            !transactions.flatMap(changesOf).some((each) => each.key === key && each.f === 'append'),
          'garbage read',
        ),
      ', with V more often than it was appended': (item = '') =>
        someRead(
          (read) =>
            read.items.filter((each) => each === item).length > Math.max(1, sources(item) + failedWriters(item).length),
          'duplicate item',
        ),
      ', although every key began with V and no committed transaction removed it': (item) =>
        someRead(
          ({ items }) => item === `${initial}` && items[0] !== item && sources('nil') === 0,
          'lost initial value',
        ),
      ' right after it had written V': (item = '') =>
        someRead(({ own, has }) => own.at(-1) === item && !has(item), 'internal inconsistency'),
      ', which does not end with its own appends V': (list = '') =>
        someRead(
          ({ own, items }) => `${own}` === `${itemsIn(list)}` && `${items.slice(-own.length)}` !== `${own}`,
          'internal inconsistency',
        ),
      ' before it wrote V itself': (item = '') =>
        someRead(
          ({ own, has }) => has(item) && !own.includes(item) && `${[...new Set(this.#writers(key, item))]}` === reader,
          'internal inconsistency',
        ),
      ', although T (?:wrote|appended) V and then V': (writer = '', first = '', second = '') => {
        const values = this.changes(writer, key)
        assert(values.includes(first) && values.indexOf(first) < values.lastIndexOf(second))
        const [{ has, items } = assert.fail()] = reads
        if (!has(first)) return someRead(() => has(second), 'lost append')
        return has(second)
          ? someRead(() => items.indexOf(second) < items.indexOf(first), 'reordered appends')
          : 'intermediate read'
      },
      ', and T read V in K, but neither list begins with the other one': (other = '', list = '', same) => {
        const [{ items: b } = assert.fail()] = this.#quoted(other, list, key)
        return someRead(
          ({ items }) => same === key && items.some((item, place) => item !== (b[place] ?? item)),
          'incompatible order',
        )
      },
      ' and then V, without writing it in between': (next = '') => {
        const outside = this.#reads(reader, key).flatMap(({ own, items }) =>
          own.length > 0 ? [] : (items[0] ?? 'nil'),
        )
        return someRead(
          () => value !== next && outside.indexOf(value) < outside.lastIndexOf(next),
          'non-repeatable read',
        )
      },
    }
    for (const [pattern, nameOf] of Object.entries(forms)) {
      const found = match(pattern, rest)
      if (found !== undefined) return nameOf(...found)
    }
    return assert.fail(`not understood: ${rest}`)
  }

  nameOfCycle(clauses: string, assumed: readonly Edge[]): string {
    const edges = clauses.split(/, (?!since|while)(?:and |although )?/).map((each) => this.#edgeOf(each, assumed))
    const cycle = edges.flatMap((edge, place) =>
      edge.to === (edges[place + 1] ?? edges[0])?.from ? edge : [edge, ...assumed],
    )
    assert(
      cycle.every(({ from }, place) => cycle.at(place - 1)?.to === from),
      'the clauses form no cycle',
    )
    const count = (...kinds: Edge['kind'][]) => cycle.filter(({ kind }) => kinds.includes(kind)).length
    const isTimed = clauses.includes('had ended')
    if (count('rw', 'update') === 1 && count('time') > 0) return 'stale read'
    const by = isTimed ? ` by ${/ began(?! in process )/.test(clauses) ? 'real time' : 'session order'}` : ''
    if (count('rw', 'update') === 0) {
      if (count('lost') > 0) return 'lost append'
      if (count('wr') > 0) return isTimed ? 'read from the future' : 'circular information flow'
      return isTimed ? 'reordered appends' : 'write cycle'
    }
    const before = (...kinds: Edge['kind'][]) =>
      cycle.flatMap(({ kind }, place) => (kinds.includes(kind) ? (cycle.at(place - 1)?.kind ?? []) : []))
    if (count('rw', 'update') === 1 && cycle.every(({ key }) => key === cycle[0]?.key)) {
      if (before('rw', 'update').includes('wr')) return `non-repeatable read${by}`
      return count('update') === 1 ? `lost update${by}` : 'false'
    }
    if (count('rw') === 0 && count('update') > 1) return `lost update${by}`
    if (count('rw') < 2) return `read skew${by}`
    if (before('rw').includes('rw')) return `write skew${by}`
    return (before('rw').every((kind) => kind === 'wr') ? 'long fork' : 'G-nonadjacent') + by
  }

  #edgeOf(whole: string, assumed: readonly Edge[]): Edge {
    const [clause = whole, path] = match('(.*) \\(which (?:must|would then) be later, since (.*)\\)', whole) ?? []
    const [reader = '', changed, key = '', rest] = match('T (?:changed K and )?read K (.*)', clause) ?? []
    if (rest === undefined) {
      const [from = '', to = '', process] =
        match('T had ended before T began(?: in process (\\d+))?', clause) ?? assert.fail(clause)
      const [a, b] = [this.#named(from), this.#named(to)]
      if (process === undefined) assert(a.return < b.call)
      else assert(a.return <= b.call && a.call < b.return && `${a.process}` === process && a.process === b.process)
      return { kind: 'time', from, to }
    }
    // A read shows the writer only if no other transaction has a change to the same value.
    for (const [, item = '', writer = ''] of rest.matchAll(/of (\w+) by (T\d+)/g))
      assert(this.changes(writer, key).includes(item))
    const [a = '', first = '', tail = rest] = match('with C(.*)', rest) ?? []
    assert(
      a === '' ||
        (`${this.#history.initial ?? 'nil'}` !== a &&
          this.#writers(key, a).every((each) => each === first || each === reader)),
    )
    const reads = this.#reads(reader, key).filter(({ has }) => a === '' || has(a))
    const isUpdate = this.changes(reader, key).length > 0
    assert(reads.length > 0 && (isUpdate || (changed === undefined && !tail.includes(' too'))))
    const missed = (to: string): Edge => ({ kind: isUpdate ? 'update' : 'rw', from: reader, to, key })
    const isList = rest.includes('append')
    const forms: Record<string, (...found: string[]) => Edge | false> = {
      '': () => ({ kind: 'wr', from: first, to: reader, key }),
      'without C(?: and changed K too)?': (b = '', to = '') =>
        reads.some(
          ({ has, items, own }) =>
            !has(b) && (isList || (own.length === 0 && `${items}` === `${this.#history.initial ?? ''}`)),
        ) && missed(to),
      ' before C': (b = '', to = '') =>
        reads.some(({ items }) => items.indexOf(a) < items.indexOf(b)) && { kind: 'ww', from: first, to, key },
      ' and appended V to it': (b = '') =>
        this.changes(reader, key).includes(b) && { kind: 'ww', from: first, to: reader, key },
      ' but without the (acknowledged )?append of V by T': (acknowledged, b = '', to = '') =>
        reads.some(({ has }) => !has(b)) &&
        !acknowledged === (this.#named(to).return === Number.POSITIVE_INFINITY) &&
        this.#history.transactions.every(
          ({ id }) => `T${id}` === to || !this.#reads(`T${id}`, key).some(({ has }) => has(b)) || !acknowledged,
        ) && { kind: 'lost', from: first, to, key },
      ' but without the write of V by T': (_, to = '') => {
        const steps = [...(path?.split(/ and (?=T)/) ?? []).map((each) => this.#edgeOf(each, [])), ...assumed]
        const reached = new Set([first])
        for (const each of reached)
          for (const step of steps) if (step.from === each && step.kind !== 'rw') reached.add(step.to)
        return reached.has(to) && missed(to)
      },
      '(?: and changed K too)?, while T read the same and wrote V': (_, to = '', b = '') =>
        this.#reads(to, key).some(({ has, own }) => has(a) && own.length === 0) &&
        this.changes(to, key).includes(b) &&
        missed(to),
    }
    for (const [pattern, edgeOf] of Object.entries(forms)) {
      const found = match(pattern, tail)
      if (found !== undefined) return edgeOf(...found) || assert.fail(`false: ${clause}`)
    }
    return assert.fail(`not understood: ${clause}`)
  }
}
