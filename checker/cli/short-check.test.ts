import { expect, onTestFinished, test } from 'vitest'
import { check } from '../api/check.ts'
import type { Model } from '../base/model.ts'
import { beginShortCheck, endShortCheck } from './short-check.ts'

test('a search that takes long ends the short check while it runs, and only once', { tags: ['slow'] }, () => {
  let calls = 0
  beginShortCheck(() => calls++)
  onTestFinished(endShortCheck)
  // Each order leads to another state, and the last operation refuses all of them until the check counts as long.
  const model: Model<string, number, null> = {
    init: () => '',
    step: (state, input) => (input > 0 || calls > 0 ? [`${state} ${input}`] : []),
  }
  const operations = Array.from({ length: 20 }, (_, id) => {
    const call = id === 0 ? 2 : 0
    return { id, process: id, input: id, output: null, call, return: call + 1 }
  })
  expect(check(model, operations, { maxConfigurations: 1e9 }).verdict).toBe('valid')
  endShortCheck()
  expect(calls).toBe(1)
})
