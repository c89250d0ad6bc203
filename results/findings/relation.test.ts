import { expect, test } from 'vitest'
import { type Layer, type Relation, relate } from './relation.ts'
import { failureNamed, signatureOf } from './signatures.ts'

test.each<[string, Layer | undefined, Relation, string, Layer | undefined]>([
  ['x/invariant/log-matching', 'rule', 'same', 'x/illegal/log-matching', undefined],
  ['x/harness/log-matching', undefined, 'unrelated', 'x/illegal/log-matching', 'rule'],
  ['x/stuck', 'recovery', 'unrelated', 'y/stuck', 'recovery'],
  ['x/node-crash', 'crash', 'deeper', 'x/stuck', 'recovery'],
  ['x/illegal/missing-write', 'write', 'deeper', 'x/illegal/stale-read', 'read'],
  ['x/illegal/phantom', 'read', 'peer', 'x/illegal/stale-read', 'read'],
  ['x/illegal/log-matching', 'rule', 'unrelated', 'x/node-crash/sigsegv', 'crash'],
])('%s (%s) is %s to %s (%s)', (first, firstLayer, relation, second, secondLayer) => {
  const a = failureNamed({ signature: first, layer: firstLayer })
  const b = failureNamed({ signature: second, layer: secondLayer })
  expect([relate(a, b), relate(b, a)]).toEqual([relation, relation === 'deeper' ? 'shallower' : relation])
  expect([a, b].map(signatureOf)).toEqual([first, second])
})
