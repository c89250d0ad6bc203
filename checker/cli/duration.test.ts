import { expect, test } from 'vitest'
import { readArguments } from './arguments.ts'

test.each(['90', '9e1', '90s', '90000ms', '1.5m', '0.025h'])('%s is 90 seconds for each flag', (text) => {
  expect(readArguments(['file', '--time-limit', text, '--unseen-after', text])).toMatchObject({
    checking: { timeLimitMs: 90_000, logRules: { unseenAfterMs: 90_000 } },
    hints: [],
  })
})
