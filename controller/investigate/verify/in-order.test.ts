import { expect, test } from 'vitest'
import { inOrder } from './in-order.ts'

test.each([
  ['321', '', '123'],
  ['134', '', '1'],
  ['134', '4', '14'],
  ['2314', '3', '3124'],
])('tries that end as %s, with the failure "%s", count as %s', (ended, failed, expected) => {
  const counted: string[] = []
  const onTry = inOrder(
    ({ run }) => counted.push(run.id),
    ({ run }) => run.id === failed,
  )
  for (const id of ended) onTry({ run: { id } })
  expect(counted.join('')).toBe(expected)
})
