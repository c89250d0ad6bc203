/** The repetitions of `promises.exactlyOnce`, from the clients to the verdict. */
import { expect, test } from 'vitest'
import { seededRandom } from '../../../cluster/base/random.ts'
import type { Json, Output, Request } from '../../../cluster/interfaces/operation.ts'
import { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import { examplePlan } from '../../../results/store/examples.fixture.ts'
import { matchedOperations } from '../../../results/store/operations.ts'
import { append, counter, register } from '../../../workloads/built-in/kv.ts'
import { History } from '../../../workloads/clients/history.ts'
import { guaranteeOf } from '../../../workloads/definition/guarantee.ts'
import { workloadOptions } from '../../../workloads/definition/options.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { type Answer, type Call, ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { decide } from '../judge/decide.ts'
import { Clients } from './clients.ts'

const refusal: Answer = { type: 'fail', error: 'refused', contact: 'responded' }

/**
 * A store with sessions, which never responds to each seventh write. It executes half of these, and loses the others.
 * With `hastyAttempt`, it acknowledges that attempt of a lost write without executing it, and refuses the earlier ones.
 */
function store(hastyAttempt?: number): (call: Call) => Answer {
  const data = new Map<string, Json>()
  const results = new Map<string, Output>()
  const attempts = new Map<string, number>()
  return ({ ids, request }) => {
    if (request.f === 'read') return { type: 'ok', output: { value: data.get(request.key) ?? null } }
    const id = `${ids.clientId} ${ids.serial}`
    const attempt = (attempts.get(id) ?? 0) + 1
    attempts.set(id, attempt)
    const isSilent = attempt === 1 && attempts.size % 7 === 0
    if (isSilent && attempts.size % 14 === 0) return 'silent'
    if (hastyAttempt !== undefined && attempt > 1 && attempt <= hastyAttempt && !results.has(id))
      return attempt === hastyAttempt ? { type: 'ok', output: {} } : refusal
    const output = results.getOrInsertComputed(id, () => execute(data, request))
    return isSilent ? 'silent' : { type: 'ok', output }
  }
}

function execute(data: Map<string, Json>, { f, key, value = null }: Request): Output {
  const old = data.get(key) ?? null
  const [from, to = null] = Array.isArray(value) ? value : []
  if (f === 'write' || f === 'delete') data.set(key, value)
  if (f === 'append') data.set(key, `${old ?? ''}${value}`)
  if (f === 'add') data.set(key, Number(old) + Number(value))
  if (f === 'cas' && old === from) data.set(key, to)
  return f === 'cas' ? { swapped: old === from } : {}
}

function runWorkload(workload: Workload, answer: (call: Call) => Answer, given: Record<string, number> = {}) {
  const clock = new Scheduler()
  const system = new ScriptedSystem({ nodes: ['n1'], scheduler: clock, answer })
  const options = workloadOptions(workload, { rate: 10, ...given })
  const plan = {
    ...examplePlan,
    clients: 3,
    opTimeoutMs: 100,
    retries: { repeatShare: 0.15 },
    workload: { name: '', options },
  }
  const history: History = new History({ clock, startUs: 0, clients: 3, sink: (event) => clients.observe(event) })
  const [random, { leaders }] = [seededRandom(1), system]
  const clients = new Clients({ plan, system, clock, leaders, history, random, workload, exactlyOnce: true })
  clients.run({ generator: workload.generator(options, random), limitMs: 15_000 }, () => undefined)
  clock.runUntil(20e6)
  const { events } = history
  const recorded = matchedOperations(events)
  const { verdict } = decide(guaranteeOf(workload, options), { events, recorded, isInterrupted: false })
  return { verdict, recorded, counts: history.counts(), calls: system.calls }
}

test.each([register, append, counter])('a correct store passes $name, and its retries complete its writes', (each) => {
  const { counts, recorded, verdict } = runWorkload(each, store())
  const retried = recorded.filter(({ completion, invocation }) => completion!.timeUs - invocation.timeUs > 100_000)
  expect(verdict).toBe('valid')
  expect(retried.filter(({ completion }) => completion?.type === 'ok').length).toBeGreaterThan(10)
  expect(counts.ok + counts.info).toBe(counts.invoke)
})

test.each([
  ['register', 2, register],
  ['append', 2, append],
  ['counter', 2, counter],
  ['append', 3, append],
])('%s fails a store that acknowledges attempt %i of a write that it has lost', (_name, attempt, workload) => {
  // Only writes and appends have a result that the store can invent.
  const given = workload === register ? { cas: 0, deletes: 0 } : {}
  expect(runWorkload(workload, store(attempt), given).verdict).toBe('illegal')
})

test('a loss is found although no ordinary client reads, and a further repetition would hide it', () => {
  expect(runWorkload(append, store(2), { reads: 0 }).verdict).toBe('illegal')
  expect(runWorkload(append, store(), { reads: 0 }).verdict).toBe('valid')
})

test.each([append, counter])('with $name, a write whose repetitions all fail stays indeterminate', (workload) => {
  const { calls, counts } = runWorkload(workload, ({ delivery }) => (delivery?.ids ? refusal : 'silent'), { reads: 0 })
  expect(calls.filter(({ delivery }) => delivery?.ids).length).toBeGreaterThan(counts.invoke)
  expect(counts).toMatchObject({ ok: 0, fail: 0, info: counts.invoke })
})

test('the ops of a client never overlap if the workload may rely on their order', () => {
  const { recorded } = runWorkload(counter, store())
  for (const own of Map.groupBy(recorded, ({ invocation }) => invocation.client).values())
    expect(own.filter(({ invocation }, at) => invocation.index < (own[at - 1]?.completion?.index ?? 0))).toEqual([])
})
