import { expect, onTestFinished, test, vi } from 'vitest'
import type { System } from '../../../cluster/system/system.ts'
import { cutLinks } from './faults.ts'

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
  const { healthy, isolated } = await cutLinks(system as System, [], [{ f: 'write', key: 'k', value: 1 }])
  expect(healthy.flatMap(({ response }) => response?.texts)).toEqual(Array(4).fill('healthy'))
  expect(new Set(isolated.flatMap(({ response }) => response?.texts))).toEqual(new Set(['isolated']))
})
