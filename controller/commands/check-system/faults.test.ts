import { expect, test } from 'vitest'
import type { System } from '../../../cluster/interfaces/system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { cutLinks, isRuledOut, restart } from './faults.ts'
import { recordingChecklist, testbedWith } from './testbed.fixture.ts'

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
  const { healthy, isolated } = await cutLinks(
    { ...recordingChecklist(), system: system as System, events: [] },
    {
      workload,
      operations: ['write'],
      timeoutMs: 1000,
    },
  )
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

test.concurrent.each([
  [{}, 3, '✘'],
  [{ defaults: { faults: ['partition'] } }, 0, '!'],
])('with %j, a cluster that has not served since its restarts ends with the code %i', async (kind, exitCode, mark) => {
  const { checklist, lines, testbed } = testbedWith({ forgets: true }, kind)
  testbed.system.controls.crash?.kill('n3')
  testbed.system.controls.crash?.restart('n3')
  await restart(testbed)
  expect([checklist.exitCode, testbed.isBroken, lines.at(-1)?.[0]]).toEqual([exitCode, true, mark])
  expect(lines.at(-1)).toMatch(
    /not served since check-system restarted n1, n3.*n1: status 503.*`prepare` runs only once/s,
  )
})
