import { expect, test } from 'vitest'
import type { Clues } from '../../store/clues.ts'
import { illegalRun, withFailure } from '../../store/examples.fixture.ts'
import { textReportOf } from './text.ts'

const message = { timeUs: 5e6, node: 'n1', to: 'n2', messageId: 7, text: '{}' }
const silence = { type: 'silence', senders: ['n1'], receivers: ['n2'], missing: 'entries', heartbeats: 0 } as const

test.each<[string, Partial<Clues>, boolean]>([
  ['other messages', {}, false],
  [
    'a message of the trail',
    { trail: [{ type: 'rule', node: 'n1', rows: [{ ...message, type: 'sent', peer: 'n2' }] }] },
    true,
  ],
  ['the stall', { standstill: { ...silence, fromUs: 4e6 } }, true],
  ['the time before the stall', { standstill: { ...silence, fromUs: 6e6 } }, false],
])('a hint about %s stands beside a failure only if it belongs to it', (_title, clues, isShown) => {
  const run = illegalRun()
  const readings = [{ name: 'http-error', sentence: 'n1 failed', lookAt: 'a guess', lines: [message] }]
  const origin = { kind: 'unknown', facts: [], clues: { quoted: [], sources: [], ...clues } } as const
  const outcome = { ...withFailure(run, { origin }).outcome!, readings }
  const { paragraphs, text } = textReportOf({ ...run, files: [], outcome })
  const hints = paragraphs.flatMap(({ lines }) => lines).filter((line) => line.text === 'Hint: n1 failed.')
  expect(hints.filter(({ isBackground }) => !isBackground)).toHaveLength(Number(isShown))
  expect(hints).not.toEqual([])
  expect(text).not.toContain('a guess')
})
