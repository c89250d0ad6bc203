import { expect, test } from 'vitest'
import { type Plan, withEnd } from '../../../nemesis/plan/plan.ts'
import { failuresOf } from '../../../results/findings/failures.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { auditPanel } from '../../../results/html/run/panels/audit.ts'
import { violationLines } from '../../../results/text/run/audit.ts'
import { judged } from '../../investigate/verify/judged.ts'
import { needsOf } from '../../investigate/verify/reproducer.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { simulate } from '../parallel/finished-run.ts'
import { freezingIf } from '../session/end-policy.ts'
import { runSimulated } from './simulate.ts'

const options: PlanOptions = {
  system: 'raft-kv-blind',
  seed: 'v6-2',
  isSimulated: true,
  isAudited: true,
  faults: ['partition', 'kill', 'pause'],
  clients: 3,
  durationMs: 8_000,
}
const buggy = planOf({ ...options, systemOptions: { bug: 'heartbeat-stale-prev-term' } })

test('a bug that clients do not see is named from the messages, and the audit does not change the run', {
  tags: ['slow'],
}, async () => {
  const [audited, blind] = [await runSimulated(buggy), await runSimulated({ ...buggy, isAudited: false })]
  const { outcome } = audited
  expect(blind.outcome.outcome).toBe('valid')
  expect(audited.history).toEqual(blind.history)
  expect(outcomeJson(outcome)).toMatchObject({ outcome: 'invariant', invariant: { rule: 'leader-contradicts-itself' } })
  expect(failuresOf('store', outcome).map(({ signature }) => signature)).toEqual(['store/invariant/leader-append-only'])
  expect(violationLines(outcome, outcome.failures[0]).slice(1)).toEqual([
    expect.stringMatching(/^ {2}\d\.\d+ s n\d → n\d \{"type":"/),
    expect.stringMatching(/^ {2}\d\.\d+ s n\d → n\d \{"type":"append-request"/),
    expect.stringContaining('(Raft, section 5.3; rule leader-contradicts-itself)'),
  ])
  expect(auditPanel(outcome)?.markup).toContain(
    `href="#message-${outcomeJson(outcome).invariant?.lines?.[0]?.messageId}"`,
  )
})

test('--fail-fast and the tries of a search end at the violation', { tags: ['slow'] }, async () => {
  const frozen = await runSimulated(freezingIf(true, buggy))
  const shortened = await runSimulated(withEnd(buggy, { atBrokenRule: 'heal' }))
  expect([frozen.outcome.outcome, shortened.outcome.outcome]).toEqual(['invariant', 'invariant'])
  expect(frozen.outcome.notes[0]).toMatch(/^--fail-fast: a message broke the rule leader-contradicts-itself at/)
  for (const timeUs of [frozen.frozen?.timeUs, shortened.shortened?.timeUs])
    expect(timeUs! - outcomeJson(frozen.outcome).invariant!.timeUs).toBeLessThan(500_000)
})

test('a run with an open pace ends two failovers after the violation', { tags: ['slow'] }, async () => {
  const { outcome, shortened } = await runSimulated({
    ...buggy,
    durationMs: 60_000,
    end: { ...buggy.end, hasOpenPace: true },
    examination: [],
  })
  expect(shortened!.timeUs - outcomeJson(outcome).invariant!.timeUs).toSatisfy((us: number) => us >= 2e6 && us < 3e6)
})

test('correct nodes break no rule, and all their messages are understood', { tags: ['slow'] }, async () => {
  const { outcome } = await runSimulated(planOf(options))
  expect(outcomeJson(outcome)).toMatchObject({ outcome: 'valid', audited: { uncheckedRules: [] } })
  expect(outcome.audited?.understood).toBe(outcome.audited?.messages)
})

test('a run that did not check the broken rule is no pass of its reproducer', { tags: ['slow'] }, async () => {
  const failed = await runSimulated(buggy)
  const finding = { signature: 'raft-kv-blind/invariant/leader-append-only', sightings: [] }
  const reproducer = {
    finding,
    title: '',
    mode: 'sim',
    plan: buggy,
    keepsSeed: false,
    ...needsOf({ ...failed, plan: buggy }),
  } as const
  const resultOf = async (plan: Plan) =>
    judged(reproducer, await simulate({ id: '1', mode: 'sim', group: '', plan }), () => false).result
  expect(await resultOf(planOf(options))).toBe('passed')
  expect(await resultOf({ ...buggy, isAudited: false })).toBe('neither')
})

test('only a system with protocol: raft can be audited', () => {
  expect(() => planOf({ ...options, system: 'single-copy' })).toThrow('a system whose definition says protocol: raft')
})
