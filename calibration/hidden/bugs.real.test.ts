/** The titles number the bugs instead of naming them, because the set is a blind test of the fault search. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { checkedPlan } from '../../controller/planning/inputs/read-plan.ts'
import { runSimulated } from '../../controller/run/simulate/simulate.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { bugs } from './bugs.ts'
import { namesOf, plant, stores } from './plant.ts'

const plans = join(import.meta.dirname, 'plans')
const copies = mkdtempSync(join(tmpdir(), 'faultline-hidden-'))
afterAll(() => rmSync(copies, { recursive: true }))

test.for(stores)('the edits of %s do not overlap, and apply together', (store) => {
  const edits = bugs.filter((bug) => bug.store === store).flatMap((bug) => bug.edits)
  // An edit that matches the original once, and matches no replacement, applies in every subset.
  const misfits = edits.filter((edit) => {
    const original = readFileSync(join(import.meta.dirname, '..', store, edit.file), 'utf8')
    const others = edits.filter((other) => other !== edit && other.file === edit.file)
    const versions = [original, ...others.map(({ from, to }) => original.split(from).join(to))]
    return versions.some((text) => text.split(edit.from).length !== 2)
  })
  expect(misfits.length).toBe(0)
  expect(() => plant(store, namesOf(store), copies)).not.toThrow()
})

test('an unknown name is refused', () => {
  expect(() => plant('library', ['other'], copies)).toThrow('other is not a hidden bug of library')
})

test('every bug has one plan', () => {
  const files = readdirSync(plans)
  expect(bugs.map(({ name }) => files.includes(`${name}.json`))).toEqual(files.map(() => true))
})

test.for(bugs)('the plan of bug %# fails with it, and passes without it', { tags: ['long'] }, async (bug) => {
  const plan: Plan = JSON.parse(readFileSync(join(plans, `${bug.name}.json`), 'utf8'))
  const outcomeWith = async (names: readonly string[]) => {
    const system = { ...plan.system, name: plant(bug.store, names, copies) }
    const complete = checkedPlan({ ...plan, system }, { mode: 'sim' })
    return (await runSimulated(complete)).outcome.outcome
  }
  expect([await outcomeWith([bug.name]), await outcomeWith([])]).toEqual([bug.outcome, 'valid'])
})
