import { describe, expect, test } from 'vitest'
import { changedOutcome } from '../../../results/store/examples.fixture.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { inOtherWorld } from '../../commands/investigate/replay.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { differences, differenceText } from './differences.ts'
import { runSimulated } from './simulate.ts'

const run = await runSimulated(planOf({ seed: '3', faults: ['kill'], durationMs: 6000, workloadOptions: { rate: 5 } }))

/** The run, as read from its files. */
function recorded(): Pick<LoadedRun, 'history' | 'events' | 'evidence' | 'outcome'> {
  const { history, events, evidence, outcome } = run
  return structuredClone({ history, events, evidence, outcome })
}

const { history, events, evidence, outcome } = recorded()

test('a run does not differ from itself, with or without an outcome', () => {
  expect(differences(recorded(), run)).toEqual([])
  expect(differences({ history, events, evidence: [] }, run)).toEqual([])
})

describe('a run differs', () => {
  test.each<[string, Partial<ReturnType<typeof recorded>>, string[]]>([
    ['in an op', { history: history.with(4, { ...history[4]!, process: 99 }) }, ['op 4']],
    ['in a missing op', { history: history.slice(0, -1) }, [`op ${history.length - 1}`]],
    ['in an additional op', { history: [...history, history[0]!] }, [`op ${history.length}`]],
    ['in the time of an event', { events: events.with(7, { ...events[7]!, timeUs: 1 }) }, ['system event 7']],
    [
      'in the evidence of a fault',
      { evidence: evidence.with(0, { planned: evidence[0]!.planned, skipped: 'it rained' }) },
      ['evidence of fault 0'],
    ],
    ['in the outcome', { outcome: changedOutcome(outcome, { outcome: 'stuck' }) }, ['outcome']],
    ['in everything', { history: [], events: [], evidence: [] }, ['op 0', 'system event 0', 'evidence of fault 0']],
  ])('%s', (_title, changed, expected) => {
    expect(differences({ ...recorded(), ...changed }, run).map(({ what }) => what)).toEqual(expected)
  })

  test('and both sides are shown', () => {
    const changed = { ...recorded(), outcome: changedOutcome(outcome, { outcome: 'stuck' }) }
    expect(differences(changed, run)).toEqual([{ kind: 'outcome', what: 'outcome', recorded: 'stuck', now: 'passed' }])
  })

  test('and one sentence tells the earliest difference', () => {
    const text = (changed: Partial<ReturnType<typeof recorded>>) =>
      differenceText(differences({ ...recorded(), ...changed }, run))
    const at = events.findIndex(({ type }) => type === 'node-dead')
    const paused = events.with(at, { type: 'node-paused', node: 'n9', timeUs: 1_500 })
    expect(text({ events: paused, history: history.slice(0, -1) })).toMatch(
      /^The runs first differ at 0\.002 s, where the stored run has "n9 paused", and this one has "n\d down \(.+\)"\.$/,
    )
    expect(text({ events: events.with(at, { ...events[at]!, timeUs: 1 }) })).toMatch(
      /" at 0\.000001 s, .*" at \d\.\d{6} s\.$/,
    )
  })

  test('also in a stored value with the name of an ignored field', () => {
    const withValue = (frame: number) => history.with(0, { ...history[0]!, value: { frame } })
    expect(differences({ ...recorded(), history: withValue(1) }, { ...run, history: withValue(2) })).toHaveLength(1)
  })

  test('but not if only its sentences are worded differently', () => {
    const [first, ...others] = evidence
    const { nodes, links } = first!.resolved!
    const reworded = { ...first!, effect: 'it died', resolved: { nodes, links, text: 'the old leader' } }
    const deaths = events.map((event) => (event.type === 'node-dead' ? { ...event, how: 'by its tester' } : event))
    const ended = { ...outcome!, cause: 'all is well' }
    expect(deaths).not.toEqual(events)
    expect(differences({ history, events: deaths, evidence: [reworded, ...others], outcome: ended }, run)).toEqual([])
  })
})

test('another world seed changes neither ops nor faults', () => {
  const plan = planOf({ seed: '7', faults: ['kill'] })
  expect(plan.faults.length).toBeGreaterThan(0)
  expect(inOtherWorld(plan, '3')).toEqual({ ...plan, world: { seed: 'v6-plain-7/3' } })
  const swarm = { ...plan, world: { seed: 'x', crashPoints: 0.1, encodesMessages: true } }
  expect(inOtherWorld(swarm, '3')).toEqual({
    ...plan,
    world: { seed: 'v6-plain-7/3', crashPoints: 0.1, encodesMessages: true },
  })
})
