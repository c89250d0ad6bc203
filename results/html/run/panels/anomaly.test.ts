import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../../../nemesis/plan/plan.ts'
import { outcomeJson } from '../../../headline/outcome-file.ts'
import {
  crashNamed,
  failedWith,
  illegalRun,
  stuckRun,
  withExplained,
  withFailure,
} from '../../../store/examples.fixture.ts'
import type { Origin } from '../../../store/origin.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { failurePicture } from './anomaly.ts'

const base = illegalRun({ ops: 100 })
const [template] = base.evidence
const [operation] = outcomeJson(base.outcome!).anomaly!.core

const leads = (node: string, atS: number, term: number, group?: string): SystemEvent => ({
  timeUs: atS * 1e6,
  type: 'trace',
  node,
  event: { type: 'role', role: 'leader', term, ...(group === undefined ? {} : { group }) },
})
/** The tester has numbered this leader. */
const counted = (each: SystemEvent): SystemEvent =>
  each.type === 'trace' && each.event.type === 'role' ? { ...each, event: { ...each.event, isAmbiguous: true } } : each
const partition = (fromS: number, toS: number): FaultEvidence => ({
  planned: { ...template!.planned, id: 'f1', fault: 'partition' },
  resolved: { ...template!.resolved!, text: 'n1 from all' },
  beganUs: fromS * 1e6,
  endedUs: toS * 1e6,
  effect: 'frames were held',
})

/** n1 acknowledges a write at 8 s, and a read at 25 s misses it. */
function lostWrite(events: readonly SystemEvent[], evidence = [partition(5, 9), partition(20, 24.5)]): LoadedRun {
  const core = [
    { ...operation!, client: 1, node: 'n1', text: 'write', callUs: 8e6, returnUs: 8.002e6 },
    { ...operation!, client: 2, node: 'n2', text: 'read', callUs: 25e6, returnUs: 25.002e6 },
  ]
  const anomaly = { key: 'k', sentence: '', confirmed: true, core }
  return withExplained(withFailure({ ...base, events, evidence }, { anomaly }), { timeUs: 8.002e6, what: '' })
}

/** The text of each row without its small print, and the left edge of its bar. */
function rowsOf(run: LoadedRun): [text: string, left: number][] {
  const rows = (failurePicture(run, 30e6)?.markup ?? '').matchAll(
    /class="when">(.*?)(?:<small|<div class="track).*?left:([\d.]+)%/g,
  )
  return [...rows].map(([, text = '', left]) => [text.replace(/(<[^>]*>| )+/g, ' ').trim(), Number(left)])
}
const textsOf = (run: LoadedRun) => rowsOf(run).map(([text]) => text)

test('the picture shows the cut, then the new leader, then the write, and leaves out later faults and leaders', () => {
  const run = lostWrite([leads('n1', 0, 1), leads('n2', 7.5, 0), leads('n3', 22, 3)].map(counted))
  expect(textsOf(run)).toEqual([
    '5.000 s partition n1 from all',
    '7.500 s n2 became leader',
    '8.000 s n1 still acted as leader',
    '8.000 s 1 c1 write',
    '25.000 s 2 c2 read',
  ])
  const [cut = 0, elected = 0, , write = 0, read = 0] = rowsOf(run).map(([, left]) => left)
  expect([cut, elected - cut > 5, write - elected > 5, read - write > 5]).toEqual([0, true, true, true])
  expect(failurePicture(run, 30e6)?.markup).not.toContain('term')
})

test('each row of the picture can be chosen, and an operation leads to its response', () => {
  const markup = failurePicture(lostWrite([leads('n1', 0, 1), leads('n2', 7.5, 2)]), 30e6)?.markup
  expect(markup?.match(/(?<=data-moment="#t=)[\d.]+/g)?.map(Number)).toEqual([5, 7.5, 8, 8.002, 25.002])
})

test('the picture begins with the fault that led to the election, also if it had ended long before the write', () => {
  const run = lostWrite([leads('n1', 0, 1), leads('n2', 4, 2)], [partition(1, 3)])
  expect(textsOf(run).slice(0, 2)).toEqual(['1.000 s partition n1 from all', '4.000 s n2 became leader'])
})

test.each([
  ['leads another shard', [leads('n1', 0, 1, 'a'), leads('n2', 7.5, 2, 'b')]],
  ['has an older term', [leads('n1', 0, 2), leads('n2', 7.5, 1)]],
  ['is elected after the write', [leads('n1', 0, 1), leads('n2', 8.5, 2)]],
])('a leader is not shown as replaced by a node that %s', (_name, events) => {
  expect(textsOf(lostWrite(events))).toContain('8.000 s n1 was the leader')
})

test('the picture of a loss shows the faults and elections of its period, however far they are from the write', () => {
  const run = lostWrite([leads('n1', 0, 1), leads('n3', 15, 2)], [partition(1, 2), partition(18, 19)])
  const explained = { timeUs: 15e6, what: '', period: { fromUs: 8e6, toUs: 25.002e6 } }
  const texts = textsOf(withExplained(run, explained))
  expect(texts.slice(-3)).toEqual(['15.000 s n3 became leader', '18.000 s partition n1 from all', '25.000 s 2 c2 read'])
  expect(texts).not.toContain('1.000 s partition n1 from all')
})

test('two leaders of one term are both shown with it, and neither as replaced', () => {
  const run = lostWrite([leads('n1', 0, 2), leads('n2', 7.5, 2)])
  expect(textsOf(run)).toEqual(expect.arrayContaining(['8.000 s n1 was the leader', '7.500 s n2 also acted as leader']))
  expect(failurePicture(run, 30e6)?.markup.match(/term 2/g)).toHaveLength(2)
})

test('an election that is both logged and polled has one row', () => {
  const texts = textsOf(lostWrite([leads('n1', 0, 1), leads('n2', 7.4, 2), leads('n2', 7.5, 2)]))
  expect(texts.filter((text) => / n2 (became|led)/.test(text))).toEqual(['7.400 s n2 became leader'])
})

test('the picture of a crash shows the fault before it', () => {
  const events: SystemEvent[] = [{ timeUs: 9.5e6, type: 'node-dead', node: 'n1', wanted: false, how: 'SIGABRT' }]
  const outcome = failedWith(base.outcome, crashNamed('SIGABRT', 9.5e6))
  expect(textsOf({ ...lostWrite(events), outcome })).toEqual([
    '5.000 s partition n1 from all',
    '9.500 s n1 crashed (SIGABRT)',
  ])
})

test('the picture of a stuck run shows the last faults and the last success', () => {
  expect(textsOf(stuckRun()).join('\n')).toMatch(/ pause .*the run ended without recovery$/s)
  expect(textsOf(stuckRun()).join('\n')).toContain('last successful operation')
})

const crashed = (origin?: Origin): LoadedRun => ({
  ...lostWrite([{ timeUs: 9.5e6, type: 'node-dead', node: 'n1', wanted: false, how: 'SIGABRT' }], []),
  outcome: failedWith(base.outcome, { ...crashNamed('SIGABRT', 9.5e6), ...(origin && { origin }) }),
})

test('the fault that struck a call has a row, however many faults were nearer', () => {
  const disk = (id: string, node: string): FaultEvidence => ({
    ...partition(1, 2),
    planned: { ...template!.planned, id, fault: 'disk' },
    resolved: { nodes: [node], links: [], text: node },
  })
  const strike = { type: 'disk-hit', node: 'n2', timeUs: 1.5e6, effect: 'enospc', call: 'write', file: 'wal' } as const
  const run = crashed({ kind: 'unknown', facts: [], clues: { quoted: [], sources: [], strikes: [strike] } })
  const evidence = [disk('d1', 'n1'), disk('d2', 'n2'), partition(8.6, 9), partition(9, 9.2), partition(9.2, 9.4)]
  expect(textsOf({ ...run, evidence }).filter((text) => text.includes('disk'))).toEqual(['1.000 s disk n2'])
})

test('the picture of a crash without faults begins a second before it', () => {
  const run = crashed()
  const events: SystemEvent[] = [{ timeUs: 0, type: 'node-started', node: 'n1' }, ...run.events]
  expect(failurePicture({ ...run, events }, 30e6)?.markup).toMatch(/class="row axis".*8\.500 s.*9\.500 s/)
})
