import { expect, test } from 'vitest'
import { reportHtml } from '../../html/run/page.ts'
import { illegalRun } from '../../store/examples.fixture.ts'
import type { Experiment } from '../../store/experiments.ts'
import { experimentSentences, experimentsHeading } from './experiments.ts'
import { reportText } from './text.ts'

const milder = { type: 'instead', fault: 'power', replacement: 'kill' } as const
const needed: Experiment = { ...milder, hits: 0, tries: 12, isNeeded: true }

test.each<[Experiment, string]>([
  [needed, 'needs a power cut; passed 12 of 12 tries with a kill instead'],
  [{ ...milder, hits: 1, tries: 2 }, 'can fail with a kill instead of a power cut: 1 of 2 tries'],
  [{ type: 'no-faults', hits: 5, tries: 5 }, 'fails without any fault: 5 of 5 tries'],
  [
    { type: 'without', fault: 'compact', hits: 0, tries: 1 },
    'may need the fault compact; passed 1 of 1 try without one',
  ],
])('%j reads: %s', (experiment, sentence) => {
  expect(experimentSentences([experiment])).toEqual([sentence])
})

test('only the report of a reproducer says what the failure needs', () => {
  const run = illegalRun()
  const reproducer = { ...run, outcome: { ...run.outcome!, reproducer: { hits: 5, tries: 5, experiments: [needed] } } }
  for (const report of [reportText, (each: typeof run) => reportHtml(each, '')]) {
    expect(report(run)).not.toContain(experimentsHeading)
    expect(report(reproducer)).toContain('This plan failed in 5 of 5 tries with new seeds.')
    expect(report(reproducer)).toContain('It needs a power cut; passed 12 of 12 tries with a kill instead.')
  }
})
