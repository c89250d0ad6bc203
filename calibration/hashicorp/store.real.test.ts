/** Simulates the unchanged hashicorp/raft and Bolt. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { hasGo } from '../../cluster/definitions/project/go/go.fixture.ts'
import { differences } from '../../controller/run/simulate/differences.ts'
import { closeIdleProcesses, runSimulated, type SimulatedRun } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'

const stored: Plan = JSON.parse(readFileSync(join(import.meta.dirname, 'deposed-leader.json'), 'utf8'))
const plan: Plan = { ...stored, system: { ...stored.system, name: join(import.meta.dirname, 'kv.yaml') } }
const hasLibraries = existsSync('/usr/share/gocode/src/github.com/hashicorp/raft-boltdb')

describe.skipIf(!hasGo || !hasLibraries)("hashicorp/raft (needs go, and Debian's packages)", () => {
  // The bug needs one of two cases of a select, and another Go or faultline may draw the other one for the stored seed.
  test("a deposed leader sends its successor's entries in its own term, and a new process repeats that", async () => {
    for (let seed = Number(plan.seed); seed < 20; seed++) {
      const seeded = { ...plan, seed: String(seed) }
      const run = await runSimulated(seeded)
      if (run.outcome.outcome !== 'invariant') continue
      expect(run.outcome.failures.map(({ name }) => name)).toEqual(['leader-append-only'])
      const again = await runSimulated(seeded, { inNewProcess: true })
      return expect([differences(run, again), again.digest]).toEqual([[], run.digest])
    }
    expect.fail('no seed shows the bug')
  })

  test('100 seeds repeat in another process, in the reverse order', { tags: ['long'] }, async () => {
    const { scenarios: _none, ...calm } = plan
    const faults = ['kill', 'power'].map((fault, at) => ({
      id: `f${at}`,
      fault,
      target: { pick: 'leader', draw: 0 },
      begin: { atMs: 200 + 2500 * at },
      forMs: 300,
    }))
    const plans = Array.from({ length: 100 }, (_none, seed) => ({
      ...calm,
      seed: `r${seed}`,
      durationMs: 3500,
      faults,
    }))
    const runs: SimulatedRun[] = []
    for (const each of plans) runs.push(await runSimulated(each))
    expect(new Set(runs.map(({ digest }) => digest)).size).toBe(100)
    closeIdleProcesses()
    for (const each of plans.toReversed()) {
      const [again, run] = [await runSimulated(each), runs.pop()!]
      expect([differences(run, again), again.digest], each.seed).toEqual([[], run.digest])
    }
  })
})
