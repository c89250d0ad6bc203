import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import type { Request } from '../../cluster/interfaces/operation.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { opsOf } from '../checking/op.ts'
import { History } from '../clients/history.ts'
import { interpret } from '../clients/interpreter.ts'
import { guaranteeOf, violationOf } from '../definition/guarantee.ts'
import { workloadOptions } from '../definition/options.ts'
import { type Answer, limited, ScriptedSystem } from '../fixtures/scripted-system.ts'
import { workloadNamed, workloads } from '../index.ts'

/** Runs a workload for 5 s and then its final ops, and returns what is wrong with the history. */
function judged(name: 'queue' | 'counter', answer: (request: Request, number: number) => Answer, given = {}) {
  const clock = new Scheduler()
  const nodes = ['n1', 'n2']
  const system = new ScriptedSystem({
    nodes,
    scheduler: clock,
    answer: ({ number, request }) => answer(request, number),
  })
  const history = new History({ clock, startUs: 0, clients: 3 })
  const shared = { system, clock, clients: 3, opTimeoutMs: 100, history, leaders: system.leaders, done: () => {} }
  const options = workloadOptions(workloadNamed(name), given)
  const random = seededRandom('1')
  const generator = limited(workloads[name].generator(options, random), ({ timeUs }) => timeUs > 5_000_000)
  interpret({ ...shared, random, generator })
  clock.runUntil(6_000_000)
  interpret({ ...shared, random, generator: workloads[name].final!(options, random, history.events, 2) })
  clock.runUntil(30_000_000)
  const found = violationOf(guaranteeOf(workloadNamed(name), options), opsOf(history.events))
  return typeof found === 'object' ? `${found.kind}: ${found.text}` : found
}

/** Answers as a queue does. `take` chooses the item that comes out; every ninth answer to a dequeue is lost. */
function queueThat(
  change: Partial<{ put: (items: number[], item: number) => void; take: (items: number[]) => number | undefined }> = {},
) {
  const { put = (items, item) => items.push(item), take = (items) => items.shift() } = change
  const items = [0]
  return (request: Request, number: number): Answer => {
    if (request.f === 'enqueue') put(items, Number(request.value))
    if (request.f !== 'dequeue') return { type: 'ok', output: {} }
    const value = take(items) ?? null
    return number % 9 === 0 ? 'silent' : { type: 'ok', output: { value } }
  }
}
const last = (items: number[]) => items.pop()
const loses = (items: number[], item: number) => void (item % 4 === 1 || items.push(item))
const twice = (items: number[], item: number) => void items.push(item, ...(item % 4 === 1 ? [item] : []))

test.each<[string, ReturnType<typeof queueThat>, object, RegExp | undefined]>([
  ['keeps its promises', queueThat(), { ordered: true }, undefined],
  ['promises no order', queueThat({ take: last }), {}, undefined],
  ['promises order, but does not keep it', queueThat({ take: last }), { ordered: true }, /^wrong item/],
  [
    'loses items',
    queueThat({ put: loses }),
    {},
    /^lost item: n\d acknowledged item \d+ to c\d .* No dequeue returned it/,
  ],
  ['delivers items twice', queueThat({ put: twice }), {}, /by dequeue, but it was added only once/],
  ['delivers items twice and says so', queueThat({ put: twice }), { repeats: true }, undefined],
  [
    'delivers items twice and never gets empty',
    queueThat({ put: twice, take: (items) => items.shift() ?? 0 }),
    {},
    /by dequeue, but it was added only once/,
  ],
  ['never gets empty', queueThat({ take: () => 0 }), {}, /undecided/],
])('a queue that %s', (_what, answer, options, expected) => {
  const found = judged('queue', answer, options)
  if (expected === undefined) expect(found).toBeUndefined()
  else expect(found).toMatch(expected)
})

test.each([
  ['counts', 1, undefined],
  ['forgets', 0, /^wrong count/],
])('a counter that %s', (_what, step, expected) => {
  const sums = new Map<string, number>()
  const found = judged('counter', (request, number): Answer => {
    const sum = sums.get(request.key)
    if (request.f === 'read') return { type: 'ok', output: { value: sum ?? null } }
    sums.set(request.key, (sum ?? 0) + (number % 20 === 0 ? step : 1))
    return number % 9 === 0 ? 'silent' : { type: 'ok', output: {} }
  })
  if (expected === undefined) expect(found).toBeUndefined()
  else expect(found).toMatch(expected)
})
