/** @module-tag slow */

import { describe, expect, test } from 'vitest'
import type { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import type { Scheduler } from '../../../cluster/runtimes/sim/scheduler.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { ScriptedSystem } from '../../../workloads/fixtures/scripted-system.ts'
import { waitText } from '../progress.ts'
import { type ModelRun, runModel } from './model-cluster.fixture.ts'

const long: Partial<Plan> = { durationMs: 60_000, end: { recovery: 'open' } }
const healingSoon: Partial<Plan> = { ...long, end: { ...long.end, atBrokenRule: 'heal soon' } }
/** The model has elected n1 in this term. */
const secondLeaderAt =
  (timeUs: number) =>
  (system: ScriptedSystem, clock: Scheduler): void =>
    void clock.after(timeUs, () => system.elect('n2', 1))

describe('a broken rule', () => {
  test('ends a run whose plan says so', () => {
    const { isInterrupted, seconds, shortened } = runModel({ plan: healingSoon, onStart: secondLeaderAt(5e6) })
    expect([shortened?.reason, isInterrupted]).toEqual(['the rule election-safety had been broken', false])
    expect(seconds).toBeLessThan(12)
    expect(runModel({ plan: healingSoon }).shortened).toBeUndefined()
  })

  test('does not end a run whose plan wants to see further failures', () => {
    expect(runModel({ plan: long, onStart: secondLeaderAt(5e6) }).shortened).toBeUndefined()
  })

  test('ends a wait for the recovery that has already begun', () => {
    const model = { instead: ({ timeUs }: { timeUs: number }) => (timeUs > 59e6 ? 'silent' : undefined) } as const
    const { seconds } = runModel({ model, plan: healingSoon, onStart: secondLeaderAt(70e6) })
    expect(seconds).toBeLessThan(85)
  })

  test.each([
    ['is proven only later', 10e6, Infinity, 12],
    ['is refuted by later traffic', 10e6, 11e6, undefined],
  ])('of messages that %s', (_what, fromUs, toUs, endS) => {
    let nowUs = (): number => 0
    const brokenRule = () => (nowUs() >= fromUs && nowUs() < toUs ? 'vote-once' : undefined)
    const nothing = (): undefined => undefined
    const audit = { brokenRule, subscribe: nothing, observe: nothing, keyUsed: nothing } as unknown as MessageAudit
    const onStart = (_system: ScriptedSystem, clock: Scheduler): void => {
      nowUs = () => clock.monotonicUs()
    }
    const { shortened } = runModel({ plan: healingSoon, audit, onStart })
    expect(shortened && Math.round(shortened.timeUs / 1e6)).toBe(endS)
  })
})

describe('the progress of a run', () => {
  function textsOf(run: ModelRun): string[] {
    const texts: string[] = []
    runModel({ ...run, onProgress: (progress) => void texts.push(waitText(progress) ?? '') })
    return texts.filter(Boolean)
  }
  const examination = [{ task: 'leader-away', fault: 'kill', draw: 0 }] as const

  test('names no wait of a healthy cluster', () => {
    expect(textsOf({ plan: { examination } })).toEqual([])
  })

  test.each<[string, ModelRun]>([
    [
      'n2, n3 to accept a write without the others: 100 s of 120 s',
      { model: { toElect: 3 }, plan: { examination, end: { recovery: 'open' } } },
    ],
    [
      'a write to succeed after the faults: 10 s of 15 s',
      { model: { instead: ({ timeUs }) => (timeUs > 7e6 ? 'silent' : undefined) } },
    ],
    [
      'all nodes to catch up: 10 s of 15 s',
      {
        model: { follows: (_node, { hasRestarted }) => !hasRestarted },
        onStart: (system, clock) => void clock.after(3e6, () => system.emit({ type: 'node-ready', node: 'n3' })),
      },
    ],
    [
      'n3 to respond: 10 s of 15 s',
      { model: { instead: ({ node, timeUs }) => (node === 'n3' && timeUs > 4e6 ? 'silent' : undefined) } },
    ],
  ])('says that it is waiting for %s', (text, run) => {
    expect(textsOf(run)).toContain(`waiting for ${text}`)
  })
})
