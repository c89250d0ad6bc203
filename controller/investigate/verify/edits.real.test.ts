/** Verifies a rare bug of a simulated Node.js store, after edits that fix it and edits that do not. */
import { rmSync } from 'node:fs'
import { afterAll, expect, test } from 'vitest'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { isRare } from '../../../results/findings/reproducers.ts'
import { EditedStore, type Edits } from './edited-store.fixture.ts'
import { verificationText } from './text.ts'

const root = freshRoot()
afterAll(() => rmSync(root, { recursive: true }))

test('the rate of a branch proves a fix only if the run is unchanged before it', {
  tags: ['slow'],
  timeout: 600_000,
}, async () => {
  const store = new EditedStore(root)
  const bug = { lateLoadMs: 150, blockSize: 41 }
  store.edit(bug)
  const reproducer = await store.reproducer({ seconds: 120 })
  expect(reproducer.branch && isRare(reproducer.branch.rate)).toBe(false)
  const after = (edit: Edits) => {
    store.edit({ ...bug, ...edit })
    return store.verify(reproducer, { name: 'try', seconds: 120 })
  }
  expect(await after({ lateLoadMs: 0 })).toMatchObject({ answer: 'fixed', rate: reproducer.branch?.rate })
  expect(await after({ asserts: true })).toMatchObject({
    answer: 'undecided',
    others: [{ isNew: true, failure: { outcome: 'node-crash' } }],
  })
  const shifted = await after({ requestDelayMs: 7 })
  expect([shifted.hasDiverged, shifted.used]).toEqual([true, reproducer])
  expect(shifted.answer).not.toBe('fixed')
})

test('a handler that ignores the error of a crash is no fix', { tags: ['slow'], timeout: 600_000 }, async () => {
  const store = new EditedStore(root)
  const bug = { lateLoadMs: 150, asserts: true }
  store.edit(bug)
  const reproducer = await store.reproducer({ seconds: 120 })
  expect(reproducer.finding.signature).toContain('node-crash')
  store.edit({ ...bug, ignoresErrors: true })
  expect(verificationText(reproducer, await store.verify(reproducer, { name: 'hidden', seconds: 300 }))).toMatch(
    /^undecided: \S+\n {2}Catch the error .*\nn1 went on after an uncaught error: Error: the journal is not loaded /s,
  )
  store.edit({ ...bug, ignoresErrors: true, lateLoadMs: 0 })
  expect(verificationText(reproducer, await store.verify(reproducer, { name: 'fixed', seconds: 600 }))).toMatch(
    /^fixed: /,
  )
})
