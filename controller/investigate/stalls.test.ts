/** Calibrates the hurried tries of `verify` on a model of a store, as if it ran on real processes. */
import { rmSync } from 'node:fs'
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import { failuresOf } from '../../results/findings/failures.ts'
import { wantedNamed } from '../../results/findings/wanted.ts'
import { planOf } from '../planning/planner/planner.ts'
import { finishedRun, withFaults } from '../run/parallel/finished-run.ts'
import { type Model, runModel } from '../run/session/model-cluster.fixture.ts'
import { hurryFor } from './stalls.ts'
import { type Trials, tryPlans } from './try-plans.ts'
import type { Reproducer } from './verify/reproducer.ts'
import { verificationText } from './verify/text.ts'
import { verify } from './verify/verify.ts'

let root = ''
beforeEach(() => {
  root = freshRoot()
})
afterEach(() => rmSync(root, { recursive: true }))

const target = { pick: 'these', draw: 0, nodes: ['n3'] }
const plan: Plan = {
  ...planOf({ seed: 'v6-plain-1', faults: [], nodes: 3, clients: 4, durationMs: 5000, bug: 'leader-local-read' }),
  examination: [{ task: 'leader-away', fault: 'pause', draw: 1 }],
  faults: [{ id: 'f1', fault: 'kill', target, begin: { atMs: 3000 }, forMs: 500 }],
  end: { recovery: 'open' },
}

const failingOverIn = (ms: number): Model => ({ electionMs: (node) => (node === 'n1' ? 800 : ms) })
const catchingUpIn = (ms: number): Model => ({
  follows: (_node, { hasRestarted, sinceRestartMs }) => !hasRestarted || sinceRestartMs >= ms,
})
const stalls = [
  ['raft-kv/illegal/no-progress-without-leader', failingOverIn],
  ['raft-kv/stuck/nodes-still-behind', catchingUpIn],
] as const

/** Real trials on the clock of the model. A run that would end after `forMs` is interrupted. */
function trialsOf(modelOf: (plan: Plan) => Model, forMs = 900_000): Trials & { readonly seconds: number[] } {
  const seconds: number[] = []
  const timeUp = new AbortController()
  const nowMs = (): number => 1000 * seconds.reduce((sum, each) => sum + each, 0)
  const doRuns: Trials['doRuns'] = async ({ next, onFinished }) => {
    for (let planned = next(); planned !== undefined; planned = next()) {
      const { ending, plan: tried } = planned
      const result = runModel({
        plan: tried,
        ending,
        model: modelOf(tried),
        interruptAtUs: 1000 * (forMs - nowMs()),
      })
      seconds.push(result.seconds)
      if (result.isInterrupted) timeUp.abort()
      await onFinished(withFaults(finishedRun(planned, result.outcome, { seconds: result.seconds }), result))
    }
  }
  return { mode: 'real', root, signal: timeUp.signal, nowMs, doRuns, seconds }
}

/** With `old`, the fix is an option, and the reproducer's own options run that model. */
async function verified(signature: string, current: () => Model, { old, forMs = 300_000 }: Settings = {}) {
  const finding = wantedNamed(signature)
  const reproducer: Reproducer = { finding, title: '', mode: 'real', plan, keepsSeed: false, faults: [] }
  const trials = trialsOf(({ system }) => (old && system.bug !== undefined ? old() : current()), forMs)
  const verification = await verify(reproducer, { trials, forMs, nearby: 0, set: old ? { bug: '' } : {} })
  return { ...verification, seconds: trials.seconds, text: verificationText(reproducer, verification) }
}

interface Settings {
  readonly old?: () => Model
  readonly forMs?: number
}

test.for(stalls)('the fix of %s is confirmed without a wait for the whole bound', async ([signature, taking]) => {
  const { answer, seconds } = await verified(signature, () => ({}), { old: () => taking(Infinity) })
  expect(answer).toBe('fixed')
  expect(Math.max(...seconds)).toBeLessThan(30)
})

test('a hurried try of a store that never serves again waits only once, and has the same failure', () => {
  const run = (boundMs?: number) => {
    let isDown = false
    const { outcome, seconds } = runModel({
      plan: { faults: plan.faults, durationMs: plan.durationMs, end: { recovery: 'open' } },
      ending: { boundMs },
      model: { instead: () => (isDown ? 'silent' : undefined) },
      onStart: (_system, clock) => clock.after(3_200_000, () => (isDown = true)),
    })
    return { seconds, failures: failuresOf('raft-kv', outcome).map(({ signature }) => signature) }
  }
  const [whole, hurried] = [run(), run(8000)]
  expect(whole.failures).toEqual([expect.stringContaining('/stuck')])
  expect(hurried.failures).toEqual(whole.failures)
  expect(hurried.seconds).toBeLessThan((2 * plan.recoveryMs + plan.durationMs) / 1000)
})

test.for(stalls)('code that still has %s waits for the whole bound once', async ([signature, taking]) => {
  const { answer, failure, seconds } = await verified(signature, () => taking(Infinity))
  expect([answer, seconds.map((each) => each > 120)]).toEqual(['still failing', [true, false, false, false]])
  expect(failure?.run.seconds).toBeGreaterThan(120)
  expect((await verified(signature, () => ({}))).answer).toBe('fixed')
})

test.for(stalls)('%s is fixed if it has become a slow recovery', { tags: ['slow'] }, async ([signature, taking]) => {
  const settings = { old: () => taking(Infinity), forMs: 900_000 }
  const { answer, others, rate } = await verified(signature, () => taking(25_000), settings)
  expect([answer, others.size, rate.hits]).toEqual(['fixed', 0, rate.tries])
})

test.for(stalls)('a store that was always slow does not show that %s is gone', { tags: ['slow'] }, async (row) => {
  const [signature, taking] = row
  const slow = (): Model => taking(25_000)
  const { answer, others, rate } = await verified(signature, slow, { old: slow, forMs: 600_000 })
  expect([answer, others.size, rate.hits]).toEqual(['undecided', 0, 0])
})

test('a slow fix without the old code says how to measure the stall again', { tags: ['slow'] }, async () => {
  const [[signature]] = stalls
  const reproducer: Reproducer = {
    finding: wantedNamed(signature),
    title: '',
    mode: 'real',
    plan,
    keepsSeed: false,
    faults: [],
    rate: { hits: 5, tries: 5 },
    failedTries: Array(5).fill({ seed: '', failures: [{ signature }], isHit: true, waitMs: 8000 }),
  }
  const verification = await verify(reproducer, {
    trials: trialsOf(() => failingOverIn(25_000)),
    forMs: 200_000,
    nearby: 0,
  })
  expect(verificationText(reproducer, verification)).toMatch(
    /^undecided.*once with the code that has the bug.*at an unknown rate/s,
  )
})

test('passes do not add up while the time limit ends each try that stalls', { tags: ['slow'] }, async () => {
  const [[signature]] = stalls
  await verified(signature, () => failingOverIn(Infinity))
  for (let call = 0; call < 5; call++) {
    let tries = 0
    const { passes, text } = await verified(signature, () => failingOverIn(++tries > 2 ? Infinity : 800), {
      forMs: 60_000,
    })
    expect([tries, passes]).toEqual([3, 0])
    expect(text).toMatch(/^undecided.*about to fail.* A stall can take 120 s/s)
  }
})

test('the count goes on if the time limit ends a try that does not stall', { tags: ['slow'] }, async () => {
  const [[signature]] = stalls
  await verified(signature, () => failingOverIn(Infinity))
  const { hasUnfinished, passes, seconds } = await verified(signature, () => failingOverIn(6000), { forMs: 12_500 })
  expect([passes, seconds.length, hasUnfinished]).toEqual([0, 1, false])
})

test('a hurried try reports no other stall', async () => {
  const [[signature]] = stalls
  const seen: string[] = []
  const trials = trialsOf(() => catchingUpIn(25_000))
  await tryPlans([plan], trials, {
    hurry: hurryFor(wantedNamed(signature), { plan }),
    isHit: () => false,
    onTry: ({ outcome, run }) => seen.push(outcome.outcome, ...run.failures.map((each) => each.signature)),
  })
  expect(seen).toEqual(['stuck'])
})
