import { expect, test } from 'vitest'
import type { Absence } from '../../nemesis/plan/liveness-check.ts'
import type { CampaignRun } from '../../results/findings/finding.ts'
import type { Outcome, OutcomeName } from '../../results/store/outcome.ts'
import { campaignMarkdown } from '../../results/text/campaign/campaign-markdown.ts'
import { campaignSummary } from '../../results/text/campaign/of-campaign.ts'
import { closingText } from '../commands/run/screen/closing.ts'
import { planOf } from '../planning/planner/planner.ts'
import type { FinishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun } from '../run/parallel/planned-run.ts'
import { MajorityWaits } from './majority-waits.ts'

const raft = 'calibration/progress/kv.yaml'
const other = 'controller/tests/fixtures/stores/primary.yaml'

function planned(system: string, id: string, mode: PlannedRun['mode'] = 'real'): PlannedRun {
  return { id, mode, group: '', plan: planOf({ system, seed: 'v6-1', faults: ['kill'] }) }
}

/** A run in which the majority was without its leader for so many seconds. */
function finished({ id, plan }: PlannedRun, outcome: OutcomeName, seconds: number, servedBy?: string) {
  const absence: Absence = {
    nodes: ['n2', 'n3'],
    absent: ['n1'],
    leader: 'n1',
    faults: [],
    refusals: [],
    fromUs: 0,
    toUs: seconds * 1e6,
    ...(servedBy && { servedBy }),
  }
  const livenessResults = [{ fromUs: 0, toUs: absence.toUs, absences: [absence] }]
  const run = { id, outcome, seconds: seconds + 5 + plan.durationMs / 1000 } as CampaignRun
  return { plan, run, outcome: { examinations: livenessResults } as Partial<Outcome> as Outcome }
}

test('a store that promises progress gets the whole bound until one run has used it up', () => {
  const waits = new MajorityWaits(600_000)
  const run = planned(raft, 'a')
  expect(waits.learn(finished(run, 'valid', 2, 'n2'))).toBe(0)
  expect(waits.limited(run).ending?.majorityMs).toBeUndefined()
  expect(waits.learn(finished(run, 'illegal', 120))).toBe(120_000)
  expect(waits.limited(run).ending?.majorityMs).toBe(16_000)
  expect(waits.limited(planned(raft, 'b', 'sim')).ending?.majorityMs).toBeUndefined()
})

test('after one run has waited for a node that answers nothing, later ones can only show that finding again', () => {
  const waits = new MajorityWaits(600_000)
  const run = planned(raft, 'a')
  const stuck = (kind: string, more: object = {}) => {
    const base = finished(run, 'stuck', 120)
    const failures = [{ signature: `kv/stuck/${kind}`, outcome: 'stuck', explains: [] }]
    const outcome = { ...base.outcome, failures: [], recovery: { silent: { nodes: ['n2'], forMs: 9000, ...more } } }
    return { ...base, outcome, run: { ...base.run, mode: 'real', failures } } as unknown as FinishedRun
  }
  waits.learn(finished(run, 'stuck', 120))
  expect(waits.limited(run).ending?.isHangKnown).toBe(false)
  waits.learn(stuck('nodes-still-behind'))
  expect(waits.limited(run).ending?.isHangKnown).toBe(true)
  const outcomeOf = (...given: Parameters<typeof stuck>) => waits.proven(stuck(...given)).run.outcome
  expect(outcomeOf('nodes-still-behind', { isHangKnown: true })).toBe('stuck')
  expect(outcomeOf('no-service', { isHangKnown: true })).toBe('vacuous')
  expect(outcomeOf('no-service')).toBe('stuck')
})

test.each([
  ['never fails over', undefined, 0],
  ['fails over slowly', 'n2', 240_000],
])('another system that %s gets one long wait', (_name, servedBy, laterMs) => {
  const waits = new MajorityWaits(240_000)
  const [first, second] = [planned(other, 'a'), planned(other, 'b')]
  expect([first, second].map((run) => waits.limited(run).ending?.majorityMs)).toEqual([60_000, undefined])
  waits.learn(finished(second, 'valid', 8))
  expect(waits.limited(second).ending?.majorityMs).toBeUndefined()
  waits.learn(finished(first, 'valid', servedBy ? 30 : 60, servedBy))
  expect(waits.limited(second).ending?.majorityMs).toBe(laterMs)
})

test.each([
  [[false, undefined], true],
  [[false, true], false],
  [[undefined], false],
])('a campaign whose runs saw %j begins with the lack of a failover: %s', (seen, isSaid) => {
  const runs = seen.map((hasFailedOver, at): CampaignRun => {
    const run = {
      id: `run ${at}`,
      mode: 'real',
      group: 'register',
      workload: 'register',
      outcome: 'valid',
      cause: '',
      seconds: 1,
    } as const
    return { ...run, failures: [], ...(hasFailedOver !== undefined && { hasFailedOver }) }
  })
  const summary = campaignSummary({ name: 'night', exitCode: 0, planned: runs.length, runs })
  const firstLines = (text: string): string => text.split('\n').slice(0, 3).join('\n')
  for (const text of [campaignMarkdown(summary), closingText({ summary, dir: 'night', root: 'runs', problems: [] })])
    expect(firstLines(text).includes('No failover was ever seen')).toBe(isSaid)
})
