import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { freePorts } from './free-ports.ts'

test('another process gets none of the ports that this one has taken but not opened', { tags: ['slow'] }, () => {
  const mine = freePorts(150)
  const code = `
    import { freePorts } from '${new URL('./free-ports.ts', import.meta.url)}'
    console.log(JSON.stringify(Array.from({ length: 20 }, () => freePorts(500)).flat()))`
  const theirs = new Set(JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', code]).toString()))
  expect(theirs.size).toBeGreaterThan(1_000)
  expect(mine.filter((port) => theirs.has(port))).toEqual([])
})

test('no node gets port 10080, to which `fetch` refuses to connect', { tags: ['slow'] }, () => {
  // The blocks are drawn at random, so this takes each one about ten times.
  expect(Array.from({ length: 400 }, () => freePorts(500)).flat()).not.toContain(10_080)
})
