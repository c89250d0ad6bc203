import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { seededRandom } from '../../base/random.ts'
import { TestCluster } from './fixtures/cluster.ts'

/** Runs a cluster under all kinds of faults, and returns its events. */
function run(seed: number): string[] {
  const trace: string[] = []
  const cluster = new TestCluster(seed, {
    crashPoints: { probability: 0.001 },
    options: { snapshotEvery: 30 },
    onTrace: (timeUs, node, what) => trace.push(`${timeUs} ${node} ${what}`),
  })
  const { links, nodes, controls } = cluster.system
  const random = seededRandom(`faults ${seed}`)
  const faults: readonly (() => void)[] = [
    () => controls.power.cut(random.pick(nodes)),
    () => controls.crash.kill(random.pick(nodes)),
    () => controls.pause.pause(random.pick(nodes)),
    () => controls.links.cut([random.pick(links)]),
    () => controls.weather.set(links, { lossPercent: 10, duplicatePercent: 10, reorderPercent: 10, delayMs: [0, 9] }),
    () => controls.disk.slow(random.pick(nodes), 3000),
    () => controls.disk.flip?.(random.pick(nodes)),
    () => controls.clock.set(random.pick(nodes), { offsetUs: 1_000_000, ratePpm: 50_000 }),
  ]
  cluster.run(600)
  for (let round = 0; round < 4; round++) {
    random.pick(faults)()
    cluster.run(random.between(0, 300))
    controls.links.heal(links)
    controls.weather.clear(links)
    for (const node of nodes) {
      controls.pause.resume(node)
      controls.disk.heal(node)
      controls.clock.reset(node)
      controls.crash.restart(node)
    }
    cluster.run(random.between(0, 200))
  }
  return trace
}

test('the same seed gives the same run, event by event, and different seeds give different runs', {
  tags: ['slow'],
}, () => {
  const traces = Array.from({ length: caseCount(50) }, (_none, seed) => run(seed))
  for (const [seed, trace] of traces.entries()) {
    const again = run(seed)
    const at = trace.findIndex((line, index) => line !== again[index])
    expect([at, trace[at], again.length]).toEqual([-1, undefined, trace.length])
  }
  expect(new Set(traces.map((trace) => trace.join())).size).toBe(traces.length)
})

test('a run is the same whether messages are encoded or shared', { tags: ['slow'] }, () => {
  const traceOf = (encodesMessages: boolean): string[] => {
    const trace: string[] = []
    const onTrace = (...event: (string | number)[]) => trace.push(event.join(' '))
    new TestCluster(5, { encodesMessages, onTrace }).run(2000)
    return trace
  }
  expect(traceOf(true)).toEqual(traceOf(false))
})
