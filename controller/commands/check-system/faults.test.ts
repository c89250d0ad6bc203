import { expect, test } from 'vitest'
import { isRuledOut } from './faults.ts'

test.each<[Parameters<typeof isRuledOut>[0], boolean]>([
  [{}, false],
  [{ vary: { exclude: { kill: 'it never reconnects' } } }, true],
  [{ vary: { faults: ['partition', 'pause'] } }, true],
  [{ vary: { faults: ['kill:leader'] } }, false],
  [{ defaults: { faults: ['pause'] } }, false],
])('%j rules out kills: %s', (kind, expected) => {
  expect(isRuledOut(kind, 'kill')).toBe(expected)
})
