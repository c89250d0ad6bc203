/**
 * A pass needs a write after the faults, and power cuts that have met data. Each case runs in both runtimes.
 *
 * @module-tag slow
 */

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { whyNoPower } from '../../../cluster/machine/disk/power/power-cuts.ts'
import { noDataAdvice, noDataText } from '../../../nemesis/faults/node-faults.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { readWithoutHistory } from '../../../results/store/load.ts'
import { latest } from '../../../results/store/run.ts'
import { killAll, launch } from '../fixtures/launch.ts'

const stores = join(import.meta.dirname, '../fixtures/stores')

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'earned-pass-'))
  onTestFinished(() => {
    killAll(folder)
    rmSync(folder, { recursive: true, force: true })
  })
  return folder
}

function project(moreFields: string): string {
  const cwd = newFolder()
  cpSync(join(stores, 'one-log.mjs'), join(cwd, 'one-log.mjs'))
  writeFileSync(join(cwd, 'store.yaml'), readFileSync(join(stores, 'one-log.yaml'), 'utf8') + moreFields)
  return cwd
}

async function runCommand(command: string, flags: string, moreFields = '') {
  const cwd = project(moreFields)
  const words = `${command} --system ./store.yaml --seed plain-1 --time 10 --calm 2 --fault-length 1 --root runs ${flags}`
  const { exitCode, stdout } = await launch(words.split(' '), { cwd })
  const { evidence, outcome } = readWithoutHistory(join(cwd, 'runs', latest))
  return { exitCode, stdout, evidence, ...outcomeJson(outcome!) }
}

describe.each(['simulate', 'run'])('%s', (command) => {
  const withPower = test.skipIf(command === 'run' && whyNoPower() !== undefined)

  test('a log that takes no entry after a restart is stuck, and its correct twin is valid', async () => {
    const broken = await runCommand(command, '--faults kill:all --recovery 8s --set bug=read-only')
    expect(broken).toMatchObject({
      exitCode: 1,
      outcome: 'stuck',
      cause: expect.stringContaining('no write succeeded'),
    })
    expect(await runCommand(command, '--faults kill:all')).toMatchObject({ exitCode: 0, outcome: 'valid' })
  })

  withPower('power cuts count if the data is in the directory of the node (needs strace)', async () => {
    const correct = await runCommand(command, '--faults power:all')
    expect([correct.outcome, correct.evidence.some(({ hasNoData }) => hasNoData)]).toEqual(['valid', false])
    expect(await runCommand(command, '--faults power:all --set bug=no-sync')).toMatchObject({ outcome: 'illegal' })
  })

  withPower('power cuts have no effect on a node that writes a file only at its start (needs strace)', async () => {
    const { evidence, ...run } = await runCommand(command, '--faults power:all --workload echo')
    expect(run).toMatchObject({ exitCode: 2, outcome: 'vacuous', faults: { tookEffect: 0 } })
    expect([evidence.length > 1, evidence.every(({ hasNoData }) => hasNoData)]).toEqual([true, true])
    expect(run.stdout).toContain(noDataText)
  })

  withPower('a store that says that it is not durable needs no data (needs strace)', async () => {
    const run = await runCommand(
      command,
      '--faults power:all --workload echo',
      'protocol: raft\naudit: { durable: false }\n',
    )
    expect([run.outcome, run.stdout.includes(noDataText)]).toEqual(['valid', false])
  })
})

test('a campaign that draws power cuts for a store without data passes, and says that they had no effect', async () => {
  const cwd = project('vary: { faults: [power, kill] }\n')
  const words = 'simulate --system ./store.yaml --workload echo --runs 4 --first-seed 1 --jobs 1'
  const { exitCode, stdout } = await launch(words.split(' '), { cwd })
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining(noDataAdvice)])
})

test.skipIf(whyNoPower() !== undefined)(
  'a store that never syncs does not pass by keeping its data outside its directory (needs strace)',
  async () => {
    const run = await runCommand('run', `--faults power:all --set bug=no-sync --set data=${newFolder()}`)
    expect(run).toMatchObject({ exitCode: 2, cause: `the fault power had no effect: ${noDataText}` })
  },
)
