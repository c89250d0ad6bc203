import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import type { Done } from '../../interfaces/program/env.ts'
import { frame, parse } from '../../machine/disk/records.ts'
import { Scheduler } from '../../runtimes/sim/scheduler.ts'
import type { Entry, SnapshotChunk } from '../raft/message.ts'
import { SimDisk } from '../sim/disk.ts'
import { Storage } from './storage.ts'

const plain: Entry = { index: 1, term: 1, kind: 'command', payload: '{"f":"delete","key":"a"}' }
const inSession: Entry = { index: 2, term: 1, kind: 'command', payload: 'session open 5' }
const values: SnapshotChunk = { index: 2, term: 1, offset: 0, data: '[]', done: true }
const sessions: SnapshotChunk = { ...values, data: '{"sessions":[]}' }
const nothing = { hardState: undefined, entries: [], chunk: undefined }

function directory(seed = 1) {
  const scheduler = new Scheduler()
  const simulated = new SimDisk(scheduler, seededRandom(seed))
  const disk = simulated.open((run) => run())
  const wait = <Result>(work: (done: (error?: Error, result?: Result) => void) => void): Result => {
    let end: readonly [Error | undefined, Result | undefined] = [new Error('no callback'), undefined]
    work((error, result) => {
      end = [error, result]
    })
    scheduler.runUntil(scheduler.monotonicUs() + 1_000_000)
    if (end[0]) throw end[0]
    return end[1]!
  }
  const open = (): Storage => {
    const storage = new Storage(disk)
    wait((done) => storage.open(done))
    return storage
  }
  const bytesOf = (name: string) => wait<Uint8Array>((done) => disk.read(name, 0, 1e6, done))
  const files = () => {
    const names = wait<readonly string[]>((done) => disk.list(done))
    return Object.fromEntries(names.map((name) => [name, parse(bytesOf(name), name).records]))
  }
  return { scheduler, simulated, disk, wait, open, bytesOf, files }
}

test('a node that uses no newer feature writes the files of version 1', () => {
  const { wait, open, files } = directory()
  const storage = open()
  wait((done) => storage.write({ ...nothing, entries: [plain] }, done))
  expect(files()).toEqual({ 'wal-0': [JSON.stringify([1, 1, 'command', plain.payload])] })
  wait((done) => storage.compact(values, done))
  expect(files()).toEqual({ snapshot: ['{"version":1,"index":2,"term":1}', '[]'], 'wal-1': ['[0,null]'] })
})

test('the log states version 2 once, before the first entry that needs it, and keeps it in later files', () => {
  const { wait, open, files } = directory()
  for (const entry of [plain, inSession, { ...inSession, index: 3 }]) {
    const storage = open()
    wait((done) => storage.write({ ...nothing, entries: [entry] }, done))
  }
  expect(files()['wal-0']?.map((record) => record.slice(0, 13))).toEqual([
    '[1,1,"command',
    'log version 2',
    '[2,1,"command',
    '[3,1,"command',
  ])
  const storage = open()
  wait((done) => storage.compact(sessions, done))
  expect(files()).toMatchObject({
    snapshot: ['{"version":2,"index":2,"term":1}', sessions.data],
    'wal-1': ['log version 2', '[0,null]', '[3,1,"command","session open 5"]'],
  })
})

test.each([
  ['received', (storage: Storage, done: Done) => storage.write({ ...nothing, chunk: sessions }, done)],
  ['taken', (storage: Storage, done: Done) => storage.compact(sessions, done)],
])('no power cut leaves a %s snapshot of version 2 beside a log of version 1', (_how, write) => {
  let besideOldLog = 0
  for (let seed = 0; seed < 100; seed++) {
    const { scheduler, simulated, open, files } = directory(seed)
    write(open(), () => undefined)
    scheduler.runUntil(scheduler.monotonicUs() + seed * 60)
    simulated.cutPower()
    const found = files()
    if (!found.snapshot) continue
    if (!found['wal-1']) besideOldLog++
    expect(found['wal-1'] ?? found['wal-0']).toContain('log version 2')
  }
  expect(besideOldLog).toBeGreaterThan(0)
})

test.each([
  ['log version 3', /^wal-0: a newer version of faultline wrote this file \(version 3 instead of 2\)/],
  ['{"term":1}', /^wal-0: record 2 has an unknown format/],
])('a log with the record %s is refused, and no file is changed', (record, error) => {
  const { disk, wait, open, bytesOf, files } = directory()
  // The last bytes would be removed as a torn record, and the temporary file would be deleted.
  const bytes = Uint8Array.from([...frame(['[1,"n1"]', record]), 1, 2, 3])
  wait((done) => disk.append('wal-0', bytes, done))
  wait((done) => disk.append('taken.tmp', frame(['x']), done))
  expect(open).toThrow(error)
  expect([bytesOf('wal-0'), files()['taken.tmp']]).toEqual([bytes, ['x']])
})
