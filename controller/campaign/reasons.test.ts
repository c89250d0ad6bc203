/** What a campaign prints and writes about its result is true, and each run that it names can be repeated. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { expect, onTestFinished, test, vi } from 'vitest'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import { listRuns, readRun } from '../../results/store/load.ts'
import { readCampaign } from '../../results/text/campaign/of-campaign.ts'
import type { PlanOptions } from '../planning/inputs/options.ts'
import { plansOfCommand } from '../planning/planner/commands.fixture.ts'
import { doRunsHere } from '../run/parallel/do-runs.ts'
import { Campaign } from './campaign.ts'
import { endCampaign, runParts } from './loop.fixture.ts'
import { policies } from './policy.ts'
import { simulatedRuns } from './schedule/planned-runs.ts'

const small = { seed: 'v6-plain-1', nodes: 3, clients: 2, durationMs: 1_000, faults: [] }

/** As `simulate --runs COUNT`. The clock of its budget stands still, so a search gets no time. */
async function simulated(given: Partial<PlanOptions>, count: number, policy = policies.campaign) {
  const base = freshRoot()
  const [dir, root] = [join(base, 'night'), join(base, 'runs')]
  for (const each of [dir, root]) mkdirSync(each)
  const log = vi.spyOn(console, 'log').mockImplementation(() => undefined)
  onTestFinished(() => {
    log.mockRestore()
    rmSync(base, { recursive: true })
  })
  const planned = simulatedRuns({ ...small, ...given }, count)
  const { signal } = new AbortController()
  const settings = { system: planned.system, bug: undefined, policy, jobs: 1, doRuns: doRunsHere, nowMs: () => 0 }
  const campaign = new Campaign({ ...settings, dir, root, signal, modes: ['sim'] })
  await runParts(campaign, { planned })
  const exitCode = endCampaign(campaign)
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8')
  return { exitCode, out: stripVTControlCharacters(log.mock.calls.join('\n')), read, root, summary: readCampaign(dir)! }
}

test('a campaign with too many vacuous runs says so, with the whole command of one', async () => {
  const { exitCode, out, read, summary } = await simulated(
    { seed: 'v6-1', faults: ['kill', 'pause'], workloadOptions: { rate: 1 } },
    1,
  )
  const { repeat = '' } = summary.runs[0]!
  expect([exitCode, repeat]).toEqual([2, expect.stringContaining('--start-with')])
  expect(out).toContain('The campaign has not passed: 1 of 1 simulated run was vacuous, which is more than a tenth')
  expect(out).toMatch(/^vacuous +seed v6-1 \(with added options\): .*too few/im)
  for (const text of [out, read('summary.md'), read('junit.xml')]) expect(text).toContain(repeat)
  for (const file of ['summary.md', 'index.html']) expect(read(file)).toContain('1 of 1 simulated run was vacuous')
})

test('a campaign that passes gives no such reason', async () => {
  const { exitCode, out } = await simulated({ durationMs: 2_000 }, 1)
  expect([exitCode, out]).toEqual([0, expect.not.stringMatching(/not passed|vacuous|not stored/)])
})

test('the failed runs that are not stored are counted, and each has its command', { tags: ['slow'] }, async () => {
  const { out, read, root, summary } = await simulated({ system: 'stale-replica', durationMs: 3_000 }, 3)
  const stored = listRuns(root).map((name) => readRun(join(root, name)).plan)
  expect([summary.outcomes, stored.length]).toEqual([{ illegal: 3 }, 1])
  expect(out).toMatch(/^2 of 3 failed runs are not stored; .*summary\.md$/m)
  const [, commands = ''] = read('summary.md').split('2 of 3 failed runs are not stored')
  const others = [...commands.matchAll(/^npx faultline (.*)/gm)].flatMap(([, line]) => plansOfCommand(line!.split(' ')))
  expect([...stored, ...others].map(({ seed }) => seed).sort()).toEqual(['v6-plain-1', 'v6-plain-2', 'v6-plain-3'])
})

test('a campaign that does not search never says that it is shrinking', async () => {
  // The first line of progress is printed at once. The timer of the next one could not be cleared, so it is not started.
  const { setTimeout: start } = globalThis
  vi.stubGlobal('setTimeout', (show: () => void, ms: number) => {
    if (ms === 10_000) return show()
    return ms === 20_000 ? undefined : start(show, ms)
  })
  onTestFinished(() => void vi.unstubAllGlobals())
  const { out } = await simulated({ system: 'stale-replica' }, 3, policies.simulate)
  expect(out).toMatch(/^preparing the reproducer of stale-replica/m)
  expect(out).not.toMatch(/^shrinking|is not shrunk/m)
})

test('a named fault that took effect only in liveness checks is not said to have had none', async () => {
  const given = { system: 'raft-kv-blind', seed: 'v6-10', faults: ['partition', 'kill'], durationMs: 2_000 }
  const { exitCode, out, read } = await simulated(given, 1)
  expect([exitCode, out]).toEqual([
    2,
    expect.stringContaining('the fault kill had no effect outside of liveness checks'),
  ])
  expect(out + read('summary.md')).not.toContain('never took effect')
})
