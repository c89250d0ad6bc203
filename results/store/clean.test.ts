import { execFileSync } from 'node:child_process'
import {
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { addSecret } from '../../cluster/base/secrets.ts'
import { cleanRun } from './clean.ts'
import { validRun } from './examples.fixture.ts'
import { createRun, readRun } from './store.ts'

const root = mkdtempSync(join(tmpdir(), 'faultline-clean-'))
afterAll(() => rmSync(root, { recursive: true }))
const secret = 'made-up-for-cleaning'
const stars = '*'.repeat(secret.length)
addSecret(secret, '{env.CLEAN}')

test('secrets are overwritten in place, also between two chunks, and files outside of the run stay as they are', {
  tags: ['slow'],
}, () => {
  const [outside, node] = [join(root, 'outside'), join(root, 'run/nodes/n1')]
  mkdirSync(node, { recursive: true })
  mkdirSync(outside)
  writeFileSync(join(outside, 'file'), secret)
  execFileSync('mkfifo', [join(outside, 'fifo'), join(node, 'fifo')])
  symlinkSync(outside, join(node, 'soft'))
  linkSync(join(outside, 'file'), join(node, 'hard'))
  const log = (text: string) => Buffer.concat([Buffer.alloc((4 << 20) - 5, 0xff), Buffer.from(`${text}\0end`)])
  writeFileSync(join(node, 'wal'), log(secret), { mode: 0o400 })
  expect(cleanRun(join(root, 'run'))).toEqual([])
  expect(readdirSync(node)).toEqual(['hard', 'soft', 'wal'])
  expect(readFileSync(join(node, 'wal')).equals(log(stars))).toBe(true)
  expect(statSync(join(node, 'wal')).mode & 0o777).toBe(0o400)
  expect(readFileSync(join(node, 'hard'), 'utf8')).toBe(stars)
  expect(readdirSync(outside)).toEqual(['fifo', 'file'])
  expect(readFileSync(join(outside, 'file'), 'utf8')).toBe(secret)
})

test('a history keeps keys and values that look like secrets, and its errors are masked', () => {
  const { environment, history, plan } = validRun({ ops: 1 })
  const stored = createRun(root, 'history', { plan, environment })
  const writer = stored.historyWriter({ workload: 'register', model: 'cas-register' })
  const op = { ...history[0]!, f: 'write', key: secret, value: 'x://me:pw@db' } as const
  writer.add({ ...op, type: 'invoke' })
  writer.add({ ...op, index: 1, type: 'info', error: `refused ${secret}` })
  writer.close()
  expect(readRun(stored.dir).history).toMatchObject([
    { key: secret, value: 'x://me:pw@db' },
    { key: secret, error: 'refused {env.CLEAN}' },
  ])
})

test('a secret that became known during the run is masked if the tester dies', { tags: ['slow'] }, async () => {
  const log = join(root, 'died/logs/n1.log')
  mkdirSync(join(root, 'died/logs'), { recursive: true })
  writeFileSync(log, 'late \\ token')
  const script = `
    const { cleanAfterDeath } = await import('${new URL('./clean.ts', import.meta.url)}')
    const { addSecret } = await import('${new URL('../../cluster/base/secrets.ts', import.meta.url)}')
    cleanAfterDeath('${join(root, 'died')}')
    addSecret(${JSON.stringify('late \\ token')}, '{steps.init}')
    setTimeout(() => process.exit(), 100)`
  execFileSync(process.execPath, ['--input-type=module', '-e', script])
  await expect.poll(() => readFileSync(log, 'utf8'), { timeout: 20_000 }).toBe('*'.repeat(12))
})
