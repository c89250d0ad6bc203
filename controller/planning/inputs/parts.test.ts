import { expect, test } from 'vitest'
import { defineSystem, defineWorkload } from '../../../index.ts'
import { redisSentinel } from '../../library/systems.ts'
import { systemNamed, systemOfDefinition } from './parts.ts'

test.each([
  ['append', 'first'],
  ['second', 'second'],
])('a definition that lists workloads and has the default %s runs %s', (workload, expected) => {
  const named = (name: string) =>
    defineWorkload({ name, operations: { generate: {} }, *client() {}, check: () => undefined })
  const defaults = { ...redisSentinel.defaults, workload }
  const system = systemOfDefinition(
    defineSystem({
      ...redisSentinel,
      defaults,
      operations: { generate: () => 1 },
      workloads: [named('first'), named('second')],
    }),
    '.',
  )
  expect(system.defaults).toEqual({ ...defaults, workload: expected })
})

test('a mistyped file name is not blamed on the fields of a definition', () => {
  expect(() => systemNamed('my-stor.yaml')).toThrow(/there is no file.*expected:? the path of a definition/s)
})
