import { expect, test } from 'vitest'
import { failoverBoundMs } from '../../../nemesis/liveness/bound.ts'
import { recordingChecklist } from './checklist.fixture.ts'
import { fittingPace, recommend } from './pace.ts'

test('the bound on a failover is 120 s, unless the recovery may take long', () => {
  expect([15_000, 60_000].map(failoverBoundMs)).toEqual([120_000, 240_000])
})

const slow = { ms: 7200, hasOneWriter: true }
const fitting = { faultLengthMs: 16_000, calmMs: 8000, recoveryMs: 48_000, timeLimitS: 96, prefersLeader: true }

test.each([
  ['a quick system', { ...slow, ms: 900 }, {}, {}],
  ['slow elections', slow, {}, fitting],
  ['slow elections with fitting settings', slow, fitting, {}],
  ['a longer failover that the faults still outlast', { ...slow, ms: 12_000 }, fitting, {}],
])('the settings for %s', (_name, failover, preset, expected) => {
  expect(fittingPace(failover, preset)).toEqual(expected)
})

test('the settings are printed as a line of a definition', () => {
  const { checklist, lines } = recordingChecklist()
  recommend(checklist, { faultLengthMs: 16_000, timeLimitS: 96 })
  expect(checklist.exitCode).toBe(0)
  expect(lines.join().split('\n').at(-1)).toBe('    defaults: { faultLengthMs: 16000, timeLimitS: 96 }')
})
