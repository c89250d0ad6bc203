import { expect, test } from 'vitest'
import { recordingChecklist } from './checklist.fixture.ts'

test.each([
  [['pass', 'advise', 'note'], '✔!-', 0],
  [['fail', 'pass'], '✘✔', 3],
  [['fail', 'failStore'], '✘✘', 1],
  [['failStore', 'fail'], '✘✘', 1],
] as const)('the lines %j have the marks %s, and the exit code is %i', (methods, marks, exitCode) => {
  const { checklist, lines } = recordingChecklist()
  for (const method of methods) checklist[method]('text')
  expect([lines.map((line) => line[0]).join(''), checklist.exitCode]).toEqual([marks, exitCode])
})
