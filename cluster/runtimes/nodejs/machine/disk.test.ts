import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { Disk } from './disk.ts'
import { File } from './files.ts'

interface Steps {
  write(text: string, at?: number): void
  truncate(): void
  beginSync(): () => void
  wait(seconds: number): void
}

/** All contents that a power cut can leave, after `ab` was synced and these steps were taken. */
function afterCut(take: (steps: Steps) => void): string[] {
  const contents = Array.from({ length: 50 }, (_none, seed) => {
    const [clock, file] = [new Scheduler(), new File()]
    const disk = new Disk(clock, seededRandom(seed))
    const steps: Steps = {
      write(text, at = file.size) {
        disk.willChange(file, at)
        file.write(Buffer.from(text), at)
      },
      truncate() {
        disk.willChange(file, 0)
        file.resize(0)
      },
      beginSync: () => disk.beginSync(file),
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
  const sync = (path: string) => disk.afterStall(path, () => synced.push(path))
  for (const path of ['/d/log-1', '/d/log-1', '/d/log-17']) sync(path)
  disk.fault = { slowUs: 50_000, syncs: { otherFilesUs: 1e12 } }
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
