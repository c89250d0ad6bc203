/** A part of `bench:test`: runs `test` with its defaults on each bug of calibration/held-out, for any checkout. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { namesOf, plant, type Store, stores } from '../../calibration/held-out/plant.ts'
import type { TestResult } from '../../controller/campaign/test-result.ts'
import { faultline, type User } from './verify-user.ts'

type Checkout = Pick<User, 'projects' | 'release'>

interface Case {
  readonly store: Store
  readonly bug: string
}

/** `chosen` has stores, names of bugs, and cases such as `go/2` and `go/none`. Without any, it measures all bugs. */
export async function measureHeldOut(chosen: readonly string[], checkout: Checkout): Promise<void> {
  const cases = (chosen.length === 0 ? stores : chosen).flatMap(casesOf)
  const ofBugs: { isFound: boolean; cpuS: number }[] = []
  console.log('| store | bug | result | test | finding | CPU s |\n|---|---|---|---|---|---|')
  for (const { store, bug } of cases) {
    const cwd = mkdtempSync(join(checkout.projects, `${store}-${bug}-`))
    const words = ['test', plant(store, checkout.projects), '--jobs', '1', '--set', `bug=${bug}`, '--json']
    const { cpuS, stdout } = await faultline(words, cwd, checkout)
    const { failure, outcome, mode }: Partial<TestResult> = JSON.parse(stdout)
    const isFound = outcome === 'failed'
    const verdict = bug === 'none' ? outcome : isFound ? 'found' : `missed (${outcome})`
    const result = mode === 'real' ? `${verdict}, on real processes` : verdict
    console.log(`| ${[store, bug, result, failure?.test?.name, failure?.finding, Math.round(cpuS)].join(' | ')} |`)
    if (bug !== 'none') ofBugs.push({ isFound, cpuS })
  }
  const totalS = Math.round(ofBugs.reduce((sum, { cpuS }) => sum + cpuS, 0))
  console.log(`\nFound ${ofBugs.filter(({ isFound }) => isFound).length} of ${ofBugs.length} bugs, in ${totalS} CPU s.`)
}

function casesOf(word: string): Case[] {
  const cases = stores.flatMap((store) => {
    if (word === `${store}/none`) return [{ store, bug: 'none' }]
    const names = namesOf(store).filter((bug, at) => [store, bug, `${store}/${at + 1}`].includes(word))
    return names.map((bug) => ({ store, bug }))
  })
  if (cases.length === 0) throw new Error(`${word} is not a store, a bug, or a case such as go/2 and go/none`)
  return cases
}
