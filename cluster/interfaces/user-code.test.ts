import { expect, test } from 'vitest'
import { describeThrown } from './user-code.ts'

test.each([
  [['step (/p/node_modules/faultline/a.js:3:1)', 'Object.<anonymous> (/p/bank.ts:12:5)'], ' (/p/bank.ts:12)'],
  [['step (/p/node_modules/faultline/a.js:3:1)', 'evalmachine.<anonymous>:1:1', 'run (node:vm:1:1)'], ''],
])('an error names only a place in the code of the user: %j', (frames, place) => {
  const stack = ['Error: no', ...frames.map((frame) => `    at ${frame}`)].join('\n')
  expect(describeThrown(Object.assign(new Error('no'), { stack }))).toBe(`Error: no${place}`)
})
