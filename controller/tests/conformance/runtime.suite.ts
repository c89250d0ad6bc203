/** The contract of `cluster/interfaces/runtime.ts`, which every runtime must keep. The system must serve `register`, and survive kills and pauses. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import type { Reply, Request } from '../../../cluster/interfaces/operation.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import { SharedControls } from '../../../nemesis/faults/shared-controls.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { builtInFaults } from '../../../nemesis/registry.ts'
import { setupOf } from '../../../nemesis/setup.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { subjectOf, supportOf } from '../../planning/inputs/subject.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { runSimulated } from '../../run/simulate/simulate.ts'

/** A system that has been created, in real or in simulated time. */
interface Created {
  readonly system: System
  until(isReached: () => boolean): Promise<unknown>
  /** Lets some time pass. */
  wait(): Promise<unknown>
}

/** `options` is called when the first test begins. */
export function runtimeSuite(name: string, options: () => Omit<PlanOptions, 'seed'>, tags: string[] = []): void {
  describe(`the runtime of ${name}`, { tags }, () => {
    let directory = ''
    const events: SystemEvent[] = []
    let given: PlanOptions
    let created: Created
    let isSupported: (fault: string) => boolean

    async function result<T>(operation: (done: (value: T) => void) => void): Promise<T> {
      const got: T[] = []
      operation((value) => got.push(value))
      await created.until(() => got.length > 0)
      expect(got).toHaveLength(1)
      return got[0] as T
    }

    /** Runs a control, and waits for the event that reports it. */
    async function reported(type: SystemEvent['type'], control: () => void): Promise<SystemEvent | undefined> {
      const since = events.length
      const found = () => events.slice(since).find((event) => event.type === type)
      control()
      await created.until(() => found() !== undefined)
      return found()
    }

    async function call(node: string, request: Request, timeoutMs = 5000): Promise<Reply> {
      const connection = created.system.connect(node)
      const reply = await result<Reply>((done) => connection.call(request, timeoutMs, done))
      connection.close()
      return reply
    }

    /** Only a leader may serve, and there may be none yet. */
    async function served(request: Request): Promise<Reply | undefined> {
      for (let round = 0; round < 300; round++) {
        for (const node of created.system.nodes) {
          const reply = await call(node, request)
          if (reply.type === 'ok') return reply
        }
        await created.wait()
      }
      return undefined
    }

    beforeAll(async () => {
      given = { ...options(), seed: 'v6-plain-1', workload: 'register' }
      const plan = planOf({ ...given, faults: [] })
      const whyNot = supportOf(subjectOf(given), plan.system)
      isSupported = (fault) => whyNot(fault) === undefined
      // A clock needs a trial start, and nodes that were started for it.
      const planned = Object.keys(builtInFaults).filter((fault) => fault !== 'clock' || given.isSimulated)
      const faults = planned.filter(isSupported).map((fault) => ({ fault, target: { pick: 'one', draw: 0 } }))
      const timed = faults.map((fault, at) => ({ ...fault, id: `f${at}`, begin: { atMs: 0 }, forMs: 1 }))
      directory = mkdtempSync(join(tmpdir(), 'faultline-runtime-'))
      created = await create({ ...plan, faults: timed }, given, directory)
      created.system.subscribe((event) => events.push(event))
      expect(await result((done) => created.system.start(done))).toBeUndefined()
    })

    afterAll(async () => {
      if (created) await result<void>((done) => created.system.stop(done))
      rmSync(directory, { recursive: true, force: true })
    })

    test('serves a write, and reads it back', async () => {
      expect(await served({ f: 'write', key: 'k1', value: 7 })).toMatchObject({ type: 'ok' })
      expect(await served({ f: 'read', key: 'k1' })).toMatchObject({ type: 'ok', output: { value: 7 } })
    })

    test('has the controls for each fault that it claims', () => {
      const { controls } = created.system
      const shared = new SharedControls(controls)
      const missing = Object.values(builtInFaults).flatMap((fault) => {
        if (fault.name === 'clock' && !given.isSimulated) return []
        const picks = Object.keys(fault.picks).filter((pick) => isSupported(`${fault.name}:${pick}`))
        const isThere = (pick: string): boolean =>
          'code' in fault ? controls.crash?.stop !== undefined : shared.supports(fault.action({ pick, draw: 0 }))
        return picks.filter((pick) => !isThere(pick)).map((pick) => `${fault.name}:${pick}`)
      })
      expect(missing).toEqual([])
    })

    test('a killed node serves nothing until it is restarted', async () => {
      const { controls, nodes } = created.system
      const node = nodes[0]!
      expect(await reported('node-dead', () => controls.crash?.kill(node))).toMatchObject({ node, wanted: true })
      expect((await call(node, { f: 'read', key: 'k1' }, 200)).type).not.toBe('ok')
      expect(await reported('node-ready', () => controls.crash?.restart(node))).toMatchObject({ node })
      expect(await served({ f: 'read', key: 'k1' })).toMatchObject({ output: { value: 7 } })
    })

    test('a write to a paused node is indeterminate', async () => {
      const { controls, nodes } = created.system
      const node = nodes[0]!
      expect(await reported('node-paused', () => controls.pause?.pause(node))).toMatchObject({ node })
      expect((await call(node, { f: 'write', key: 'k2', value: 1 }, 200)).type).toBe('info')
      expect(await reported('node-resumed', () => controls.pause?.resume(node))).toMatchObject({ node })
    })

    test('cuts and heals a link exactly if it claims partitions', async () => {
      const { controls, links } = created.system
      const [link] = links
      expect(link !== undefined && controls.links !== undefined).toBe(isSupported('partition'))
      if (link === undefined) return
      expect(await reported('link-cut', () => controls.links?.cut([link]))).toMatchObject({ link })
      expect(await reported('link-healed', () => controls.links?.heal([link]))).toMatchObject({ link })
    })

    test('reports its events in order of time, and no failure of the tester', () => {
      const times = events.map(({ timeUs }) => timeUs)
      expect(times).toEqual(times.toSorted((a, b) => a - b))
      expect(events.filter(({ type }) => type === 'harness')).toEqual([])
    })

    test('can be stopped twice', async () => {
      await result<void>((done) => created.system.stop(done))
      await result<void>((done) => created.system.stop(done))
    })
  })
}

/** The further contract of a simulated runtime. */
export function simulationSuite(name: string, options: () => Omit<PlanOptions, 'seed'>): void {
  runtimeSuite(name, () => ({ ...options(), isSimulated: true }))

  test(`the runtime of ${name} repeats a run exactly, also while it is observed`, { tags: ['slow'] }, async () => {
    const planFor = (seed: string) => planOf({ ...options(), seed, isSimulated: true, durationMs: 6000, clients: 3 })
    const plain = await runSimulated(planFor('v6-plain-1'))
    const observed = await runSimulated(planFor('v6-plain-1'), {
      hashes: true,
      onMessage() {},
      keepsMessagesAt: [0],
    })
    expect([observed.history, observed.events]).toEqual([plain.history, plain.events])
    expect((await runSimulated(planFor('v6-plain-1'), { hashes: true })).digest).toBe(observed.digest)
    expect((await runSimulated(planFor('v6-plain-2'), { hashes: true })).digest).not.toBe(observed.digest)
  })
}

async function create(plan: Plan, { inline, isSimulated }: PlanOptions, directory: string): Promise<Created> {
  const { system: kind, workload } = partsOf(plan, inline)
  const setup = setupOf(plan, workload, builtInFaults)
  if (!isSimulated) {
    const places = { directory: join(directory, 'nodes'), logDirectory: directory }
    return {
      system: await runtimeOf(plan.system.name, kind, 'real').create({ ...setup, ...places, clock: realClock() }),
      until: (isReached) => vi.waitUntil(isReached, { interval: 5, timeout: 60_000 }),
      wait: () => new Promise((resolve) => setTimeout(resolve, 100)),
    }
  }
  const simulation = await runtimeOf(plan.system.name, kind, 'sim').create({ ...setup, world: {}, durationMs: 0 })
  const until = async (isReached: () => boolean) => simulation.runUntil(isReached)
  return {
    system: simulation.system,
    until,
    wait() {
      let isOver = false
      simulation.clock.after(100_000, () => {
        isOver = true
      })
      return until(() => isOver)
    },
  }
}
