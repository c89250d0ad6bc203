import type { HistoryEvent, Json } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { addSecret } from '../../../cluster/base/secrets.ts'
import { conditionsOf } from '../../../cluster/definitions/clients/conditions.ts'
import type { Received } from '../../../cluster/interfaces/operation.ts'
import type { Written } from '../../../cluster/interfaces/system-kind.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { Responses } from '../../../workloads/clients/responses.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { judge } from './judge.ts'

type Respond = (at: number, isAbsent: boolean) => unknown

interface Store {
  readonly done: Respond
  /** The response to each seventh change, which has no effect. */
  readonly dropped: Respond
  readonly workload?: keyof typeof cycles
  /** The only operation that is dropped. */
  readonly only?: string
  /** From this change on, all are dropped. */
  readonly from?: number
  /** Every other dropped change takes effect all the same. */
  readonly isUnsure?: boolean
  /** One change is lost despite the response `done`. */
  readonly lostAt?: number
  /** n1 responds to the dropped changes, and n2 to the others. */
  readonly isByNode?: boolean
  /** So many deletes come before the first write. */
  readonly firstDeletes?: number
}

const cycles = { register: ['write', 'write', 'cas', 'write', 'delete'], append: ['append'], counter: ['add'] }
const plan = planOf({ seed: '1', faults: [] })
const letters = (at: number): string => String(at * 7919).replace(/\d/g, (digit) => 'qwertyuiop'[Number(digit)]!)
const http = (status: number, body: unknown = '') => ({ status, body })

/** Each change is followed by a read. */
function run(store: Store, operations: Record<string, { ok: never }> = {}, format: Written['format'] = 'YAML') {
  const { workload = 'register' } = store
  const [history, responses] = [[] as HistoryEvent[], new Responses()]
  let [state, process]: [Json, number] = [null, 0]
  const record = (call: { f: string; node: string; value?: Json }, output: Json, last: Received): void => {
    const isOk = conditionsOf('ok', operations[call.f]?.ok).every((each) => each.holds(last, {}))
    const event = () => ({ ...call, key: 'k', process, index: history.length, timeUs: 1000 * history.length })
    history.push({ ...event(), type: 'invoke' })
    history.push(isOk ? { ...event(), type: 'ok', output } : { ...event(), type: 'info', error: 'not ok' })
    responses.add(history.at(-2)!, history.at(-1)!, { last, texts: [JSON.stringify(last)] })
    if (!isOk) process++
  }
  for (let at = 0; at < 75; at++) {
    const f = at < (store.firstDeletes ?? 0) ? 'delete' : cycles[workload][at % cycles[workload].length]!
    const isDropped = (store.from ? at >= store.from : at % 7 === 6) && f === (store.only ?? f)
    const value: Json | undefined = { write: at, cas: [state, at], append: `0.${at} `, add: 1 }[f]
    const body = (isDropped ? store.dropped : store.done)(at, state === null)
    const call = { f, node: isDropped && store.isByNode ? 'n1' : 'n2', ...(value !== undefined && { value }) }
    record(call, f === 'cas' ? { swapped: true } : {}, 'body' in Object(body) ? (body as Received) : { body })
    const next: Record<string, Json> = { write: at, cas: at, append: `${state ?? ''}${value}`, add: Number(state) + 1 }
    if (isDropped ? store.isUnsure && at % 2 === 0 : at !== store.lostAt) state = next[f] ?? null
    record({ f: 'read', node: 'n2' }, { value: state }, { body: { found: [state] } })
  }
  const none = { events: [], evidence: [], nodes: [], unread: [], crashes: [], harness: [], recovery: undefined }
  const fields = { operations: Object.fromEntries(cycles[workload].map((f) => [f, {}])) }
  const own = { ...plan, system: { ...plan.system, name: 'store.yaml' } }
  const result = { ...none, history, responses, isInterrupted: false }
  return judge(own, workloadNamed(workload), result, { kind: { written: { format, fields } } })
}

const refusing: Store = { done: () => 'OK', dropped: () => 'ERR proposal dropped' }

test.each<[string, Partial<Store>, string]>([
  ['a line', {}, '{ $body: OK }'],
  ['misleading words', { done: () => 'ERR', dropped: () => 'OK' }, '{ $body: ERR }'],
  ['a command that exits with 0', { done: (at) => http(0, at), dropped: () => http(0, 'MOVED 12') }, '$body'],
  ['a flag', { done: (index) => ({ ok: true, index }), dropped: () => ({ ok: false }) }, '{ ok: true }'],
  ['a further field', { done: () => ({}), dropped: (at) => ({ error: letters(at) }) }, '{ error: null }'],
  ['a text in place of an object', { done: () => ({}) }, '$body'],
  ['a text in place of nothing', { done: () => '' }, "{ $body: '' }"],
  ['a word', { done: () => ({ is: 'done', term: 1 }), dropped: () => ({ is: 'not', term: 1 }) }, '{ is: done }'],
  ['a code', { done: () => ({ code: 0 }), dropped: () => ({ code: 5 }) }, '{ code: 0 }'],
  ['a code other than 0', { done: () => ({ code: 200 }), dropped: () => ({ code: 500 }) }, '{ code: 200 }'],
  ['the status 202', { done: (_, isAbsent) => http(isAbsent ? 201 : 200), dropped: () => http(202) }, '[200, 201]'],
  ['varying ids', { done: (at) => `OK ${letters(at)}`, dropped: (at) => `ERR ${letters(at)} ${at}` }, '/^OK'],
  ['several errors', { dropped: (at) => ['BUSY', { error: 1 }, `E${at}`][at % 3] }, '{ $body: OK }'],
  ['a follower', { isByNode: true }, '{ $body: OK }'],
  ['an error that may take effect', { isUnsure: true }, '{ $body: OK }'],
  ['all changes of an absent key', { from: 30 }, '{ $body: OK }'],
  ['deletes', { only: 'delete' }, '{ $body: OK }'],
  ['compare-and-sets', { only: 'cas' }, '{ $body: OK }'],
  ['appends', { workload: 'append' }, '{ $body: OK }'],
  ['increments', { workload: 'counter' }, '{ $body: OK }'],
])('a misread refusal is no anomaly, and the advice makes the store pass: %s', (_, given, line) => {
  const store = { ...refusing, ...given }
  const outcome = run(store)
  const cause = summaryText(outcome)
  expect(outcome).toMatchObject({ outcome: 'harness', verdict: 'unknown', failures: [] })
  expect(cause).toContain(line)
  const lines = [...cause.matchAll(/operations\.(\w+) this line:\n(.*)/g)].map(([, f, text]) => [f, parse(text!)])
  const advised = run(store, Object.fromEntries(lines))
  expect(advised.outcome).toBe('valid')
  expect(advised.counts.info).toBeLessThanOrEqual(75 - (store.from ?? 65))
})

const always = (respond: Respond): Store => ({ done: respond, dropped: respond })
const naming = (respond: (name: unknown) => unknown, done: unknown, dropped: unknown): Store => ({
  done: () => respond(done),
  dropped: () => respond(dropped),
})

test.each<[string, Store]>([
  ['nothing else', always(() => 'OK')],
  ['the value', always((at) => at)],
  ['an index and a term', always((index) => ({ index, term: Math.floor(index / 2) }))],
  ['a random id', always(letters)],
  ['a random id in a field', always((at) => ({ id: letters(at + 1) }))],
  ['whether the key existed', { ...always((_, isAbsent) => (isAbsent ? 'NEW' : 'OLD')), only: 'none', lostAt: 10 }],
  [
    'whether a delete without effect found its key',
    { ...always((_, isAbsent) => ({ found: !isAbsent })), only: 'delete', from: 1, firstDeletes: 3 },
  ],
  ['the value only if it was stored', { done: (value) => ({ ok: true, value }), dropped: () => ({ ok: true }) }],
  ['a second word for a success', { ...always((at) => (at % 2 ? 'OK' : 'DONE')), only: 'none', lostAt: 58 }],
  ['the leader', naming((name) => `OK ${name}`, 'n2', 'n1')],
  ['the host of the leader', naming((leader) => ({ ok: true, leader }), 'beta', 'alpha')],
  ['an old term', naming((term) => ({ is: 'done', term }), 3, 2)],
  ['the host', { ...naming((node) => ({ node }), 'beta', 'alpha'), isByNode: true }],
  ['the number of the node', { ...naming((node) => ({ node }), 0, 1), isByNode: true }],
  ['a flag that effective writes have too', { ...naming((via) => ({ ok: true, via }), false, true), isUnsure: true }],
])('lost writes stay illegal if the responses name %s', (_, store) => {
  const { misreadResponses, outcome } = run(store)
  expect([outcome, misreadResponses]).toEqual(['illegal', undefined])
})

test('beside refusals, only the real loss is reported, with the advice as a note', () => {
  const { notes, outcome, failures } = run({ ...refusing, lostAt: 58 })
  expect([outcome, failures.map(({ count }) => count)]).toEqual(['illegal', [1]])
  expect(summaryText(failures[0]!)).toContain('58')
  expect(notes.join()).toContain('ok: { $body: OK }')
})

test('a definition in TypeScript gets advice for its function', () => {
  expect(summaryText(run(refusing, {}, 'TypeScript'))).toContain('operations.write must throw an error unless')
})

test.each(['correct-horse', 'horse:staple'])('the advice has no part of the secret %s', (secret) => {
  addSecret(secret, '{env.TOKEN}')
  const { cause } = outcomeJson(run({ ...refusing, done: () => `OK ${secret}` }))
  expect(cause).toContain('/^OK')
  expect(cause).not.toContain('horse')
})
