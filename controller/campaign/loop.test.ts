/** @module-tag slow */
import { mkdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import { readFindings } from '../../results/findings/store.ts'
import { listRuns } from '../../results/store/load.ts'
import { fingerprintOfRun } from '../run/code-fingerprint.ts'
import { type DoRuns, doRunsHere } from '../run/parallel/do-runs.ts'
import { Interrupted, runSimulated } from '../run/simulate/simulate.ts'
import { storeSimulated } from '../run/simulate/store-simulated.ts'
import { Campaign } from './campaign.ts'
import { loop } from './loop.ts'
import { type Policy, policies } from './policy.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'
import type { Task } from './work/task.ts'

const system = 'stale-replica'
const planned = simulatedRuns({ system, seed: 'v6-plain-1', durationMs: 1_000, faults: [] }, 2)

/** Each run fails. */
async function campaignWith(policy: Policy, { signal = new AbortController().signal, doRuns = doRunsHere } = {}) {
  const base = freshRoot()
  onTestFinished(() => rmSync(base, { recursive: true }))
  const [dir, root] = [join(base, 'campaign'), join(base, 'runs')]
  for (const each of [dir, root]) mkdirSync(each)
  const campaign = new Campaign({ dir, root, signal, system, bug: undefined, modes: ['sim'], policy, doRuns })
  const events = await Array.fromAsync(loop(campaign, [{ planned }]))
  return { root, types: events.map(({ type }) => type), closing: campaign.close(), finding: readFindings(root)[0]! }
}

function beforeStoring(run: Task['run']): Policy {
  return { ...policies.test, tasks: [{ name: 'shrink', precedesStoring: true, isDue: () => true, run }] }
}

test.each([
  [true, ['part began', 'run began', 'run ended']],
  [false, ['part began', 'run began', 'run ended', 'run began', 'run ended']],
])('with stopsAtFailure: %s, the loop yields %j and prints nothing', async (stopsAtFailure, expected) => {
  const log = vi.spyOn(console, 'log')
  onTestFinished(() => log.mockRestore())
  const { closing, types } = await campaignWith({ ...policies.test, stopsAtFailure })
  expect([types, closing.summary.exitCode, log.mock.calls]).toEqual([expected, 1, []])
})

test('a run during which the store was edited does not count, and runs again', async () => {
  let isEdited = true
  const doRuns: DoRuns = (options) =>
    doRunsHere({
      ...options,
      onFinished(finished) {
        const run = isEdited ? { ...finished.run, codeFingerprint: fingerprintOfRun('a', 'b')! } : finished.run
        isEdited = false
        return options.onFinished({ ...finished, run })
      },
    })
  const { closing, types } = await campaignWith({ ...policies.simulate, tasks: [] }, { doRuns })
  expect(types).toEqual(['part began', 'run began', 'run outdated', 'run began', 'run ended'])
  expect(closing.summary.runs).toMatchObject([{ id: planned.idAt(0) }])
})

test('only the run that a task has found before the storing is stored, and describes the finding', async () => {
  const policy = beforeStoring(async ({ example, signature }, { trials: { root } }) => {
    // A campaign that is killed now leaves the plan.
    expect([listRuns(root), readFindings(root)[0]?.example.plan?.seed]).toEqual([[], 'v6-plain-1'])
    const { plan } = planned.at(1)
    const { dir } = storeSimulated(plan, await runSimulated(plan), { root })
    return [{ type: 'reproduced', signature, example: { ...example, plan, run: basename(dir) } }]
  })
  const { closing, finding, root, types } = await campaignWith(policy)
  expect([closing.crash, types.slice(2)]).toEqual([undefined, ['run ended', 'task began', 'task ended']])
  expect(listRuns(root)).toEqual([expect.stringContaining('v6-plain-2')])
  expect([finding.example.run, finding.recent?.map(({ run }) => run)]).toEqual([listRuns(root)[0], listRuns(root)])
})

test.each(['finds nothing', 'is interrupted', 'crashes'])('the failed run is stored if such a task %s', async (how) => {
  const interrupt = new AbortController()
  const policy = beforeStoring(async () => {
    if (how === 'finds nothing') return []
    if (how === 'crashes') throw new Error('a bug')
    interrupt.abort()
    throw new Interrupted()
  })
  const { closing, finding, root } = await campaignWith(policy, { signal: interrupt.signal })
  expect(listRuns(root)).toEqual([finding.example.run])
  expect(closing.crash !== undefined).toBe(how === 'crashes')
})
