/** Tests which operation an anomaly blames: by examples, and by properties against brute force. */
import { expect, test } from 'vitest'
import { caseCount } from '../../scripts/case-count.ts'
import type { Json } from '../base/data/json.ts'
import type { HistoryEvent } from '../base/history/history.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import { pairs } from '../base/history/pairs.ts'
import { isPending } from '../base/operation.ts'
import { bruteForce, type KvOperation, plain, randomHistory } from '../engines/register/register-histories.fixture.ts'
import { chances } from '../tests/chances.fixture.ts'
import { type ExamineOptions, examine } from './examine.ts'

/** `write 1`, `read 1` or `cas [1,2]`, with `@key`. It ends in `!` if it failed, `?` if it timed out, and `~` if it did not match. */
function eventsOf(steps: string): HistoryEvent[] {
  const events = steps.split('; ').flatMap((step, process): Omit<HistoryEvent, 'index' | 'timeUs'>[] => {
    const [, f = '', json, key = 'k', mark] = /^(\w+)(?: ([^@!?~]+))?(?:@(\w))?([!?~])?$/.exec(step) ?? []
    const value: Json | undefined = json && JSON.parse(json)
    const isRead = f === 'read'
    const call = { process, f, key, ...(!isRead && value !== undefined && { value }) }
    const output = isRead ? { value: value ?? null } : f === 'cas' ? { swapped: mark !== '~' } : {}
    const end =
      mark === '!' ? ({ type: 'fail', error: '503' } as const) : ({ type: mark === '?' ? 'info' : 'ok' } as const)
    return [
      { ...call, type: 'invoke' },
      { ...call, ...end, ...(end.type === 'ok' && { output }) },
    ]
  })
  return events.map((event, index) => ({ ...event, index, timeUs: 1000 * (index + 1) }))
}

const refusals = { setting: 'surelyFailed', wasSent: () => true }
const failedWrite = 'value of a failed write'

function anomaliesOf(steps: string, model = 'cas-register', options: ExamineOptions = { refusals }) {
  return examine({ events: eventsOf(steps), model }, options).anomalies
}

test('a refused delete that explains a read is the anomaly, and is shown', () => {
  const anomalies = anomaliesOf('write 1; delete!; read; read; cas [null,2]; read 2')
  expect(anomalies.map(({ text }) => text)).toEqual([
    "value of a failed write: c1's delete on k failed at 0.004 s (503). If it took effect anyway, that explains why c2 found k absent at 0.006 s. Either the store or surelyFailed is wrong.",
  ])
  expect(anomalies[0]).toMatchObject({
    mentioned: [{ id: 2 }, { id: 4 }],
    focus: { wrong: { id: 4 }, source: { id: 2 }, flaw: 'unexpected', value: null },
    failedIds: [2],
    confirmed: true,
  })
})

test('each occurrence can become the example, without the earlier deletes of its core', () => {
  const steps = 'delete; write 1; delete!; read; delete@b; write 1@b; delete@b!; read@b'
  const [anomaly] = anomaliesOf(steps, 'cas-register', { refusals, listsOccurrences: true })
  const examples = [anomaly, ...(anomaly?.occurrences ?? []).map((each) => each.diagnose())]
  expect(examples.map((each) => [each?.kind, each?.shown.map(({ id }) => id)])).toEqual([
    [failedWrite, [2, 4, 6]],
    [failedWrite, [10, 12, 14]],
  ])
})

test.each([
  ['a write of an earlier value', 'cas-register', 'write 1; write 2; write 1!; read 1', failedWrite, 4],
  ['a write of a new value', 'cas-register', 'write 1; write 2!; read 2', failedWrite, 2],
  ['a compare-and-set', 'cas-register', 'write 1; write 2; cas [2,1]!; read 1', failedWrite, 4],
  ['a compare-and-set that did not match', 'cas-register', 'write 1; cas [1,2]~; read 2', failedWrite, 2],
  ['an append of an earlier text', 'append-kv', 'append "a"; append "a"!; read "aa"', failedWrite, 2],
  ['a delete before an append', 'append-kv', 'append "a"; delete!; append "b"; read "b"', failedWrite, 2],
  ['a delete with conditional writes', 'conditional-kv', 'write 1; delete!; read', failedWrite, 2],
  ['an increment', 'counter', 'add 1; add 2!; add 4!; read 3', undefined, 2],
  ['a removal from a set', 'set', 'add 1; add 2; remove 1!; read [2]', undefined, 4],
])('%s that was refused and took effect is named', (_, model, steps, kind, id) => {
  const [anomaly, ...others] = anomaliesOf(steps, model)
  expect([anomaly?.kind, anomaly?.focus?.source?.id, others]).toEqual([kind, id, []])
  expect(anomaly?.shown.map((each) => each.id)).toContain(id)
  expect(anomaly?.text).toMatch(/[Ee]ither the store/)
})

test.each([
  ['the value returns', 'write 1; delete!; read; read; read 1', 'Each delete in between failed.'],
  ['it ended before the write', 'delete!; write 1; read', 'Nothing deleted it.'],
  ['it is on another key', 'write 1; delete@b!; read', 'Nothing deleted it.'],
  ['it would write another value', 'write 1; write 2!; read', 'Nothing deleted it.'],
])('a refused operation is no suspect if %s', (_, steps, end) => {
  const [anomaly] = anomaliesOf(steps)
  expect(anomaly?.text).toMatch(/^stale read: c\d got the acknowledgement/)
  expect(anomaly?.text).toContain(end)
})

test('a compare-and-set that did not match shows no value of a refused write, which is only its suspect', () => {
  const [anomaly] = anomaliesOf('write 1; write 2; write 3!; cas [2,4]~')
  expect(anomaly?.kind).not.toBe(failedWrite)
  expect(anomaly?.text).toMatch(/c2's write 3 on k failed .* If it did not: /)
})

test('a request that was never sent is no suspect', () => {
  const options = { refusals: { ...refusals, wasSent: () => false } }
  expect(anomaliesOf('write 1; delete!; read', 'cas-register', options)[0]?.kind).toBe('stale read')
})

test('an anomaly keeps its name if refusals do not explain the other keys, and still names its suspect first', () => {
  const [anomaly] = anomaliesOf('write 1; delete!; read; write 1@b; read 1@b; read@b; read 1@b')
  expect(anomaly?.text).toBe(
    "stale read: c1's delete on k failed at 0.004 s (503). If it took effect anyway, that explains why c2 found k absent at 0.006 s. Then either the store or surelyFailed is wrong. If it did not: c0 got the acknowledgement of a write of 1 to k at 0.002 s. Afterwards c2 found k absent at 0.006 s. Each delete in between failed.",
  )
})

test.each([
  ['cas-register', 'write 1?; read 1; write 2; read 1', 'stale read', "c0's write 1 on k"],
  ['counter', 'add 1; add 2?; read 5', undefined, "c1's add 2 on k"],
])(
  'in a %s, an operation that timed out is named first if a second effect explains the anomaly',
  (model, steps, kind, request) => {
    const [anomaly] = anomaliesOf(steps, model)
    expect(anomaly?.kind).toBe(kind)
    expect(anomaly?.description ?? anomaly?.text).toMatch(new RegExp(`^${request} was sent .* If it took effect twice`))
  },
)

/** Each operation has its own process. Its id is its place in `operations`. */
function examined(operations: readonly KvOperation[], initial: KvValue, failedId?: number) {
  const events = operations
    .flatMap(({ id, input, output, call, return: end }): Omit<HistoryEvent, 'index'>[] => {
      const invocation = { ...input, process: id, type: 'invoke', timeUs: 1000 * call } as const
      const completion = { ...invocation, timeUs: 1000 * end + 1 }
      if (id === failedId) return [invocation, { ...completion, type: 'fail' }]
      return output === undefined ? [invocation] : [invocation, { ...completion, type: 'ok', output: { ...output } }]
    })
    .sort((a, b) => a.timeUs - b.timeUs)
    .map((event, index) => ({ ...event, index }))
  return { ...examine({ events, model: 'cas-register', initial }), ...pairs(events) }
}

test('a read that overlapping writes allow at first is blamed, and not the compare-and-set that shows it', () => {
  const rows = [
    [{ f: 'write', value: 1 }, {}, 10, 30],
    [{ f: 'cas', value: [1, 2] }, { swapped: true }, 20, 40],
    [{ f: 'read' }, { value: 1 }, 50, 60],
    [{ f: 'cas', value: [2, 3] }, { swapped: true }, 70, 80],
  ] as const
  const operations = rows.map(([input, output, call, end], id) => ({
    id,
    process: id,
    input,
    output,
    call,
    return: end,
  }))
  expect(examined(operations, null).anomalies.map(({ text }) => text)).toEqual([
    "stale read: c2 read the register=1 at 0.060 s. The other operations fit an order in which c1's cas [1,2] took effect before that read began.",
  ])
})

const shapeOf = (seed: number) => ({
  ...plain,
  operations: 9,
  span: 24,
  pending: seed % 3 === 0 ? 15 : 0,
  deletes: 8,
  swaps: 25,
  blind: 40,
  repeated: seed % 2 === 0 ? 40 : 0,
  damaged: 0,
})

test('a legal history with one stale read gets one anomaly, which blames that read', { tags: ['slow'] }, () => {
  let count = 0
  for (let seed = 0; seed < caseCount(24_000); seed++) {
    const { model, operations: legal } = randomHistory(shapeOf(seed), seed)
    const below = chances(seed)
    const reads = legal.filter(({ input, output }) => input.f === 'read' && output !== undefined)
    const stale = reads[below(reads.length || 1)]
    const other = legal[below(legal.length)]?.input
    const value = other?.f === 'write' ? other.value : other?.f === 'cas' ? other.value[1] : model.init().value
    const operations = legal.map((each) => (each === stale ? { ...each, output: { value } } : each))
    const isStale = (id: number | undefined) =>
      bruteForce(
        model,
        operations.map((each) => (each.id === id ? { ...each, call: 0 } : each)),
      ) === 'valid'
    if (stale === undefined || bruteForce(model, operations) === 'valid' || !isStale(stale.id)) continue
    count++
    const { anomalies } = examined(operations, model.init().value)
    const about = `seed ${seed}: ${anomalies.map(({ text }) => text).join('\n')}`
    expect(
      anomalies.map(({ times }) => times.length),
      about,
    ).toEqual([1])
    // No checker can tell the read from another response whose staleness explains the same history.
    const blamed = operations.find(({ id }) => id === anomalies[0]?.focus?.wrong.process)
    expect(model.readOnly?.(blamed!.input, blamed!.output) && isStale(blamed?.id), about).toBe(true)
    expect(['stale read', 'non-monotonic read', 'diverging reads'], about).toContain(anomalies[0]?.kind)
  }
  expect(count).toBeGreaterThan(caseCount(1500))
})

test('a change that took effect and is recorded as failed is named, and brute force confirms each suspect', {
  tags: ['slow'],
}, () => {
  let count = 0
  for (let seed = 0; seed < caseCount(6000); seed++) {
    const { model, operations: all } = randomHistory(shapeOf(seed), seed)
    const changes = all.filter((each) => !isPending(each) && !model.readOnly?.(each.input, each.output))
    const refused = changes[chances(seed)(changes.length || 1)]
    if (refused === undefined) continue
    const { anomalies, verdict, operations, failed } = examined(all, model.init().value, refused.id)
    expect(verdict).toBe(bruteForce(model, operations))
    if (verdict === 'valid') continue
    count++
    const about = `seed ${seed}: ${anomalies.map(({ text }) => text).join('\n')}`
    if (anomalies[0]?.kind !== failedWrite) {
      // The only exception: no response has shown the value, and one compare-and-set did not match.
      const showing = operations.filter(({ output }) => output?.swapped !== false || output.found !== undefined)
      expect([anomalies.length, bruteForce(model, showing)], about).toEqual([1, 'valid'])
      continue
    }
    expect(
      anomalies.map(({ kind }) => kind),
      about,
    ).toEqual([failedWrite])
    const suspect = [...operations, ...failed].find(({ id }) => id === anomalies[0]?.focus?.source?.id)!
    const withEffect = [...operations.filter((each) => each !== suspect), { ...suspect, output: undefined }]
    expect(bruteForce(model, withEffect), about).toBe('valid')
  }
  expect(count).toBeGreaterThan(caseCount(1000))
})
