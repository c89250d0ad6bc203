import { join } from 'node:path'
import { expect, test } from 'vitest'
import { plansOfCommand } from '../../controller/planner/commands.fixture.ts'
import { runSimulated } from '../../controller/simulate/simulate.ts'

const system = join(import.meta.dirname, 'kv.yaml')

test.for([
  ['no-check-quorum', '--scenario holdout --nodes 5 --time 15', 'no progress'],
  ['no-pre-vote', '--scenario returnee --nodes 3 --time 9', 'needless election'],
] as const)('%s breaks a promise that the correct store keeps', { tags: ['slow'] }, async ([bug, flags, kind]) => {
  const outcomeWith = async (name: string) => {
    const words = `--seed v2-plain-1 --clients 5 --with rate=5 --fault-length 2 --set bug=${name} ${flags}`.split(' ')
    const [plan] = plansOfCommand(['simulate', '--system', system, ...words])
    return (await runSimulated(plan!, { repeats: 'never' })).outcome
  }
  expect(await outcomeWith(bug)).toMatchObject({ outcome: 'illegal', anomaly: { class: kind } })
  const { outcome, warnings } = await outcomeWith('none')
  expect([outcome, warnings]).toEqual(['valid', undefined])
})
