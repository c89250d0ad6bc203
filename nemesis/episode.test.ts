/** Whole episodes on simulated nodes: clients, faults, heal, recovery, final reads, verdict. */

import { check } from 'porcupine-ts'
import { type HistoryEvent, pairs } from 'porcupine-ts/formats'
import { isModelName, models } from 'porcupine-ts/models'
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../cluster/base/random.ts'
import { LeaderTracker } from '../cluster/interfaces/events.ts'
import type { NodeProgram } from '../cluster/interfaces/program/program.ts'
import { Scheduler } from '../cluster/runtimes/sim/scheduler.ts'
import { programs, SimSystem } from '../cluster/systems/raft-kv.fixture.ts'
import { caseCount } from '../scripts/case-count.ts'
import { register } from '../workloads/built-in/kv.ts'
import { History } from '../workloads/clients/history.ts'
import { interpret } from '../workloads/clients/interpreter.ts'
import { workloadOptions } from '../workloads/definition/options.ts'
import { kvWorkloads, workloadNamed } from '../workloads/index.ts'
import { drawFaults } from './draw.ts'
import type { FaultEvidence, Recovery } from './plan/plan.ts'
import { probesOf } from './recovery/baseline.ts'
import { checkRecovery } from './recovery/recovery.ts'
import { basicFaults as faults } from './registry.ts'
import { Schedule } from './schedule.ts'

interface Episode {
  readonly program: NodeProgram
  readonly nodes: number
  readonly links?: 'peers' | 'clients'
  readonly options?: Readonly<Record<string, unknown>>
  readonly workload: string
  readonly seed: string
  readonly durationMs?: number
  /** Default: all faults. */
  readonly faultNames?: readonly string[]
}

interface Result {
  readonly events: readonly HistoryEvent[]
  readonly evidence: readonly FaultEvidence[]
  readonly recovery: Recovery | undefined
  readonly verdict: string
  /** Nodes that died without being killed by a fault. */
  readonly crashes: readonly string[]
}

function runEpisode(episode: Episode): Result {
  const { program, nodes, links = 'peers', options = {}, workload: name, seed, durationMs = 10_000 } = episode
  const { faultNames = Object.keys(faults) } = episode
  const random = seededRandom(seed)
  const clock = new Scheduler()
  const ids = Array.from({ length: nodes }, (_, index) => `n${index + 1}`)
  const system = new SimSystem({ program, nodes: ids, options, scheduler: clock, random: random.fork('system'), links })
  const workload = workloadNamed(name)
  const drawn = workloadOptions(workloadNamed(name))
  const leaders = new LeaderTracker()
  system.subscribe((event) => leaders.observe(event))
  let phase = 'start'
  const until = (wanted: string): void => {
    for (let step = 0; phase !== wanted; step++) {
      if (step > 5_000_000 || !clock.step()) throw new Error(`it never came to ${wanted}`)
    }
  }
  const enter = (next: string) => (): void => {
    phase = next
  }
  system.start(enter('started'))
  until('started')
  const startUs = clock.monotonicUs()
  const crashes: string[] = []
  system.subscribe((event) => {
    if (event.type === 'node-dead' && !event.wanted) crashes.push(`${event.node}: ${event.how}`)
  })
  const history = new History({
    clock,
    startUs,
    clients: 5,
    sink: ({ type, f }) => {
      if (type === 'ok' && f !== 'read') schedule.acknowledged()
    },
  })
  const shared = { system, clock, clients: 5, opTimeoutMs: 500, history, leaders }
  const planned = drawFaults({ faults: faultNames, random: random.fork('nemesis'), durationMs, nodes })
  const schedule = new Schedule({ known: faults, faults: planned, system, clock, startUs })
  const main = interpret({
    ...shared,
    random: random.fork('main'),
    generator: workload.generator(drawn, random.fork('ops')),
    done: enter('worked'),
  })
  clock.after(durationMs * 1000, () => {
    schedule.heal()
    main.stop()
  })
  until('worked')
  let recovery: Recovery | undefined
  checkRecovery({
    ...probesOf({ opTimeoutMs: 1000 }, register, ['write', 'read']),
    system,
    clock,
    boundMs: 10_000,
    done: (result) => {
      recovery = result
      phase = 'recovered'
    },
  })
  until('recovered')
  const final = workload.final?.(drawn, random.fork('final'), history.events, nodes)
  if (final !== undefined) {
    interpret({ ...shared, random: random.fork('last'), generator: final, done: enter('over') })
    until('over')
  }
  schedule.stop()
  if (!isModelName(workload.modelName)) throw new Error(`no model ${workload.modelName}`)
  const { verdict } = check(models[workload.modelName], pairs(history.events).operations)
  return { events: history.events, evidence: schedule.evidence(), recovery, verdict, crashes }
}

const names = Object.keys(kvWorkloads)
const seeds = ['1', '2', '3'].slice(0, caseCount(3))
const effective = (evidence: readonly FaultEvidence[]) =>
  new Set(evidence.filter(({ effect }) => effect !== undefined).map(({ planned }) => planned.fault))
const effects = (evidence: readonly FaultEvidence[]) => evidence.filter(({ effect }) => effect !== undefined).length

describe.each(names)('%s', (workload) => {
  test('a correct cluster passes under all faults, and recovers', { tags: ['slow'] }, () => {
    for (const seed of seeds) {
      const { verdict, evidence, recovery, events, crashes } = runEpisode({
        program: programs['raft-kv'],
        nodes: 5,
        workload,
        seed,
      })
      expect([verdict, crashes]).toEqual(['valid', []])
      expect(effects(evidence)).toBeGreaterThan(1)
      expect(recovery?.caughtUpMs).toBeLessThan(10_000)
      expect(events.filter(({ type }) => type === 'ok').length).toBeGreaterThan(200)
    }
  })

  test('a single copy passes under all faults, even when it is cut off from its clients', () => {
    // It takes no snapshots, so crash points of snapshots are never reached.
    const faultNames = Object.keys(faults).map((name) => (name === 'crash-point' ? 'crash-point:after-sync' : name))
    const copy = { program: programs['single-copy'], nodes: 1, links: 'clients', faultNames, workload } as const
    for (const seed of seeds) {
      const { verdict, evidence, crashes } = runEpisode({ ...copy, seed, durationMs: 20_000 })
      expect([verdict, crashes]).toEqual(['valid', []])
      expect(effective(evidence)).toEqual(new Set(Object.keys(faults)))
    }
  })

  test('a replica that answers stale reads gives an illegal history', () => {
    expect(runEpisode({ program: programs['stale-replica'], nodes: 3, workload, seed: '1' }).verdict).toBe('illegal')
  })

  test('the same seed gives the same history and evidence, byte by byte', { tags: ['slow'] }, () => {
    const bytes = (seed: string) =>
      JSON.stringify(runEpisode({ program: programs['raft-kv'], nodes: 3, workload, seed, durationMs: 6000 }))
    expect(bytes('a')).toBe(bytes('a'))
    expect(bytes('a')).not.toBe(bytes('b'))
  })
})

test.each(Object.keys(faults))(
  'a correct cluster passes under %s alone, which takes effect',
  { tags: ['slow'] },
  (fault) => {
    for (const [seed, nodes] of [
      ['1', 3],
      ['2', 5],
    ] as const) {
      const options = { snapshotEvery: 40, keepEntries: 10, maxEntriesPerAppend: 4 }
      const episode = { program: programs['raft-kv'], nodes, options, workload: 'append', faultNames: [fault], seed }
      const { verdict, evidence, recovery, crashes } = runEpisode(episode)
      expect([verdict, crashes]).toEqual(['valid', []])
      expect(effective(evidence)).toEqual(new Set([fault]))
      expect(recovery?.caughtUpMs).toBeLessThan(10_000)
    }
  },
)
