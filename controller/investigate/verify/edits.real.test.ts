/** Verifies a rare bug of a simulated Node.js store, after edits that fix it and edits that do not. */
import { rmSync } from 'node:fs'
import { afterAll, expect, test } from 'vitest'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import { EditedStore } from './edited-store.fixture.ts'
import { verificationText } from './text.ts'

const root = freshRoot()
afterAll(() => rmSync(root, { recursive: true }))

test('a handler that ignores the error of a crash is no fix', { tags: ['slow'], timeout: 600_000 }, async () => {
  const store = new EditedStore(root)
  const bug = { lateLoadMs: 150, asserts: true }
  store.edit(bug)
  const reproducer = await store.reproducer({ seconds: 120 })
  expect(reproducer.finding.signature).toContain('node-crash')
  store.edit({ ...bug, ignoresErrors: true })
  expect(verificationText(reproducer, await store.verify(reproducer, { name: 'hidden', seconds: 300 }))).toMatch(
    /^undecided: \S+\n {2}Fix the other .*ignored-error: n1 went on after an uncaught error: Error: the journal is not loaded /s,
  )
  store.edit({ ...bug, ignoresErrors: true, lateLoadMs: 0 })
  expect(verificationText(reproducer, await store.verify(reproducer, { name: 'fixed', seconds: 600 }))).toMatch(
    /^fixed: /,
  )
})
