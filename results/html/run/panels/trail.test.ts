import { expect, test } from 'vitest'
import { trailLines } from '../../../headline/trail.ts'
import type { Clues } from '../../../store/clues.ts'
import { illegalRun, withFailure } from '../../../store/examples.fixture.ts'
import type { LoadedRun } from '../../../store/run.ts'
import type { Trail } from '../../../store/trail.ts'
import { issueText } from '../../../text/issue.ts'
import { runMarkdown, summaryOf } from '../../../text/run/of-run.ts'
import { reportText, textReportOf } from '../../../text/run/text.ts'
import { reportHtml } from '../page.ts'
import { trailPanel } from './trail.ts'

const markup = '<img src=x>```'
const trail: Trail = [
  {
    type: 'value',
    value: markup,
    write: { node: 'n1', result: 'ok', timeUs: 1e6 },
    entries: [],
    toUs: 3e6,
    copies: [
      { node: 'n1', received: 'client', files: [{ path: markup, times: 1 }] },
      { node: 'n2', received: { timeUs: 2e6, messageId: 7 }, files: 'unknown' },
    ],
    rows: [
      {
        type: 'sent',
        timeUs: 2e6,
        node: 'n1',
        peer: 'n2',
        messageId: 8,
        text: markup,
        stack: [{ file: markup, line: 1 }],
      },
    ],
  },
]
const old: Clues = { quoted: [{ node: 'n1', to: 'n2', timeUs: 0, text: 'an old quote' }], sources: [] }

test('quoted bytes stay text, and messages are linked only if there is a report', () => {
  const linked = trailPanel(trail, 'report.html')!.markup
  expect(linked).not.toContain('<img')
  expect(linked).toMatch(/<td><a href="report.html#message-7">.*<li>.*<a href="report.html#message-8"/)
  expect(trailPanel(trail, undefined)!.markup).not.toContain('<a ')
})

test('the terminal, the summary and the issue keep the columns', () => {
  const run = runWith({ ...old, trail })
  const [text, lines] = [reportText(run), trailLines(trail).join('\n')]
  expect(text).toContain(`\n\n${lines}\n\n`)
  expect(runMarkdown(summaryOf(run), textReportOf(run))).toContain(`\n\n${lines.replace(/^/gm, '    ')}\n`)
  expect(issueText(undefined, run)).toContain(['```', lines, '```'].join('\n'))
})

test.each([
  [1_000_050, 2e6, '1.000 (50 µs after the acknowledgement)  2.000'],
  [500_300, 500_100, '0.500 (200 µs after it confirmed)  0.500'],
  [500_100, 500_300, '0.500   0.500'],
])('a sync at %i µs with a confirmation at %i µs reads %s', (syncedUs, confirmedUs, text) => {
  const copy = {
    node: 'n1',
    received: 'client',
    synced: { timeUs: syncedUs },
    confirmed: { timeUs: confirmedUs },
  } as const
  expect(trailLines(trail.map((view) => ({ ...view, copies: [copy] }))).join('\n')).toContain(text)
})

test('only a run without a trail shows its quoted messages', () => {
  for (const show of [reportText, (run: LoadedRun) => reportHtml(run, '')]) {
    expect(show(runWith(old))).toContain('an old quote')
    expect(show(runWith({ ...old, trail }))).not.toContain('an old quote')
  }
})

function runWith(clues: Clues): LoadedRun {
  const run = illegalRun()
  return withFailure({ ...run, files: [] }, { origin: { kind: 'unknown', facts: [], clues } })
}
