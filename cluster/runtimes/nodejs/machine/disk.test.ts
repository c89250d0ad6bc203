import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { Disk } from './disk.ts'
import { File } from './files.ts'

interface Steps {
  write(text: string, at?: number): void
  truncate(size?: number): void
  beginSync(process?: string): () => void
  failSync(): void
  wait(seconds: number): void
}

/** All contents that a power cut can leave, after `ab` was synced and these steps were taken. */
function afterCut(take: (steps: Steps) => void): string[] {
  const contents = Array.from({ length: 50 }, (_none, seed) => {
    const [clock, file] = [new Scheduler(), Object.assign(new File(), { links: 1 })]
    const disk = new Disk(clock, seededRandom(seed))
    const steps: Steps = {
      write(text, at = file.size) {
        disk.write(file, Buffer.from(text), at)
      },
      truncate: (size = 0) => disk.resize(file, size),
      beginSync: (process = 'first') => disk.beginSync(file, process),
      failSync() {
        disk.impair({ fails: 'eio', aim: { call: 'sync', nth: 1 } })
        expect(() => disk.checkSync(file, 'log', 'first')).toThrow('EIO')
      },
      wait: (seconds) => clock.runUntil(seconds * 1e6),
    }
    steps.write('ab')
    steps.beginSync()()
    take(steps)
    disk.losePower()
    return String(file.content)
  })
  return [...new Set(contents)].sort()
}

test('a power cut keeps synced data, and a part of what was appended', () => {
  expect(afterCut(() => undefined)).toEqual(['ab'])
  expect(afterCut(({ write }) => write('cde'))).toEqual(['ab', 'abc', 'abcd'])
})

test('a power cut undoes overwrites and truncations', () => {
  expect(afterCut(({ write }) => write('XYZ', 1))).toEqual(['ab'])
  expect(afterCut(({ truncate }) => truncate())).toEqual(['ab'])
})

test('a sync does not cover what is appended while it runs', () => {
  const contents = afterCut(({ beginSync, write }) => {
    write('c')
    const end = beginSync()
    write('d')
    end()
  })
  expect(contents).toEqual(['abc'])
})

test('a sync does not cover what is overwritten while it runs, unless a later one has ended first', () => {
  const during = (more: (steps: Steps) => void) =>
    afterCut((steps) => {
      steps.write('X', 0)
      const end = steps.beginSync()
      steps.write('Y', 1)
      more(steps)
      end()
    })
  expect(during(() => undefined)).toEqual(['Xb'])
  expect(during(({ beginSync }) => beginSync()())).toEqual(['XY'])
})

test.for<[string, (steps: Steps) => void, string, string]>([
  ['is lost if the same process syncs again', () => {}, 'first', 'ab\0\0'],
  ['leaves a hole before later data', ({ write }) => write('e'), 'first', 'ab\0\0e'],
  ['is saved by the next process', () => {}, 'second', 'abcd'],
  ['is saved as far as it is written again', ({ write }) => write('c', 2), 'first', 'abc\0'],
  ['can be replaced after a truncation', ({ truncate, write }) => [truncate(2), write('xy')], 'first', 'abxy'],
])('the data of a failed sync %s', ([, between, process, expected]) => {
  const contents = afterCut((steps) => {
    steps.write('cd')
    steps.failSync()
    between(steps)
    steps.beginSync(process)()
  })
  expect(contents).toEqual([expected])
})

test('a failed sync of an overwrite brings the old bytes back', () => {
  const contents = afterCut(({ beginSync, failSync, write }) => {
    write('XY', 1)
    failSync()
    beginSync()()
  })
  expect(contents).toEqual(['ab\0'])
})

test('old data reaches the disk without a sync', () => {
  const contents = afterCut(({ wait, write }) => {
    write('c')
    wait(31)
  })
  expect(contents).toEqual(['abc'])
})

test('slow syncs spare other calls, and only files beside the log stall, until the disk is repaired', () => {
  const clock = new Scheduler()
  const disk = new Disk(clock, seededRandom(1))
  const synced: string[] = []
  const sync = (file: string) => {
    disk.faults.stalls({ call: 'sync', file })
    disk.afterSlowSync(file, () => synced.push(file))
  }
  for (const path of ['/d/log-1', '/d/log-1', '/d/log-17']) sync(path)
  disk.impair({ slowUs: 50_000, syncs: { otherFilesUs: 1e12 } })
  const longest = (call: 'write' | 'sync') =>
    Math.max(...Array.from({ length: 50 }, () => disk.latencyUs(call, '/d/x', false)))
  expect(longest('write')).toBeLessThan(1000)
  expect(longest('sync')).toSatisfy((us) => us > 25_000 && us <= 52_000)
  for (const path of ['/d/snapshot-40', '/d/log-33']) sync(path)
  clock.runUntil(1e6)
  expect(synced.slice(3)).toEqual(['/d/log-33'])
  disk.repair()
  clock.runUntil(2e12)
  expect(synced.slice(3)).toEqual(['/d/log-33', '/d/snapshot-40'])
})
