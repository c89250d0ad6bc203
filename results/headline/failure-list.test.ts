import { expect, test } from 'vitest'
import { pageData } from '../html/run/data.ts'
import { reportHtml } from '../html/run/page.ts'
import { failedWith, illegalRun, stuckRun, validRun } from '../store/examples.fixture.ts'
import { anomalyFailure, occurrences, ruleFailure, withFaults } from '../store/failure.ts'
import { runJunit, runMarkdown, summaryOf } from '../text/run/of-run.ts'
import { reportText, textReportOf } from '../text/run/text.ts'
import { failuresHeading, listedTitle, whenOf } from './failure-list.ts'
import { headlineOf } from './headline.ts'
import { outcomeJson } from './outcome-file.ts'

const single = illegalRun({ ops: 400 })
const anomaly = { ...outcomeJson(single.outcome!).anomaly!, class: 'stale read' }
const evidence = [{ ...single.evidence[0]!, beganUs: 1e6 }]
const failures = [
  anomalyFailure(anomaly, [3e6, 220_000, 2e6]),
  ruleFailure({ name: 'election-safety', node: 'n1', term: 2, timeUs: 4e6, sentence: 'n1 and n2 both led term 2' }),
].map((failure) => withFaults(failure, evidence))
const run = { ...single, outcome: { ...single.outcome!, failures } }

test('the terminal, the page and the summaries list the same failures', () => {
  const [text, summary] = [reportText(run), summaryOf(run)]
  const parts = [
    '3 times, first at 0.220 s, before any fault',
    'Broken Raft invariant: election safety',
    'at 4.000 s, after a fault had begun',
    'n1 and n2 both led term 2.',
  ]
  for (const shown of [
    text,
    reportHtml(run, ''),
    runJunit(summary, run.outcome),
    runMarkdown(summary, textReportOf(run)),
  ])
    expect(parts.filter((part) => !shown.includes(part))).toEqual([])
  expect(summary.problems).toMatchObject([
    { type: 'anomaly', name: 'stale read', count: 3, firstUs: 220_000, isAfterFault: false },
    { type: 'rule', name: 'election-safety', count: 1, firstUs: 4e6, isAfterFault: true },
  ])
})

test.each([
  ['election-safety', 'Broken Raft invariant: election safety'],
  ['member-vanished', 'Broken membership invariant: member vanished'],
  ['removed-member-returned', 'Broken membership invariant: removed member returned'],
])('the title of the rule %s is "%s"', (name, title) => {
  const invariant = { name, node: 'n1', term: 2, timeUs: 4e6, sentence: 'it broke' }
  const outcome = failedWith(single.outcome, ruleFailure(invariant))
  expect([headlineOf(outcome).title, listedTitle(outcome, outcome.failures[0]!)]).toEqual([title, title])
})

test('a report has no list if its headline is the only failure', () => {
  for (const each of [single, stuckRun(), validRun()]) expect(reportText(each)).not.toContain(failuresHeading)
})

test('a sample of times keeps the first, and a single occurrence far from a burst', () => {
  const { count, timesUs } = occurrences('', [9e6, ...Array.from({ length: 5000 }, (_, at) => 100 + at), 5e6])
  expect({ count, timesUs }).toEqual({ count: 5002, timesUs: [100, 5e6, 9e6] })
})

test('the chart marks each occurrence, and has a throughput only while operations were open', () => {
  const endUs = 10 * run.history.at(-1)!.timeUs
  const { failuresUs, throughput } = pageData(run, endUs)
  expect(failuresUs).toEqual([220_000, 2e6, 3e6, 4e6])
  const oks = throughput.perSecond.reduce<number>((sum, rate) => sum + ((rate ?? 0) * throughput.stepUs) / 1e6, 0)
  expect(oks).toBeCloseTo(run.history.filter(({ type }) => type === 'ok').length)
  expect(throughput.perSecond.at(-1)).toBeNull()
})

test('an anomaly with a damage has no second count', () => {
  const lost = anomalyFailure({ ...anomaly, damage: '4 of 966 acknowledged appends' }, [1e6, 2e6])
  const text = reportText({ ...run, outcome: { ...run.outcome, failures: [lost] } })
  expect(text).toContain('4 of 966 acknowledged appends (first at 1.000 s)')
})

test('a failed recovery is listed with the time at which the service stopped', () => {
  const origin = { kind: 'unknown', facts: [{ type: 'outage', lastOkUs: 455_000, endUs: 9e6 }] } as const
  expect(whenOf({ ...stuckRun().outcome!.failures[0]!, origin })).toBe('last success at 0.455 s')
})
