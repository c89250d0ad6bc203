import { expect, test } from 'vitest'
import { explains, hasName, isCovered, isSame, type Layer } from './relation.ts'
import { failureNamed, signatureOf } from './signatures.ts'

test.each<[string, Layer | undefined, string, string, Layer | undefined]>([
  ['x/invariant/log-matching', 'rule', 'same', 'x/illegal/log-matching', undefined],
  ['x/harness/log-matching', undefined, 'unrelated', 'x/illegal/log-matching', 'rule'],
  ['x/stuck', 'recovery', 'unrelated', 'y/stuck', 'recovery'],
  ['x/node-crash', 'crash', 'deeper', 'x/stuck', 'recovery'],
  ['x/illegal/missing-write', 'write', 'deeper', 'x/illegal/stale-read', 'read'],
  ['x/illegal/phantom', 'read', 'unrelated', 'x/illegal/stale-read', 'read'],
  ['x/illegal/log-matching', 'rule', 'unrelated', 'x/node-crash/sigsegv', 'crash'],
])('%s (%s) is %s to %s (%s)', (first, firstLayer, relation, second, secondLayer) => {
  const a = failureNamed({ signature: first, layer: firstLayer })
  const b = failureNamed({ signature: second, layer: secondLayer })
  expect([isSame(first, second), isSame(second, first)]).toEqual([relation === 'same', relation === 'same'])
  expect([explains(a, b), explains(b, a)]).toEqual([relation === 'deeper', false])
  expect([a, b].map(signatureOf)).toEqual([first, second])
})

test.each([
  ['x/stuck/no-leader', 'x/stuck', [true, true, true]],
  ['x/stuck', 'x/stuck/no-leader', [false, false, false]],
  ['x/illegal/stale-read', 'x/illegal/stale-read-from-follower', [false, true, true]],
  ['x/illegal/stale-read-from-new-leader', 'x/illegal/stale-read-from-follower', [false, false, true]],
])('%s has the name %s, is covered by it, and is the same: %j', (failure, name, answers) => {
  expect([hasName, isCovered, isSame].map((asks) => asks(failure, name))).toEqual(answers)
})
