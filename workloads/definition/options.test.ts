import { expect, test } from 'vitest'
import { optionsFor } from './options.ts'
import { readWorkload } from './read-workload.ts'

test('an operation of an own workload that the system lacks is to be added to the definition', () => {
  const definition = { name: 'shop', operations: { cancel: {} }, *client() {}, check: () => undefined }
  const workload = readWorkload(definition, './shop.ts')
  expect(() => optionsFor(workload, { operations: ['cancle'], others: [] }, {})).toThrow('cancel under `operations`')
})
