import { expect, onTestFinished, test, vi } from 'vitest'
import type { System } from '../../../cluster/system/system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { cutLinks, isRuledOut } from './faults.ts'

test('requests are sent twice before the links are cut, and again while they are', { tags: ['slow'] }, async () => {
  const log = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  onTestFinished(() => log.mockRestore())
  let state = 'healthy'
  const system: Pick<System, 'connect' | 'controls' | 'links' | 'nodes'> = {
    nodes: ['n1', 'n2'],
    links: [],
    controls: { links: { cut: () => (state = 'isolated'), heal: () => (state = 'healed') } },
    connect: () => ({
      call: (_request, _timeoutMs, done) => done({ type: 'ok', output: {} }, { texts: [state] }),
      close: () => undefined,
    }),
  }
  const workload = {
    ...workloadNamed('register'),
    scratch: (key: string) => ({ changes: [{ f: 'write', key, value: 1 }] }),
  }
  const { healthy, isolated } = await cutLinks(system as System, [], {
    workload,
    operations: ['write'],
    timeoutMs: 1000,
  })
  expect(healthy.flatMap(({ response }) => response?.texts)).toEqual(Array(4).fill('healthy'))
  expect(new Set(isolated.flatMap(({ response }) => response?.texts))).toEqual(new Set(['isolated']))
})

test.each<[Parameters<typeof isRuledOut>[0], boolean]>([
  [{}, false],
  [{ vary: { exclude: { kill: 'it never reconnects' } } }, true],
  [{ vary: { faults: ['partition', 'pause'] } }, true],
  [{ vary: { faults: ['kill:leader'] } }, false],
  [{ defaults: { faults: ['pause'] }, audit: { durable: false } }, true],
  [{ defaults: { faults: ['pause'] } }, false],
])('%j rules out kills: %s', (kind, expected) => {
  expect(isRuledOut(kind, 'kill')).toBe(expected)
})
