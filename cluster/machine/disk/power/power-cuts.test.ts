import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { realClock } from '../../processes/clock.ts'
import { ProgramDisk } from './power-cuts.ts'

function diskWithLog() {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-wipe-'))
  const disk = new ProgramDisk(directory, realClock(), seededRandom('a'))
  onTestFinished(() => {
    disk.stop()
    rmSync(directory, { recursive: true })
  })
  const log = join(directory, 'log')
  writeFileSync(log, 'old'.repeat(10_000))
  return { disk, log }
}

const fresh = 'new'.repeat(20_000)

test('a repair does not write into the files that a node has made after a wipe', () => {
  const { disk, log } = diskWithLog()
  expect(disk.damage('flip')).toBeDefined()
  disk.wiped()
  writeFileSync(log, fresh)
  disk.repair()
  expect(readFileSync(log, 'utf8')).toBe(fresh)
})

test('a power cut takes nothing that a wiped node writes before it is ready', async () => {
  const { disk, log } = diskWithLog()
  await disk.begin()
  disk.wiped()
  writeFileSync(log, fresh)
  expect(await disk.losePower()).toEqual({ lostBytes: 0 })
  expect(readFileSync(log, 'utf8')).toBe(fresh)
})
