import { expect, test } from 'vitest'
import { Script } from '../../../cluster/audit/messages/script.fixture.ts'
import { auditNotes } from './message-notes.ts'

test('a note gives the reason and the remedy before the rules', () => {
  const { audit } = Object.assign(new Script(), { entryOf: () => ['x'] }).begin()
  expect(auditNotes(audit.result())).toEqual([
    expect.stringMatching(/^[^-]* no entry had a term\. [^-]*entryTerm: POSITION[^-]* vote-for-stale-log, /),
  ])
})
