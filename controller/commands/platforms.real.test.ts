/** Runs commands on imitations of other operating systems: `process.platform` is changed, and `/proc` seems absent. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execaNode } from 'execa'
import { afterAll, describe, expect, test } from 'vitest'

const cwd = mkdtempSync(join(tmpdir(), 'faultline-platforms-'))
cpSync(join(import.meta.dirname, '../../docs/example'), cwd, { recursive: true })
afterAll(() => rmSync(cwd, { recursive: true }))

function typedOn(platform: string, command: string) {
  const imitation = `
    import fs from 'node:fs'
    import module from 'node:module'
    const { existsSync } = fs
    fs.existsSync = (path) => !String(path).startsWith('/proc/') && existsSync(path)
    module.syncBuiltinESMExports()
    Object.defineProperty(process, 'platform', { value: '${platform}' })`
  const nodeOptions = ['--import', `data:text/javascript,${encodeURIComponent(imitation)}`]
  const options = { cwd, nodeOptions, ipc: false, reject: false, all: true, env: { NO_COLOR: '1' } } as const
  return execaNode(join(import.meta.dirname, '../launch.js'), command.split(' '), options)
}

describe('outside Linux', { tags: ['slow'] }, () => {
  test.each([
    [
      'darwin',
      'check-system ./raft.yaml',
      0,
      /not checked: real processes.*Run a test: npx faultline test \.\/raft\.yaml/s,
    ],
    ['darwin', 'nightly --system ./store.yaml', 254, /try: .*Linux virtual machine/],
    ['win32', 'run', 254, /try: .*WSL/],
    ['win32', 'simulate --system ./raft.yaml --seed v6-1', 254, /try: .*WSL/],
  ])('on %s, %s names a way that works', async (platform, command, code, advice) => {
    const { all, exitCode } = await typedOn(platform, command)
    expect(all).toMatch(advice)
    expect(exitCode).toBe(code)
  })

  test('a nightly campaign simulates, and says what it leaves out', async () => {
    const { all } = await typedOn('darwin', 'nightly --system single-copy --for 1s --time 3 --jobs 1 --name mac')
    expect(all).toContain('No real runs')
    const summary = JSON.parse(readFileSync(join(cwd, 'results/campaigns/mac/summary.json'), 'utf8'))
    expect(summary).toMatchObject({ mode: 'sim', onlySimulated: expect.stringContaining('macOS') })
    expect(summary.finished).toBeGreaterThan(0)
    expect(all).toMatch(/^starting with a suite of \d+ tests, and then from seed/m)
    expect(summary.tests).toContainEqual(expect.objectContaining({ mode: 'sim', state: 'passed' }))
  })
})
