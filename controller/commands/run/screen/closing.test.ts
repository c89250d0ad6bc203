import { stripVTControlCharacters } from 'node:util'
import { expect, test } from 'vitest'
import type { CampaignRun } from '../../../../results/findings/finding.ts'
import type { FindingRow } from '../../../../results/findings/rows.ts'
import { HintTally } from '../../../../results/text/campaign/hints.ts'
import { type CampaignFacts, campaignSummary } from '../../../../results/text/campaign/of-campaign.ts'
import { closingText } from './closing.ts'

const many = <Item>(length: number, item: (at: number) => Item) => Array.from({ length }, (_none, at) => item(at))

function finding(at: number, fields: Partial<FindingRow> = {}): FindingRow {
  const seen = {
    campaign: 'b',
    since: 'b',
    status: 'new',
    hits: 3,
    runs: 40,
    groups: {},
    workloads: [],
    bugs: {},
  } as const
  const example = { cause: 'A long stack trace.\n'.repeat(50), dir: `results/runs/${at}`, isShrunk: false }
  return { ...seen, ...example, signature: `store/illegal/cause-${at}`, outcome: 'illegal', ...fields }
}

function linesOf(facts: Partial<CampaignFacts>, columns: number): string[] {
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
  const text = closingText(
    { summary, dir: 'results/campaigns/b', root: 'results/runs', problems: [] },
    undefined,
    columns,
  )
  return stripVTControlCharacters(text).split('\n')
}

test.each([1, 2, 5, 14, 300])('%i findings fit into 25 rows, and each is named or counted', (length) => {
  for (const columns of [40, 80, 10_000]) {
    const system = { name: './store.yaml', setOptions: {} }
    const findings = [...many(length - 1, (at) => finding(at, { status: 'known' })), finding(999, { system })]
    const lines = linesOf({ findings, notSimulated: 'why\n'.repeat(40) }, columns)
    expect(lines.reduce((sum, line) => sum + (Math.ceil(line.length / columns) || 1), 0)).toBeLessThanOrEqual(25)
    const omitted = Number(/and (\d+) more finding/.exec(lines.join())?.[1] ?? 0)
    expect(lines.filter((line) => /^(new|seen again) /.test(line))).toHaveLength(length - omitted)
    expect(lines).toContain('page        results/campaigns/b/index.html')
    expect(lines.at(-1)).toBe('  npx faultline test ./store.yaml')
    expect(lines.join('\n')).not.toMatch(/^(tested|injected|not covered) |faultline verify/m)
  }
})

test('an interrupted campaign does not read as a pass', () => {
  expect(linesOf({ exitCode: 2, incomplete: 'interrupted' }, 80)[0]).toBe('The campaign was interrupted.')
})

const earlier = many(3, (at) => ({ name: `a${at}`, exitCode: at % 2, runs: 40, operations: 1000, faults: 7 }))

test('a pass says what it tested, what it survived, what it does not cover, and how it compares', () => {
  const facts = {
    system: 'kv.yaml',
    mode: 'real',
    earlier,
    findings: [finding(1, { status: 'gone', hits: 0 })],
  } as const
  expect(linesOf(facts, 80)).toEqual([
    '40 runs: 40 passed; summaries in results/campaigns/b',
    'tested      kv.yaml: 40 real runs with 1,200 successful operations',
    'survived    7 faults: process kills 7',
    'not covered No process pauses took effect.',
    '              Run `npx faultline campaign --system kv.yaml --faults pause --for 10m`',
    'earlier     1,200 successful operations (usually 1,000). 2 of the 3 earlier cam…',
    '9 hints     hint-0 in 1 run: Odd.',
    'fixed     store/illegal/cause-1  0 of 40 runs',
    'page        results/campaigns/b/index.html',
  ])
})

test.each([60, 80, Number.POSITIVE_INFINITY])(
  'a pass with much to say leaves one of twelve rows to its start, at %i columns',
  (columns) => {
    const coveragePoints = [
      { name: 'leader-change', hits: 0, runs: 40, advice: 'Add `leads` to the definition.' },
    ] as const
    const findings = many(9, (at) => finding(at, { status: 'known', issue: '7' }))
    const coverage = { operations: 9, checkedRules: [], rows: [], sim: { faults: 0, seconds: 1, faultsPerMinute: 0 } }
    const lines = linesOf(
      { system: 'kv.yaml', earlier, findings, situations: coveragePoints, coverage, setupWarnings: ['Odd.'] },
      columns,
    )
    expect(lines.reduce((sum, line) => sum + (Math.ceil(line.length / columns) || 1), 0)).toBeLessThanOrEqual(11)
    expect(lines.join()).toContain('not covered No planned fault took effect.')
    expect(lines.join()).toContain('The audit of mess')
    expect(lines.join()).not.toContain('survived')
  },
)

const remedy = `the audit of messages was limited, because no entry had a term. ${'Add this line. '.repeat(10)}Done`
const blindSpots = [{ note: `${remedy}. It did not check ${many(14, () => 'a-long-rule').join(', ')}`, runs: 2 }]

test('a finding does not hide why rules of the audit were off, nor the remedy', () => {
  const lines = linesOf({ findings: [finding(1)], blindSpots }, 80)
  expect(lines).toContainEqual(expect.stringContaining(`not audited In 2 runs, ${remedy}`))
  expect(lines.reduce((sum, line) => sum + (Math.ceil(line.length / 80) || 1), 0)).toBeLessThanOrEqual(25)
})

test('beside a finding, the names of the unchecked rules are left to the page', () => {
  const spots = blindSpots.map((each) => ({ ...each, why: 'no entry had a term', advice: 'Add it' }))
  expect(linesOf({ findings: [finding(1)], blindSpots: spots }, Infinity)).toContain(
    'not audited In 2 runs, the audit of messages was limited, because no entry had a term. Add it.',
  )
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
      `6 hints     shared-file in 2 runs: ${shared.text}`,
    )
  },
)
