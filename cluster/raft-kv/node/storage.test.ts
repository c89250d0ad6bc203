import { expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { type Random, seededRandom } from '../../base/random.ts'
import { frame } from '../../machine/disk/records.ts'
import { Scheduler } from '../../runtimes/sim/scheduler.ts'
import type { Entry, HardState, LogPosition, Snapshot, SnapshotChunk } from '../raft/message.ts'
import { SimDisk } from '../sim/disk.ts'
import { type Recovered, Storage } from './storage.ts'

const entry = (index: number, term: number): Entry => ({ index, term, kind: 'command', payload: `${term}.${index}` })

interface State {
  readonly hardState: HardState
  readonly snapshot: Snapshot | undefined
  readonly entries: readonly Entry[]
}

const nothing: State = { hardState: { term: 0, vote: undefined }, snapshot: undefined, entries: [] }

test.each(['is killed', 'loses power', 'is killed or loses power'])(
  'a node that %s at any moment recovers all synced writes, and the current write completely, partly or not at all',
  (how) => {
    const seen = { partlyWritten: 0, repaired: 0 }
    for (let seed = 0; seed < caseCount(800); seed++) {
      const random = seededRandom(seed)
      const scheduler = new Scheduler()
      const disk = new SimDisk(scheduler, random.fork('disk'))
      let legal = [nothing]
      for (let start = 0; start < 4; start++) {
        const storage = new Storage(disk.open((run) => run()))
        const { droppedBytes, ...found } = open(storage, scheduler)
        expect(legal, `seed ${seed}, start ${start}`).toContainEqual(found)
        if (legal.indexOf(legal.find((state) => JSON.stringify(state) === JSON.stringify(found)) ?? nothing) > 0)
          seen.partlyWritten++
        if (droppedBytes > 0) seen.repaired++
        const legalNow = work(storage, found, random.fork(`work ${start}`))
        scheduler.runUntil(scheduler.monotonicUs() + random.between(0, 12_000))
        legal = legalNow()
        if (how === 'is killed' || (how !== 'loses power' && random.chance(0.5))) disk.kill()
        else disk.cutPower()
        scheduler.runUntil(scheduler.monotonicUs() + 1_000_000)
      }
    }
    // Otherwise the kills never interrupted a write, and the test would prove nothing.
    expect(seen.partlyWritten).toBeGreaterThan(caseCount(160))
    expect(seen.repaired).toBeGreaterThan(caseCount(16))
  },
)

test('recovered data survives a loss of power, even if the node was killed before it had synced that data', () => {
  let unsynced = 0
  for (let seed = 0; seed < 100; seed++) {
    const scheduler = new Scheduler()
    const disk = new SimDisk(scheduler, seededRandom(seed))
    const first = new Storage(disk.open((run) => run()))
    open(first, scheduler)
    let isSynced = false
    first.write({ hardState: { term: 1, vote: 'n1' }, entries: [entry(1, 1), entry(2, 1)], chunk: undefined }, () => {
      isSynced = true
    })
    scheduler.runUntil(scheduler.monotonicUs() + 40)
    disk.kill()
    const found = open(new Storage(disk.open((run) => run())), scheduler)
    if (!isSynced && found.entries.length > 0) unsynced++
    disk.cutPower()
    const { droppedBytes: _droppedBytes, ...again } = open(new Storage(disk.open((run) => run())), scheduler)
    expect({ ...again, droppedBytes: found.droppedBytes }).toEqual(found)
  }
  expect(unsynced).toBeGreaterThan(20)
})

test('damage in the middle of the log is an error and does not shorten the log', () => {
  const scheduler = new Scheduler()
  const disk = new SimDisk(scheduler, seededRandom(1)).open((run) => run())
  const storage = new Storage(disk)
  open(storage, scheduler)
  storage.write(
    { hardState: { term: 1, vote: 'n1' }, entries: [entry(1, 1), entry(2, 1)], chunk: undefined },
    () => undefined,
  )
  disk.read('wal-0', 0, 1000, () => undefined)
  scheduler.runUntil(1_000_000)
  disk.read('wal-0', 0, 1000, (_error, bytes) => {
    bytes[12] = bytes[12]! ^ 1
    disk.truncate('wal-0', 0, () => disk.append('wal-0', bytes, () => undefined))
  })
  scheduler.runUntil(2_000_000)
  expect(() => open(new Storage(disk), scheduler)).toThrow('wal-0: the record at byte 0 does not match its checksum')
})

test.each([
  ['of the first version opens', [{ index: 3, term: 1, payload: '[]' }], { index: 3, term: 1, chunks: ['[]'] }],
  [
    'of a later version is an error',
    [{ version: 3, index: 3, term: 1 }, []],
    /a newer version .* \(version 3 instead of 2\)/,
  ],
])('a snapshot %s', (_title, records, expected) => {
  const scheduler = new Scheduler()
  const disk = new SimDisk(scheduler, seededRandom(1)).open((run) => run())
  disk.append('snapshot', frame(records.map((record) => JSON.stringify(record))), () => undefined)
  scheduler.runUntil(1_000_000)
  const found = () => open(new Storage(disk), scheduler).snapshot
  if (expected instanceof RegExp) expect(found).toThrow(expected)
  else expect(found()).toEqual(expected)
})

function open(storage: Storage, scheduler: Scheduler): Recovered {
  let result: Recovered | Error | undefined
  storage.open((error, found) => {
    result = error ?? found
  })
  scheduler.runUntil(scheduler.monotonicUs() + 100_000)
  if (result instanceof Error) throw result
  if (!result) throw new Error('open did not call back')
  return result
}

/** Writes and compacts as a node does. The returned function lists the states that a kill at that moment may leave. */
function work(storage: Storage, start: State, random: Random): () => State[] {
  let legal = [start]
  const underWay: UnderWay = { taken: undefined, received: undefined }
  const go = (state: State): void => {
    legal = [state]
    const step = draw(state, underWay, random)
    legal = step.states
    step.run(storage, (error) => {
      if (error) throw error
      go(step.states.at(-1)!)
    })
  }
  go(start)
  return () => legal
}

interface Step {
  /** All states that a kill during the step may leave, from the one before it to the one after it. */
  readonly states: State[]
  readonly run: (storage: Storage, done: (error?: Error) => void) => void
}

/** The snapshots that are being written, and the number of their chunks on disk. */
interface UnderWay {
  taken: (Snapshot & { written: number }) | undefined
  received: (Snapshot & { written: number }) | undefined
}

function draw(before: State, underWay: UnderWay, random: Random): Step {
  const { hardState, snapshot, entries } = before
  const last = entries.at(-1)?.index ?? snapshot?.index ?? 0
  if (random.chance(0.4) && (underWay.taken || entries.length > 0)) {
    underWay.taken ??= { ...drawSnapshot(random.pick(entries), random), written: 0 }
    const { chunk, complete } = nextChunk(underWay.taken)
    if (!complete) return { states: [before], run: (storage, done) => storage.compact(chunk, done) }
    underWay.taken = undefined
    const after = { hardState, snapshot: complete, entries: entries.filter(({ index }) => index > complete.index) }
    return { states: [before, after], run: (storage, done) => storage.compact(chunk, done) }
  }
  const term = hardState.term + (random.chance(0.3) ? 1 : 0)
  const promoted = { ...before, hardState: { term, vote: random.pick(['n1', 'n2', undefined]) } }
  if (random.chance(0.2)) {
    // A snapshot from the leader, which ends after the log.
    if (!underWay.received || underWay.received.index <= last) {
      underWay.received = { ...drawSnapshot({ index: last + 5, term: hardState.term }, random), written: 0 }
    }
    const { chunk, complete } = nextChunk(underWay.received)
    const changes = { hardState: promoted.hardState, entries: [], chunk }
    const run: Step['run'] = (storage, done) => storage.write(changes, done)
    if (!complete) return { states: [before, promoted], run }
    underWay.taken = underWay.received = undefined
    return { states: [before, promoted, { ...promoted, snapshot: complete, entries: [] }], run }
  }
  // Only entries after a snapshot can be replaced, as those in it are committed.
  const replaceable = entries.filter(({ index }) => index > (underWay.taken?.index ?? 0))
  const first = replaceable.length > 0 && random.chance(0.2) ? random.pick(replaceable).index : last + 1
  const added = Array.from({ length: random.below(4) }, (_none, at) => entry(first + at, term))
  const states = [before, promoted]
  for (const next of added) {
    const kept = states.at(-1)!.entries.filter(({ index }) => index < next.index)
    states.push({ ...promoted, entries: [...kept, next] })
  }
  return {
    states,
    run: (storage, done) => storage.write({ hardState: promoted.hardState, entries: added, chunk: undefined }, done),
  }
}

function drawSnapshot({ index, term }: LogPosition, random: Random): Snapshot {
  return { index, term, chunks: Array.from({ length: random.between(1, 3) }, (_none, at) => `state ${index}, ${at}`) }
}

/** The next chunk to write, and the snapshot if this is its last one. */
function nextChunk(snapshot: Snapshot & { written: number }): { chunk: SnapshotChunk; complete: Snapshot | undefined } {
  const { index, term, chunks } = snapshot
  const offset = snapshot.written++
  const done = offset === chunks.length - 1
  return {
    chunk: { index, term, offset, data: chunks[offset]!, done },
    complete: done ? { index, term, chunks } : undefined,
  }
}
