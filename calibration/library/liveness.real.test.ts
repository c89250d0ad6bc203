import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { plansOfCommand } from '../../controller/planning/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import { outcomeJson } from '../../results/headline/outcome-file.ts'

const system = join(import.meta.dirname, 'kv.yaml')

test.for([
  ['no-check-quorum', '--scenario holdout --nodes 5 --time 15', 'no progress'],
  ['no-pre-vote', '--scenario returnee --nodes 3 --time 9', 'needless election'],
] as const)('%s breaks a promise that the correct store keeps', { tags: ['long'] }, async ([bug, flags, kind]) => {
  const outcomeWith = (name: string) => outcomeOf(system, `--set bug=${name} ${flags}`)
  expect(outcomeJson(await outcomeWith(bug))).toMatchObject({ outcome: 'illegal', anomaly: { class: kind } })
  const { outcome, warnings } = await outcomeWith('none')
  expect([outcome, warnings]).toEqual(['valid', undefined])
})

test('a store that needs four of five nodes fails without any promise', { tags: ['long'] }, async () => {
  const copy = mkdtempSync(join(tmpdir(), 'faultline-quorum-'))
  onTestFinished(() => rmSync(copy, { recursive: true }))
  cpSync(import.meta.dirname, copy, { recursive: true })
  writeFileSync(join(copy, 'package.json'), '{ "type": "module" }')
  const edit = (file: string, from: RegExp, to: string) =>
    writeFileSync(join(copy, file), readFileSync(join(copy, file), 'utf8').replace(from, to))
  edit('kv.yaml', /^promises:.*/m, '')
  edit('store/configuration.ts', /Math.floor/, 'Math.ceil')
  const flags = '--scenario exile --nodes 5 --time 18'
  expect(outcomeJson(await outcomeOf(join(copy, 'kv.yaml'), flags))).toMatchObject({
    outcome: 'illegal',
    anomaly: { class: 'no progress' },
  })
  const { outcome, warnings } = await outcomeOf(system, flags)
  expect([outcome, warnings]).toEqual(['valid', undefined])
})

async function outcomeOf(definition: string, flags: string) {
  const words = `--seed v6-plain-1 --clients 5 --with rate=5 --fault-length 2 ${flags}`.split(' ')
  const [plan] = plansOfCommand(['simulate', '--system', definition, ...words])
  return (await runSimulated(plan!)).outcome
}
