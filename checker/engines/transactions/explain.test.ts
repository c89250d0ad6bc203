/** Checks the explanations of transactions against their histories. */
import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { type IsolationLevel, isolationLevels } from '../../base/object-model.ts'
import { checkHistory } from '../../cli/check-history.ts'
import { isIllegalByBruteForce } from '../../explain/trial.ts'
import { readHistory } from '../../formats/index.ts'
import { chances } from '../../tests/chances.fixture.ts'
import { explainIsolation } from './explain.ts'
import { implies } from './spec/levels.ts'
import type { TxnHistory } from './spec/transaction.ts'
import { isAllowed } from './testing/brute-force.fixture.ts'
import { checkSentences } from './testing/facts.fixture.ts'
import { historyOf, modelOf, randomHistory, shapes, storeHistory } from './testing/histories.fixture.ts'

const rounds = Number(process.env.FAULTLINE_HISTORIES ?? caseCount(640))

const dirty = ['read-uncommitted', 'read-committed'] as const
const timed = ['strong-session-snapshot-isolation', 'strong-session-serializable', 'strict-serializable'] as const

/** The levels that can be the weakest broken one if an anomaly has this name. */
const levelsOf: Readonly<Record<string, readonly IsolationLevel[]>> = {
  'garbage read': dirty,
  'lost initial value': dirty,
  'duplicate item': dirty,
  'incompatible order': dirty,
  'write cycle': dirty,
  'lost append': [...dirty, ...timed],
  'reordered appends': [...dirty, ...timed],
  'aborted read': ['read-committed'],
  'intermediate read': ['read-committed'],
  'internal inconsistency': ['read-committed'],
  'circular information flow': ['read-committed'],
  'lost update': ['snapshot-isolation'],
  'non-repeatable read': ['snapshot-isolation'],
  'read skew': ['snapshot-isolation'],
  'long fork': ['snapshot-isolation'],
  'G-nonadjacent': ['snapshot-isolation'],
  'write skew': ['serializable'],
  'stale read': timed,
  'read from the future': timed,
  'no order': isolationLevels,
}

/** Checks the facts, the name and the proof of an explanation. */
function explained(history: TxnHistory, promised: IsolationLevel = 'strict-serializable') {
  const { transactions, initial, failed } = history
  const found = explainIsolation(transactions, { initial, promised, failed: failed() })
  if (found?.broken === undefined) return found
  const { kind = '', broken, operations, arrows = [] } = found
  const [text = '', otherKind, other] = found.text.split(/ Another anomaly \(([^)]*)\) breaks [^.]*\. /)
  if (other !== undefined) checkSentences(history, `${otherKind}: ${other}`, otherKind ?? '')
  checkSentences(history, text.replace(/ (The strongest|This history|[^.]* was expected, but) [^.]*\.$/, ''), kind)
  expect(kind.includes(' by ') ? timed : levelsOf[kind], text).toContain(broken)
  for (const [name] of text.matchAll(/T\d+(?!\d|, which)/g))
    expect(operations.map(({ id }) => `T${id}`)).toContain(name)
  for (const [place, { from, to, text: reason }] of arrows.entries()) {
    expect(text).toContain(reason)
    for (const each of [from, to]) expect(reason).toContain(`T${operations[each]?.id}`)
    expect(arrows.at(place - 1)?.to).toBe(from)
  }
  const cause = modelOf(promised, history).explain?.([], String, { operations: transactions, failed })
  const proof = typeof cause === 'object' ? cause.proof : undefined
  if (operations.length > 12) return found
  expect(proof && isIllegalByBruteForce(proof.model, proof.operations), `unconfirmed: ${text}`).toBe(true)
  return found
}

test.each(Object.entries(shapes))(
  '%s: each statement is true',
  { tags: ['slow'], timeout: 3_600_000 },
  (_name, shape) => {
    const below = chances(11)
    const kinds = new Set<string | undefined>()
    for (let round = 0; round < rounds; round++) {
      const history = randomHistory(below, shape)
      const promised = isolationLevels[below(isolationLevels.length)]!
      const found = explained(history, promised)
      kinds.add(found?.kind)
      if (isAllowed('read-uncommitted', history) === undefined) continue
      const { kept, broken, text } = found!
      expect(kept, text).toEqual(isolationLevels.filter((level) => isAllowed(level, history)))
      const [, verb, names = ''] = /(keeps only|keeps is|keeps are|not even keep) ([^.]*)/.exec(text)!
      const named = verb === 'not even keep' ? [] : names.split(' and ').map((name) => name.replaceAll(' ', '-'))
      const implied = isolationLevels.filter((level) => named.some((each) => implies(each as IsolationLevel, level)))
      expect(implied, text).toEqual(kept)
      expect(text.includes(' was expected, but '), text).toBe(!kept.includes(promised))
      if (broken === undefined) continue
      const weaker = isolationLevels.filter((level) => implies(broken, level) && !implies(level, broken))
      expect(kept, text).toEqual(expect.arrayContaining(weaker))
      expect(kept.includes(promised) || implies(promised, broken), text).toBe(true)
    }
    expect(kinds.size).toBeGreaterThan(6)
  },
)

const failed = [{ id: 9, input: { parts: [{ f: 'append', key: 'x', value: 7 }] } }] as const
const longList = Array.from({ length: 12 }, (_, item) => item + 11)

test.each([
  ['x:8', 'T0 read [8] in x, but no transaction wrote 8 to it (if the store was not empty at the start'],
  ['x:7', 'aborted read: T0 read [7] in x, but T9, which wrote 7, failed.'],
  ['x+1; x:1,1', 'duplicate item: T1 read [1,1] in x, with 1 more often than it was appended.'],
  ['x+1 x+2; x:1', 'intermediate read: T1 read [1] in x, although T0 appended 1 and then 2.'],
  ['x+1 x+2; x:2,1', 'reordered appends: T1 read [2,1] in x, although T0 appended 1 and then 2.'],
  ['x+1 x+2; x:2', 'lost append: T1 read [2] in x, although T0 appended 1 and then 2.'],
  ['x+1 x:', 'internal inconsistency: T0 read [] in x, which does not end with its own appends [1].'],
  ['x=1 x:2; x=2', 'internal inconsistency: T0 read 2 in x right after it had written 1.'],
  ['x:1 x=1', 'internal inconsistency: T0 read 1 in x before it wrote 1 itself.'],
  ['x+1; x+2; x:1; x:2,1', 'T2 read [1] in x, and T3 read [2,1] in x, but neither list begins with the other one'],
  [
    `${longList.map((item) => `x+${item}`).join(' ')}; x:${longList.toSpliced(6, 0, 8)}`,
    'read [11,…,16,8,17,…,22] in x',
  ],
  [
    'x+1 y+3; x+2 y+4; x:1,2 y:4,3',
    'write cycle: T2 read x with the append of 1 by T0 before the append of 2 by T1. T2 read y with the append of 4 by T1 before the append of 3 by T0.',
  ],
  [
    'x+1 y:2; y+2 x:1',
    'circular information flow: T1 read x with the append of 1 by T0. T0 read y with the append of 2 by T1.',
  ],
  ['x: x+1; x: x+2', 'lost update: T0 read x without the append of 2 by T1. T1 read x without the append of 1 by T0.'],
  ['x=1; x:1 x=2; x:1 x=3', 'T1 read x with the write of 1 by T0, while T2 read the same and wrote 3. T2 read x'],
  ['x=1; x=2; x:1 x:2', 'non-repeatable read: T2 read 1 in x and then 2, without writing it in between.'],
  ['x+1 y+2; x:1 y:', 'read skew: T1 read y without the append of 2 by T0. T1 read x with the append of 1 by T0.'],
  [
    'x=1 y=2; x=3 y=4; x:1 y:4',
    'T0 cannot have written x before T1, because T2 read x with the write of 1 by T0 but without the write of 3 by T1, and T2 read y with the write of 4 by T1. T1 cannot have written x before T0, because',
  ],
  ['x=1; y=2; x:1 y:; x: y:2', 'long fork: '],
  ['x: z+1; x+2 w+3; y: w+4; y+5 z+6; z:6,1 w:3,4', 'G-nonadjacent: '],
  ['x: y+2; y: x+1', 'write skew: T0 read x without the append of 1 by T1. T1 read y without the append of 2 by T0.'],
  ['x+1 | x:', 'stale read: T1 read x without the append of 1 by T0. Yet T0 had ended before T1 began.'],
  ['@3 x+1 | @3 x:', 'Yet T0 had ended before T1 began in process 3.'],
  [
    'x=1 | x=2 | x:1',
    'stale read: T2 read x with the write of 1 by T0 but without the write of 2 by T1 (which must be later, since T0 had ended before T1 began). Yet T1 had ended before T2 began.',
  ],
  ['x:1 | x=1', 'read from the future: T0 read x with the write of 1 by T1. Yet T0 had ended before T1 began.'],
  [
    'x+1 | x+2 | x:2',
    'lost append: T2 read x with the append of 2 by T1 but without the acknowledged append of 1 by T0. Yet T0 had ended before T1 began.',
  ],
  ['x+1 | x+2 | x:2,1', 'before the append of 1 by T0. Yet T0 had ended before T1 began.'],
  ['y+1; @2 x+2; x: y+3 | @2 y+1 y:1', 'T2 cannot have appended to y before T3, because T3 read y without'],
  [
    'x: x=1 | y: x=2; x:1 y=3',
    '(which must be later, since T0 read x without the write of 2 by T1 and changed x too).',
  ],
  // No read of these missed a transaction that had ended before the reader began.
  ['x=0 y=0 | x=1; y=1; x:1 y:0; x:0 y:1', '(long fork by real time)'],
  ['x=1 | x=2 y=3; x:1 y:3', 'read skew by real time: '],
  ['@0 x=1 | @0 x=2 y=3; x:1 y:3', 'read skew by session order: '],
  ['x=1; @1 x:1 | @1 x:', 'by T0. T1 read x with the write of 1 by T0. Yet T1 had ended before T2 began'],
  ['x=1; x=1 | x=2 | x:1', 'No order of T0, T1, T2 and T3 explains their reads under strict serializable.'],
])('%s is explained as: %s', (history, text) => {
  expect(explained({ transactions: historyOf(history), initial: null, failed: () => failed })?.text).toContain(text)
})

test.each([
  ['x+1 x+2; x:1', undefined, 'Serializable was expected, but this history keeps only read uncommitted.'],
  ['x:8', undefined, 'Serializable was expected, but this history does not even keep read uncommitted.'],
  [
    '@0 z+3 | @0 z:; x: y+2; y: x+1',
    'snapshot-isolation',
    'by T2. Serializable was expected, but this history keeps only snapshot isolation.',
  ],
  ['x+1 | x:', 'serializable', 'The strongest isolation level that this history keeps is strong session serializable.'],
  ['x: y+2; @0 x+1 | @0 y:', 'serializable', 'keeps are serializable and strong session snapshot isolation.'],
  ['x+1 | x:1', 'strict-serializable', 'The strongest isolation level that this history keeps is strict serializable.'],
])('of the classic levels, %s keeps %s: %s', (history, strongest, text) => {
  const found = explainIsolation(historyOf(history), { promised: 'serializable' })
  expect(found).toMatchObject({ strongest, text: expect.stringContaining(text) })
})

test.each([
  ['T1 read y without the append of 2 by T0. T1 read x with the append of 1 by T0', 'write skew'],
  ['T1 read x without the append of 1 by T0. T1 read y with the append of 2 by T0', 'read skew'],
  ['T1 read y without the append of 2 by T0. Yet T0 had ended before T1 began', 'stale read'],
  ['T1 read y without the append of 2 by T0', 'read skew'],
  ['T1 read [] in x, although T0 appended 1 and then 2', 'intermediate read'],
  ['T1 read [1] in x, but no transaction wrote 1 to it', 'garbage read'],
])('the check of sentences refuses "%s: %s"', (text, kind) => {
  const history = { transactions: historyOf('x+1 y+2; x:1 y:'), initial: null, failed: () => [] }
  expect(() => checkSentences(history, `${text}: ${kind}.`, kind)).toThrow()
})

test('a short write skew does not hide a longer anomaly that breaks snapshot isolation', () => {
  const found = explainIsolation(historyOf('a: b+1; b: a+2; x+1; y+2; x:1 y:; x: y:2'), { promised: 'serializable' })
  expect(found).toMatchObject({ strongest: 'read-committed', broken: 'snapshot-isolation', kind: 'long fork' })
})

test('the shortest cycle of the whole history is shown', () => {
  const found = explainIsolation(historyOf('x+1; y+2; x:1 y:; x: y:2 | z: z+3; z: z+4'))
  expect(found).toMatchObject({ kind: 'lost update', operations: [{ id: 4 }, { id: 5 }] })
})

test('one old read in a long history of registers is explained truthfully', { tags: ['slow'] }, () => {
  const below = chances(5)
  const history = storeHistory(below, { count: 300, hasSnapshots: false })
  let broken = 0
  for (let round = 0; round < caseCount(40); round++) {
    const reader = history.slice(below(200) + 50).find(({ input }) => input.parts[0]?.f === 'r')!
    const { key } = reader.input.parts[0]!
    const writes = history.flatMap(({ input }) => input.parts.filter((part) => part.f !== 'r' && part.key === key))
    const old = writes[below(writes.length)]
    const changed = { ...reader, output: reader.output!.with(0, old?.f === 'w' ? old.value : null) }
    const found = explained({
      transactions: history.with(history.indexOf(reader), changed),
      initial: null,
      failed: () => [],
    })
    if (found?.broken === undefined) continue
    broken++
    expect(found.text, 'some anomaly has a name').toMatch(/^[a-zG -]+: | Another anomaly \(/)
  }
  expect(broken).toBeGreaterThan(caseCount(40) / 2)
})

test('a promised level is kept by a history that breaks only stronger ones, and the notes name the strongest', () => {
  const history = readHistory(
    [
      '{:index 0, :process 0, :type :invoke, :f :txn, :value [[:r x nil] [:append y 1]]}',
      '{:index 1, :process 1, :type :invoke, :f :txn, :value [[:r y nil] [:append x 1]]}',
      '{:index 2, :process 0, :type :ok, :f :txn, :value [[:r x nil] [:append y 1]]}',
      '{:index 3, :process 1, :type :ok, :f :txn, :value [[:r y nil] [:append x 1]]}',
    ].join('\n'),
  )
  const { verdict, notes } = checkHistory(history, { isolation: 'snapshot-isolation' })
  expect(verdict).toBe('valid')
  expect(notes.join()).toContain('level that this history keeps is strong session snapshot isolation.')
  const broken = checkHistory(history, { isolation: 'serializable' })
  expect(broken.cause?.text).toContain('Serializable was expected, but this history keeps only strong session snapshot')
  const strict = checkHistory(history)
  expect(strict.cause).toMatchObject({ kind: 'write skew', confirmed: true })
  expect(strict.page('').match(/class="edge/g)?.length, 'arrows on the page').toBe(2)
})
