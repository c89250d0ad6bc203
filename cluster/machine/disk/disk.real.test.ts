import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterEach, expect, test } from 'vitest'

const directory = mkdtempSync(join(tmpdir(), 'faultline-disk-'))
afterEach(() => rmSync(directory, { recursive: true }))

test('a sync reaches the disk of the machine', ({ skip }) => {
  if (spawnSync('strace', ['-V']).status !== 0) skip('strace is not installed')
  const module = JSON.stringify(pathToFileURL(join(import.meta.dirname, 'disk.ts')))
  const script = `
    const { realDisk } = await import(${module})
    const disk = realDisk(${JSON.stringify(directory)})
    disk.append('log', Buffer.from('x'), () => disk.sync({ file: 'log' }, () => disk.sync('directory', () => {})))`
  const calls = join(directory, 'calls')
  const tracer = ['-f', '-y', '-e', 'trace=fsync,fdatasync', '-o', calls]
  const { stderr } = spawnSync('strace', [...tracer, process.execPath, '--input-type=module', '-e', script])
  const text = readFileSync(calls, 'utf8')
  expect(text, String(stderr)).toContain(`fdatasync(`)
  expect(text).toContain(`${directory}/log>`)
  expect(text).toContain(`${directory}>`)
})
