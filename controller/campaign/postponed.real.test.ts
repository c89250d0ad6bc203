/** @module-tag slow */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../cluster/definitions/project/project.fixture.ts'
import { readFindings } from '../../results/findings/store.ts'
import { cluesIn } from '../../results/store/failure.ts'
import { listRuns, readWithoutHistory } from '../../results/store/load.ts'
import type { DoRuns } from '../run/parallel/do-runs.ts'
import { simulate } from '../run/parallel/finished-run.ts'
import { Campaign } from './campaign.ts'
import { loop } from './loop.ts'
import { policies } from './policy.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'
import type { Task } from './work/task.ts'

const read = (name: string) => readFileSync(join(import.meta.dirname, '../tests/fixtures/stores', name), 'utf8')
const code = read('forgetful.mjs').replace(
  '  response.end',
  "if (process.argv[3] === 'true' && /^k[0-9]/.test(key) && !value) data.set(key, -7)\n$&",
)
const definition = `options: { lies: false }\n${read('forgetful.yaml').replace('{port.http}', '$& {options.lies}')}`

function seedsWith(system: string, lies: boolean) {
  const load = { clients: 2, durationMs: 1_000, workloadOptions: { keys: 1, rate: 100 } }
  return simulatedRuns({ ...load, system, seed: 'v6-plain-1', faults: [], systemOptions: { lies } }, 1)
}

/** The first simulation always fails. The task before the storing finds nothing. */
async function campaignWith({ failsAgain }: { failsAgain: boolean }) {
  const system = join(projectWith({ 'forgetful.mjs': code, 'kv.yaml': definition }), 'kv.yaml')
  const [dir, root] = [projectWith({}), projectWith({})]
  const planned = seedsWith(system, failsAgain)
  const doRuns: DoRuns = async ({ onFinished }) => {
    const { simulated: _simulated, ...failed } = await simulate(seedsWith(system, true).at(0))
    await onFinished({ ...failed, plan: planned.at(0).plan })
  }
  const wasExplained: unknown[] = []
  const task: Task = {
    name: 'shrink',
    precedesStoring: true,
    isDue: () => true,
    async run(finding, { failedRuns }) {
      wasExplained.push(failedRuns.firstOf(finding)?.simulated?.isExplained ?? false)
      return []
    },
  }
  const settings = { system, bug: undefined, signal: new AbortController().signal, doRuns }
  const campaign = new Campaign({ ...settings, dir, root, modes: ['sim'], policy: { ...policies.test, tasks: [task] } })
  await Array.fromAsync(loop(campaign, [{ planned }]))
  expect(wasExplained).toEqual([false])
  return { ...campaign.close(), root }
}

test('a failed run is explained after the task that precedes its storing', async () => {
  const { crash, root, summary } = await campaignWith({ failsAgain: true })
  expect([crash, summary.exitCode]).toEqual([undefined, 1])
  expect(listRuns(root)).toEqual([readFindings(root)[0]?.example.run])
  expect(cluesIn(readWithoutHistory(join(root, 'latest')).outcome)?.sources).not.toEqual([])
})

test('a failure that does not repeat then is no finding, and no pass', async () => {
  const { crash, root, summary } = await campaignWith({ failsAgain: false })
  expect([crash, summary.exitCode, summary.unrepeatedFailure]).toEqual([undefined, 3, expect.stringContaining('-7')])
  expect([summary.findings, readFindings(root), listRuns(root)]).toEqual([[], [], []])
})
