import { appendFileSync, cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readCampaign } from '../../results/text/campaign/of-campaign.ts'
import { killAll, launch, processesOf } from '../tests/fixtures/launch.ts'

const timeout = 600_000

test('a night leaves one summary, with its canaries', { tags: ['slow'], timeout }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-night-'))
  try {
    const args = ['--for', '1s', '--name', 'tiny', '--system', 'single-copy', '--time', '9', '--root', 'runs']
    // Another seed may draw a fault without effect, so these draws stay the same in `.ci/run --all`.
    const { exitCode, stdout, stderr } = await launch(['nightly', ...args], { cwd, draws: '1' })
    expect({ exitCode, stderr }, stdout).toEqual({ exitCode: 0, stderr: '' })
    const { runs = [] } = readCampaign(join(cwd, 'campaigns', 'tiny')) ?? {}
    expect(new Set(runs.map(({ mode }) => mode))).toEqual(new Set(['real', 'sim']))
    expect(stdout).toContain('summaries in campaigns/tiny')
    expect(readdirSync(join(cwd, 'campaigns'))).toEqual(['tiny'])
    const summary = readFileSync(join(cwd, 'campaigns', 'tiny', 'summary.md'), 'utf8')
    expect(summary).toMatch(
      /✓ canary: stale-replica was caught in simulated run \d; stale-replica was caught in real run \d\n/,
    )
    const resumed = await launch(['campaign', '--resume', join('campaigns', 'tiny'), '--root', 'runs'], { cwd })
    expect([resumed.exitCode, resumed.stderr]).toEqual([254, expect.stringContaining('which is a night')])
    expect(processesOf(cwd)).toEqual([])
  } finally {
    killAll(cwd)
    rmSync(cwd, { recursive: true })
  }
})

test('a night goes on with real processes if the store leaves the simulation', {
  tags: ['long'],
  timeout,
}, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-night-'))
  try {
    cpSync(join(import.meta.dirname, '../tests/fixtures/stores'), cwd, { recursive: true })
    appendFileSync(join(cwd, 'primary.mjs'), "process.getBuiltinModule('fs').watch('.')\n")
    // No seed can make this run vacuous. It has no faults, and each of many clients waits for its first operation.
    appendFileSync(join(cwd, 'primary.yaml'), 'vary: { faults: [], nodes: [1] }\n')
    const settings = '--system ./primary.yaml --time 2 --clients 60 --with rate=5 --op-timeout 10000'.split(' ')
    const args = ['--for', '1s', '--name', 'tiny', ...settings, '--root', 'runs']
    const { exitCode, stdout, stderr } = await launch(['nightly', ...args], { cwd })
    expect({ exitCode, stderr }, stdout).toEqual({ exitCode: 0, stderr: '' })
    expect(stdout).toMatch(/cannot be simulated: .*watches a file at .*primary.mjs:\d+/)
    const summary = readCampaign(join(cwd, 'campaigns', 'tiny'))
    expect(summary).toMatchObject({ mode: 'real', finished: 1, findings: [] })
  } finally {
    killAll(cwd)
    rmSync(cwd, { recursive: true })
  }
})

test('a database that cannot be used does not take the name of the night', { timeout, tags: ['long'] }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-night-'))
  try {
    const database = `postgres://localhost/none?host=${cwd}` // Its socket would be in this directory.
    const args = ['--database', database, '--name', 'tiny', '--root', 'runs']
    const { exitCode, stderr } = await launch(['nightly', ...args], { cwd })
    expect({ exitCode, stderr }).toEqual({ exitCode: 254, stderr: expect.stringContaining('a database that cannot') })
    expect(readdirSync(join(cwd, 'campaigns'))).toEqual([])
  } finally {
    killAll(cwd)
    rmSync(cwd, { recursive: true })
  }
})
