import { describe, expect, test } from 'vitest'
import type { LivenessCheck } from '../../../nemesis/plan/liveness-check.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { waitText } from '../progress.ts'
import { type Model, type ModelRun, runModel } from './model-cluster.fixture.ts'

/** The liveness check follows a short pause of n2, half a second after a node has begun to hang. */
function planWith(examination?: LivenessCheck): Partial<Plan> {
  const target = { pick: 'these', draw: 0, nodes: ['n2'] }
  const pause = { id: 'f1', fault: 'pause', target, begin: { atMs: 3000 }, forMs: 200 }
  return { faults: [{ ...pause, ...(examination && { examination }) }], end: { recovery: 'open' } }
}

const firstWaits = {
  'the recovery': planWith(),
  'a catch-up': planWith([{ task: 'catch-up' }]),
  'a majority': planWith([{ task: 'followers-away', fault: 'kill', draw: 0, nodes: ['n3'] }]),
}
const hangs = { node: 'n2', fromUs: 2.5e6 }
const models: Record<string, Model> = {
  'a follower': { hangs },
  'a follower without a status': { hangs, isBare: true },
  'a leader that stays': { instead: ({ node, timeUs }) => (node === 'n1' && timeUs > 2.5e6 ? 'silent' : undefined) },
}

describe.each(Object.entries(firstWaits))('if the first long wait is for %s', { tags: ['slow'] }, (_wait, plan) => {
  test.each(Object.entries(models))('%s that hangs costs one limit', (_node, model) => {
    const { outcome, seconds } = runModel({ model, plan })
    expect(outcome.outcome).toBe('stuck')
    expect(seconds).toBeGreaterThan(120)
    expect(seconds).toBeLessThan(155)
  })

  test.each(Object.entries(models))('%s costs no limit if the campaign knows the hang', (_node, model) => {
    const { outcome, seconds } = runModel({ model, plan, ending: { isHangKnown: true, majorityMs: 8000 } })
    expect([outcome.outcome, outcome.recovery?.silent?.isHangKnown]).toEqual(['stuck', true])
    expect(seconds).toBeLessThan(35)
  })

  test('a node that answers within the limit passes', () => {
    expect(runModel({ model: { hangs: { ...hangs, toUs: 115e6 } }, plan }).outcome.outcome).toBe('valid')
  })
})

describe('after a majority has not served', { tags: ['slow'] }, () => {
  const plan = firstWaits['a majority']
  const problemsOf = (model: Model) => runModel({ model, plan }).outcome.failures.map(({ name }) => name)

  test('the report says how long the node was silent', () => {
    const { notes } = runModel({ model: { hangs }, plan }).outcome
    expect(notes).toContainEqual(expect.stringMatching(/^n2 let every request time out for 1[23]\d s\. Later waits/))
  })

  test('a node that answers again has its whole time to catch up', () => {
    const follows: Model['follows'] = (node, { sinceRestartMs }) =>
      node !== 'n2' || sinceRestartMs < 2500 || sinceRestartMs > 230_000
    expect(problemsOf({ hangs: { ...hangs, toUs: 127e6 }, follows })).toEqual(['no progress'])
  })

  test('a cluster whose nodes stay silent is not also called stuck after a short wait', () => {
    const instead: Model['instead'] = ({ timeUs }) => (timeUs > 4e6 && timeUs < 200e6 ? 'silent' : undefined)
    const examination = [{ task: 'leader-away', fault: 'kill', draw: 0 }] as const
    const run = {
      model: { instead, electionMs: () => 5000 },
      plan: { examination, end: { recovery: 'open' } },
    } as const
    const { outcome } = runModel(run)
    expect(outcome.failures.map(({ name }) => name)).toEqual(['no progress'])
    expect(outcome.notes).toContainEqual(expect.stringContaining('did not test for a stall'))
  })
})

test('a known hang does not shorten the wait for a node that answers', { tags: ['slow'] }, () => {
  const follows: Model['follows'] = (node, { sinceRestartMs }) =>
    node !== 'n2' || sinceRestartMs < 2500 || sinceRestartMs > 110_000
  const run: ModelRun = { model: { follows }, plan: planWith(), ending: { isHangKnown: true } }
  expect(runModel(run).outcome.outcome).toBe('valid')
})

test('a line of progress never shows more than its limit', () => {
  const wait = { what: 'response', nodes: ['n2'], sinceUs: 0, limitMs: 30_000 } as const
  expect(waitText({ nowUs: 31e6, wait })).toBe('waiting for n2 to respond: 30 s of 30 s')
})
