import { describe, expect, test } from 'vitest'
import type { FileCall, StepObserver } from '../../cluster/interfaces/disk-steps.ts'
import type { EventWithoutTime } from '../../cluster/interfaces/events.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { SharedControls } from '../faults/shared-controls.ts'
import { StepDeaths } from './step-deaths.ts'

/** The node n1, whose disk work the test imitates. `actions` has the uses of its controls. */
function watchedNode({ leader }: { leader?: string } = {}) {
  const clock = new Scheduler()
  const observers = new Map<string, StepObserver | undefined>()
  const actions: string[] = []
  const controls = {
    diskSteps: { watch: observers.set.bind(observers) },
    crash: { kill: () => void actions.push('kill'), restart: () => void actions.push('restart') },
    power: { cut: (_node: string, undoesNames?: boolean) => void actions.push(undoesNames ? 'names' : 'power') },
  }
  const shared = new SharedControls(controls)
  const deaths = new StepDeaths({ system: { controls, leader: () => leader }, clock, shared })
  const wait = (ms: number): void => clock.runUntil(clock.monotonicUs() + ms * 1000)

  function emit(event: EventWithoutTime): void {
    for (const observer of [shared, deaths]) observer.observe({ ...event, timeUs: clock.monotonicUs() })
  }

  /** Makes calls such as `write log, sync log`, and returns the step at which the node must die. */
  function work(calls: string): string | undefined {
    for (const [kind, file] of calls.split(', ').map((call) => call.split(' '))) {
      const step = observers.get('n1')?.({ kind, file } as FileCall)
      if (step !== undefined) return step
    }
    return undefined
  }

  function die(crashPoint: string | undefined, lostBytes = 0): void {
    wait(0)
    emit({ type: 'node-dead', node: 'n1', wanted: true, how: '', lostBytes, ...(crashPoint && { crashPoint }) })
    wait(50)
  }

  /** Repeats the calls, and restarts the node after each death. Returns the steps of those deaths. */
  function repeat(calls: string, { isServing = true } = {}): string[] {
    return Array.from({ length: 100 }, () => {
      const step = work(calls)
      if (step === undefined) return []
      die(step)
      emit(ready)
      if (isServing) deaths.acknowledged()
      return step
    }).flat()
  }
  return { actions, deaths, observers, shared, wait, emit, work, die, repeat }
}

const ready = { type: 'node-ready', node: 'n1' } as const
const firstStep = { draw: 0, nth: 1 }
const append = 'write log, sync log'

describe('the name of a step', () => {
  test.each([
    ['write wal/0017.log, sync wal/0017.log', 1, 'between write wal/*.log and sync wal/*.log'],
    ['sync log, open tmp', 1, 'after sync log and open tmp'],
    ['rename tmp, sync ., write log', 1, 'between rename tmp and sync directory'],
    ['rename tmp, sync ., write log', 2, 'between rename tmp and write log'],
  ])('in %s, step %i is %s', (calls, nth, name) => {
    const { deaths, work } = watchedNode()
    deaths.begin(['n1'], 'kill', { draw: 0, nth })
    expect(work(calls)).toBe(`${name}, while running`)
  })

  test.each([
    ['leading', { leader: 'n1' }, 0],
    ['catching up', {}, 999],
    ['running', {}, 1000],
  ])('has the role %s, with %j and %i ms after a pause', (role, cluster, ms) => {
    const { deaths, emit, wait, work } = watchedNode(cluster)
    deaths.begin(['n1'], 'kill', firstStep)
    emit({ type: 'node-resumed', node: 'n1' })
    wait(ms)
    expect(work(append)).toBe(`between write log and sync log, while ${role}`)
  })
})

test.each([
  ['kill', 'kill'],
  ['power', 'power'],
  ['names', 'names'],
] as const)('the death %s is followed by a restart, and counts as a hit', (death, action) => {
  const { actions, deaths, die, work } = watchedNode()
  const fault = deaths.begin(['n1'], death, firstStep)
  const step = work(append)
  die(step)
  expect(actions).toEqual([action, 'restart'])
  expect(fault.evidence()).toEqual({ effect: 'n1 died at 1 of 1 disk step', diskSteps: { seen: [step], hit: [step] } })
})

test('a kill that comes too late for its step has no effect', () => {
  const { deaths, die, work } = watchedNode()
  const fault = deaths.begin(['n1'], 'kill', firstStep)
  const step = work(append)
  die(undefined)
  expect(fault.evidence()).toEqual({ diskSteps: { seen: [step], hit: [] } })
})

test('a node stays dead while another fault holds it dead', () => {
  const { actions, deaths, die, shared, work } = watchedNode()
  deaths.begin(['n1'], 'kill', firstStep)
  const step = work(append)
  shared.begin({ control: 'crash' }, { nodes: ['n1'], links: [], text: 'n1' })
  die(step)
  expect(actions).toEqual(['kill'])
})

test('no node is restarted after the end of the run', () => {
  const { actions, deaths, die, wait, work } = watchedNode()
  deaths.begin(['n1'], 'kill', firstStep)
  const step = work(append)
  wait(0)
  deaths.stop()
  die(step)
  expect(actions).toEqual(['kill'])
})

test('a node is watched until the last of its faults has ended', () => {
  const { deaths, observers } = watchedNode()
  const faults = [0, 1].map((draw) => deaths.begin(['n1'], 'kill', { draw }))
  const isWatched = faults.map((fault) => {
    fault.end()
    return observers.get('n1') !== undefined
  })
  expect(isWatched).toEqual([true, false])
})

test('each step is hit once in a round of 30 s, also by a later fault', () => {
  const { deaths, repeat, wait } = watchedNode()
  const steps = ['between sync log and write log, while running', 'between write log and sync log, while running']
  const fault = deaths.begin(['n1'], 'kill', { draw: 0 })
  expect(repeat(append).sort()).toEqual(steps)
  fault.end()
  deaths.begin(['n1'], 'kill', { draw: 1 })
  expect(repeat(append)).toEqual([])
  wait(30_000)
  expect(repeat(append).sort()).toEqual(steps)
})

test.each([
  ['write log', ['kill', 'power']],
  ['sync log', ['power', 'kill']],
])('with power cuts, the node dies before %s in both ways: %j', (call, ways) => {
  const { actions, deaths, repeat } = watchedNode()
  deaths.begin(['n1'], 'power', { draw: 0 })
  repeat(call)
  expect(actions.filter((action) => action !== 'restart')).toEqual(ways)
})

test('after six deaths in a row, the next one waits for an acknowledged write', () => {
  const { deaths, repeat } = watchedNode()
  const calls = [...'ghijklmnop'].map((file) => `write ${file}`).join(', ')
  deaths.begin(['n1'], 'kill', { draw: 0 })
  expect(repeat(calls, { isServing: false })).toHaveLength(6)
  deaths.acknowledged()
  expect(repeat(calls)).not.toEqual([])
})

test.each([
  ['after its next append to a torn file', 7, 'write log', 'between sync log and write log, while running'],
  ['no more if the cut has lost nothing', 0, 'write log', undefined],
  ['no more if it rewrites the file', 7, 'rename log', undefined],
])('after a power cut, a node dies %s', (_when, lostBytes, nextCall, step) => {
  const { deaths, die, emit, work } = watchedNode()
  deaths.begin(['n1'], 'power', firstStep)
  die(work(append), lostBytes)
  emit(ready)
  expect(work(`${append}, ${nextCall}`)).toBe(step)
})

test('a wiped node passes all steps until it has been ready', () => {
  const { deaths, emit, work } = watchedNode()
  deaths.begin(['n1'], 'kill', firstStep)
  emit({ type: 'member', node: 'n1', state: 'wiped', why: '' })
  expect(work('write log, write vote')).toBeUndefined()
  emit(ready)
  expect(work('write log, write vote')).toBe('between write log and write vote, while running')
})
