import { stripVTControlCharacters } from 'node:util'
import { expect, test } from 'vitest'
import type { CampaignRun } from '../../results/findings/finding.ts'
import type { FindingRow } from '../../results/findings/rows.ts'
import { HintTally } from '../../results/summaries/hints.ts'
import { type CampaignFacts, campaignSummary } from '../../results/summaries/of-campaign.ts'
import { endingText } from './ending.ts'

const many = <Item>(length: number, item: (at: number) => Item) => Array.from({ length }, (_none, at) => item(at))

function finding(at: number, fields: Partial<FindingRow> = {}): FindingRow {
  const seen = { campaign: 'b', since: 'b', status: 'new', hits: 3, runs: 40, groups: {}, bugs: {} } as const
  const example = { cause: 'A long stack trace.\n'.repeat(50), dir: `results/runs/${at}`, isShrunk: false }
  return { ...seen, ...example, signature: `store/illegal/cause-${at}`, outcome: 'illegal', ...fields }
}

function linesOf(facts: Partial<CampaignFacts>, columns: number, isInterrupted = false): string[] {
  const rows = [
    { kind: 'fault', name: 'kill', times: 7 },
    { kind: 'fault', name: 'pause', times: 0 },
    ...many(30, (at) => ({ kind: 'fault', name: `other-${at}`, times: 0, isLeftOut: true, advice: `${at}` }) as const),
  ] as const
  const summary = campaignSummary({
    name: 'b',
    exitCode: 0,
    planned: 40,
    onlyCounted: 40,
    runs: [],
    coverage: { operations: 1200, rows },
    situations: [{ name: 'log-truncated', times: 2, hits: 1, runs: 40 }],
    hints: many(9, (at) => ({ name: `hint-${at}`, text: 'Odd.', id: '', runs: 1 })),
    ...facts,
  })
  const text = endingText(
    { summary, dir: 'results/campaigns/b', root: 'results/runs', problems: 0, isInterrupted },
    columns,
  )
  return stripVTControlCharacters(text).split('\n')
}

test.each([1, 2, 5, 14, 300])('%i findings fit into 25 rows, and each is named or counted', (length) => {
  for (const columns of [40, 80, 10_000]) {
    const findings = [...many(length - 1, (at) => finding(at, { status: 'known' })), finding(999)]
    const lines = linesOf({ findings, notSimulated: 'why\n'.repeat(40) }, columns)
    expect(lines.reduce((sum, line) => sum + (Math.ceil(line.length / columns) || 1), 0)).toBeLessThanOrEqual(25)
    const omitted = Number(/and (\d+) more finding/.exec(lines.join())?.[1] ?? 0)
    expect(lines.filter((line) => /^(new|seen again) /.test(line))).toHaveLength(length - omitted)
    expect(lines).toContain('page        results/campaigns/b/index.html')
    expect(lines.at(-1)).toBe('  npx faultline verify store/illegal/cause-999')
  }
})

test('an interrupted campaign does not read as a pass', () => {
  expect(linesOf({ exitCode: 2 }, 80, true)[1]).toBe('The campaign was interrupted.')
})

test('a pass says what it tested', () => {
  expect(linesOf({ findings: [finding(1, { status: 'known', issue: '7' })] }, 80)).toEqual([
    '40 runs: 40 valid; summaries in results/campaigns/b',
    'tested      1,200 operations, 0 workloads, 7 confirmed faults of 1 kind, 0 scenarios',
    'checklist   ✓ logs truncated 2',
    '            ✕ disk steps hit 0, which needs the fault disk-step',
    'not reached 1: pause',
    'left out    30: other-0, other-1, other-2, other-3, other-4, other-5, other-6, …',
    'hints       hint-0 in 1 run: Odd.',
    '            hint-1 in 1 run: Odd.',
    '            hint-2 in 1 run: Odd.',
    '            and 6 more on the page',
    '',
    'seen again  store/illegal/cause-1, known issue 7  3 of 40 runs',
    '',
    'page        results/campaigns/b/index.html',
  ])
})

const remedy = `the audit of messages was limited, because no entry had a term. ${'Add this line. '.repeat(10)}Done`
const blindSpots = [{ note: `${remedy}. It did not check ${many(14, () => 'a-long-rule').join(', ')}`, runs: 2 }]

test('a finding does not hide why rules of the audit were off, nor the remedy', () => {
  const lines = linesOf({ findings: [finding(1)], blindSpots }, 80)
  expect(lines).toContainEqual(expect.stringContaining(`not audited In 2 runs, ${remedy}`))
  expect(lines.reduce((sum, line) => sum + (Math.ceil(line.length / 80) || 1), 0)).toBeLessThanOrEqual(25)
})

test.each([0, 1])('with %i findings, no line in a pipe is shortened', (length) => {
  const facts = { findings: many(length, finding), blindSpots, notSimulated: 'why\n'.repeat(90) }
  expect(linesOf(facts, 200).join()).toContain('…')
  expect(linesOf(facts, Number.POSITIVE_INFINITY).join()).not.toContain('…')
})

test.each([[[]], [[finding(1)]]])(
  'a file that several nodes write is named beside rarer hints and findings',
  (findings) => {
    const tally = new HintTally()
    const shared = { name: 'shared-file', text: 'n1 and n2 write the same file, /app/data/raft-state.json.' }
    const rare = many(5, (at) => ({ name: `hint-${at}`, text: 'Odd.' }))
    for (const hints of [[shared], [shared, ...rare]]) tally.add({ id: '1', hints } as unknown as CampaignRun)
    expect(linesOf({ findings, hints: tally.rows() }, 80)).toContain(
      `hints       shared-file in 2 runs: ${shared.text}`,
    )
  },
)

test('the totals do not deny faults that were cut short, or that belong to examinations', () => {
  const coverage = { operations: 9, examinations: 2, rows: [{ kind: 'fault', name: 'kill', times: 0 }] } as const
  expect(linesOf({ coverage }, Infinity)[1]).toMatch(
    / no confirmed fault, 0 scenarios, 2 examinations with their own faults$/,
  )
})

test('a campaign without faults does not list each fault and scenario as left out', () => {
  const kinds = ['workload', 'fault', 'scenario'] as const
  const rows = kinds.map((kind) => ({ kind, name: `a-${kind}`, times: 0, isLeftOut: true }) as const)
  expect(linesOf({ coverage: { operations: 9, rows } }, Infinity)).toContain('left out    1: a-workload')
})
