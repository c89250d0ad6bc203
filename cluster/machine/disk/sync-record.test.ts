import {
  appendFileSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { SyncRecord } from './sync-record.ts'

let parent = ''
let file = ''
let record: SyncRecord
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'faultline-sync-'))
  file = join(parent, 'n1', 'log')
  mkdirSync(join(parent, 'n1'))
  record = new SyncRecord(join(parent, 'n1'))
  writeFileSync(file, 'synced')
  record.synced(file)
})
afterEach(() => rmSync(parent, { recursive: true }))

const seeds = ['1', '2', '3', '4', '5', '6']

test('a power cut removes a random part of what was not synced', () => {
  const left = seeds.map((seed) => {
    writeFileSync(file, 'synced and more')
    record.losePower(seededRandom(seed))
    const text = readFileSync(file, 'utf8')
    truncateSync(file, 6)
    record.truncated(file)
    return text
  })
  for (const text of left) expect('synced and more'.startsWith(text) && text.startsWith('synced')).toBe(true)
  expect(new Set(left).size).toBeGreaterThan(1)
})

test('what is written again after a file became shorter is not synced', () => {
  truncateSync(file, 2)
  record.truncated(file)
  appendFileSync(file, 'new')
  expect(record.files()).toMatchObject([{ name: 'log', synced: 2 }])
})

test.each(seeds)('a power cut keeps a file that became shorter just before its node was killed (seed %s)', (seed) => {
  truncateSync(file, 5)
  expect(record.files()).toMatchObject([{ name: 'log', synced: 5 }])
  record.losePower(seededRandom(seed))
  expect(readFileSync(file, 'utf8')).toBe('synce')
})

test.each([symlinkSync, linkSync])(
  'a power cut keeps a file outside the directory to which a link leads (%#)',
  (link) => {
    const outside = join(parent, 'outside')
    writeFileSync(outside, 'not synced')
    link(outside, join(parent, 'n1', 'link'))
    expect(record.losePower(seededRandom(1))).toBe(0)
    expect(readFileSync(outside, 'utf8')).toBe('not synced')
  },
)
