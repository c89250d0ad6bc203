import { expect, test } from 'vitest'
import type { System } from '../../../cluster/interfaces/system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { callIsolated } from './isolated.ts'

test('requests are sent twice before the links are cut, and again while they are', { tags: ['slow'] }, async () => {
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
  const { healthy, isolated } = await callIsolated(system as System, {
    workload,
    operations: ['write'],
    timeoutMs: 1000,
  })
  expect(healthy.flatMap(({ response }) => response?.texts)).toEqual(Array(4).fill('healthy'))
  expect(new Set(isolated.flatMap(({ response }) => response?.texts))).toEqual(new Set(['isolated']))
})
