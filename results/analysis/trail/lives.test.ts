/** Which faults, deaths, disk hits and changes of members a failure shows, and which line of the log. */
import { expect, test } from 'vitest'
import { addSecret } from '../../../cluster/base/secrets.ts'
import type { DiskHit } from '../../../cluster/interfaces/disk.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { type DiskStep, instantAt, type TracedCall } from '../../../cluster/interfaces/tape.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { faultLines, trailLines } from '../../headline/trail.ts'
import { hitText } from '../../store/describe-event.ts'
import { recordsOf } from '../records/records.ts'
import { faultListOf } from './faults.ts'
import { trailOf } from './trail.ts'

const start = (second: number, node: string): SystemEvent[] => [
  { type: 'node-started', node, timeUs: second * 1e6 },
  { type: 'node-ready', node, timeUs: second * 1e6 + 1 },
]

const death = (second: number, node: string, wanted = true): SystemEvent =>
  ({ type: 'node-dead', node, timeUs: second * 1e6, how: 'exit 1', wanted }) as SystemEvent

/** A fault of one second with these hits. */
function fault(second: number, node: string, ...hits: DiskHit[]): SystemEvent[] {
  const timeUs = second * 1e6
  return [
    { type: 'disk-broken', node, how: 'enospc', timeUs },
    ...hits.map((hit, at): SystemEvent => ({ type: 'disk-hit', node, timeUs: timeUs + 1000 * at, ...hit })),
    { type: 'disk-healed', node, slowed: 0, failed: 1, timeUs: timeUs + 1e6 },
  ]
}

const short: DiskHit = { effect: 'short-write', call: 'write', file: 'wal', offset: 64, askedBytes: 98, keptBytes: 9 }
const failed: DiskHit = { effect: 'eio', call: 'rename', file: 'vote.new' }

const restarts = (node: string, ...seconds: number[]): SystemEvent[] =>
  seconds.flatMap((each) => [death(each, node), ...start(each + 0.5, node)])

function evidence(second: number, fault: string, pick: string, more: Partial<FaultEvidence> = {}): FaultEvidence {
  const planned = { fault, target: { pick, draw: 0 } } as FaultEvidence['planned']
  const resolved = { nodes: ['n1'], links: [], text: 'n1' }
  return { planned, resolved, beganUs: second * 1e6, endedUs: (second + 0.5) * 1e6, effect: 'it hit', ...more }
}

interface Given {
  readonly log?: readonly [second: number, text: string][]
  readonly faults?: readonly FaultEvidence[]
  readonly traced?: readonly TracedCall[]
  readonly disk?: readonly DiskStep[]
  readonly isSeenLate?: boolean
}

/** n1 crashes after 20 s, in a run without messages. */
function screenOf(events: readonly SystemEvent[], given: Given = {}) {
  const { log = [], faults = [evidence(1, 'disk', 'full')], traced, disk, isSeenLate = false } = given
  const all = [...start(0, 'n1'), ...start(0, 'n2'), ...events, death(20, 'n1', false)]
  const records = recordsOf(
    { type: 'crash', timesUs: [20e6] },
    {
      events: all.sort((a, b) => a.timeUs - b.timeUs),
      operations: [],
      faults,
      isSeenLate,
      logLines: () => log.map(([second, text]) => ({ node: 'n1', timeUs: second * 1e6, text })),
      tape: () => ({
        messages: [],
        isComplete: () => true,
        entriesOf: () => [],
        keep: () => undefined,
        exchangeOf: () => undefined,
        traced,
        disk,
      }),
    },
  )
  const trail = trailOf(records)
  const trimmed = (lines: readonly string[]): string[] => lines.map((line) => line.trim())
  return { faults: trimmed(faultLines(faultListOf(trail, records))), rows: trimmed(trailLines(trail).slice(1)) }
}

test('a trail begins with a short write of long ago, and not with a power cut that lost nothing', () => {
  const cut = { type: 'disk-hit', node: 'n1', timeUs: 8e6, ...short, effect: 'power-cut', keptBytes: 98 } as const
  const [began, at] = [instantAt(6e6), instantAt(6e6)]
  const traced = [{ type: 'write', node: 'n1', path: 'wal', size: 2, bytes: Buffer.from('{}'), began, at }] as const
  const events = [...fault(2, 'n1', short), ...restarts('n1', 5, 8), cut, ...fault(19, 'n2', failed)]
  expect(screenOf(events, { traced }).rows).toEqual([
    '2.000  n1 fills its disk with the write of 98 bytes at 64 of wal, and keeps 9 of them',
    '5.000  n1 dies (exit 1)',
    '5.500  n1 starts',
    '6.000  n1 writes 2 bytes to wal: {}',
    '8.000  n1 dies (exit 1)',
    '8.500  n1 starts',
    '19.000  n2 gets EIO from the rename of vote.new',
    '20.000  n1 crashes',
  ])
})

test('a trail has the crash of each node that is still dead, however old', () => {
  const events = [death(1, 'n2', false), ...start(2, 'n2'), death(3, 'n2', false)]
  expect(screenOf(events).rows).toEqual(['3.000  n2 crashes', '20.000  n1 crashes'])
})

test('a trail has the last change of each member, however old', () => {
  const change = (second: number, state: 'leaving' | 'removed'): SystemEvent => ({
    type: 'member',
    node: 'n2',
    state,
    why: 'n1 said so',
    timeUs: second * 1e6,
  })
  expect(screenOf([change(1, 'leaving'), change(2, 'removed')]).rows).toEqual([
    '2.000  n2 is no longer a member (n1 said so)',
    '20.000  n1 crashes',
  ])
})

test('the events that have no room are counted in the last line', () => {
  const seconds = Array.from({ length: 15 }, (_none, at) => at + 4)
  const { rows } = screenOf([...fault(2, 'n1', short), ...restarts('n1', ...seconds)])
  const shown = rows.filter((row) => / n1 (dies|starts)/.test(row))
  expect([rows[0], shown.length]).toEqual([expect.stringContaining('fills its disk'), 17])
  const counts = rows.at(-1)?.matchAll(/n1 (?:died|restarted) at [\d.]+, (\d+) more times, [\d.]+, [\d.]+/g) ?? []
  expect([...counts].reduce((sum, [, more]) => sum + Number(more) + 3, shown.length)).toBe(30)
})

test('a node dies before it starts in the same microsecond', () => {
  const file = { node: 'n1', path: 'wal', inode: 1 }
  const disk: DiskStep[] = [
    { type: 'create', ...file, at: instantAt(1e6) },
    { type: 'state', cause: 'start', node: 'n1', at: instantAt(4e6), files: [{ ...file, bytes: Buffer.alloc(0) }] },
    { type: 'read', ...file, at: instantAt(4e6) },
  ]
  expect(screenOf([death(4, 'n1'), ...start(4, 'n1')], { disk }).rows.slice(-3)).toEqual([
    '4.000  n1 dies (exit 1)',
    '4.000  n1 starts, and reads wal (0 bytes)',
    '20.000  n1 crashes',
  ])
})

test('a short write has one row', () => {
  const file = { node: 'n1', path: 'wal', inode: 1 }
  const disk: DiskStep[] = [
    { type: 'create', ...file, at: instantAt(1e6) },
    { type: 'write', ...file, offset: 64, bytes: Buffer.alloc(9), at: instantAt(2e6) },
  ]
  const rowsOfWrite = (events: SystemEvent[]) =>
    screenOf(events, { disk }).rows.filter((row) => row.startsWith('2.000'))
  expect(rowsOfWrite([])).toEqual([expect.stringContaining('writes 9 bytes')])
  expect(rowsOfWrite(fault(2, 'n1', short))).toEqual([expect.stringContaining('fills its disk')])
})

test.for([
  [{ peerUs: 4e6 }, '; received at 4.000'],
  [{}, '; never received'],
  [{ peerUs: 3.001e6 }, ''],
] as const)('the first message of a leader shows its fate: %j', ([fate, text]) => {
  const message = { type: 'sent', timeUs: 3e6, node: 'n2', peer: 'n1', messageId: 1, text: 'append' } as const
  const [, row] = trailLines([{ type: 'lives', rows: [{ ...message, ...fate, remark: { type: 'first-of-term' } }] }])
  expect(row).toBe(`  3.000  n2 → n1 append; its first as leader of that term${text}`)
})

test('a call that keeps failing has two rows, and the last line counts the others', () => {
  expect(screenOf(fault(2, 'n1', failed, failed, failed, failed)).rows).toEqual([
    '2.000  n1 gets EIO from the rename of vote.new',
    '2.003  n1 gets EIO from the rename of vote.new',
    '20.000  n1 crashes',
    'Between these rows, n1 had a disk fault at 2.001, 2.002.',
  ])
})

test('on real processes, the time of a hit, a line or a death is only a bound', () => {
  const events = [...fault(2, 'n1', failed, failed, failed), ...restarts('n1', 5)]
  expect(screenOf(events, { log: [[2.1, 'EIO']], isSeenLate: true }).rows).toEqual([
    'by 2.000  n1 gets EIO from the rename of vote.new',
    'by 2.002  n1 gets EIO from the rename of vote.new',
    'by 2.100  n1 logs: EIO',
    'by 5.000  n1 dies (exit 1)',
    '5.500  n1 starts',
    'by 20.000  n1 crashes',
    'Between these rows, n1 had a disk fault by 2.001.',
  ])
})

test('the list has each fault that hit before the failure', () => {
  const { effect: _effect, ...idle } = evidence(3, 'partition', 'isolate-one')
  const faults = [
    evidence(1.8, 'disk', 'full'),
    idle,
    evidence(5, 'kill', 'one'),
    evidence(19.8, 'membership', 'remove', { effect: 'removed n2' }),
    evidence(21, 'pause', 'one'),
  ]
  expect(screenOf(fault(2, 'n1', short, failed), { faults }).faults).toEqual([
    'Faults until 20.000:',
    '1.800 to 2.300  disk: n1; it hit',
    '5.000 to 5.500  kill: n1',
    '19.800 on       membership: n1; removed n2',
  ])
})

test('a fault lasts until its node was seen to be repaired, unless another fault still held that node', () => {
  const events = [...fault(2, 'n1', short), ...restarts('n1', 5.7), death(8, 'n1'), ...start(8.7, 'n1')]
  const faults = [evidence(2, 'disk', 'full'), ...[5, 8, 8.2].map((second) => evidence(second, 'kill', 'one'))]
  expect(screenOf(events, { faults, isSeenLate: true }).faults.slice(1)).toEqual([
    '2.000 to 3.000  disk: n1; it hit',
    '5.000 to 6.200  kill: n1',
    '8.000 to 8.500  kill: n1',
    '8.200 to 8.700  kill: n1',
  ])
})

test('later faults do not displace one whose damage lasts', () => {
  const kills = Array.from({ length: 15 }, (_none, at) => evidence(at + 3, 'kill', 'one'))
  const [heading, first, second] = screenOf([], { faults: [evidence(1, 'membership', 'remove'), ...kills] }).faults
  expect([heading, first, second]).toEqual([
    'Faults until 20.000 (10 of 16):',
    expect.stringContaining('membership'),
    expect.stringMatching(/^9.000 .* kill/),
  ])
})

test.for<[string, [number, string][], string | undefined]>([
  [
    'names the error',
    [
      [2.1, 'write is slow'],
      [2.2, 'append: ENOSPC'],
    ],
    'append: ENOSPC',
  ],
  [
    'names the file',
    [
      [2.1, 'lost the leader'],
      [2.2, 'cannot extend /data/wal'],
    ],
    'cannot extend /data/wal',
  ],
  ['is about storage', [[2.1, 'only 9 bytes were written']], 'only 9 bytes were written'],
  [
    'is routine',
    [
      [0.5, 'synced 3 entries'],
      [2.1, 'synced 4 entries'],
    ],
    undefined,
  ],
  ['comes long after the repair', [[9, 'ENOSPC']], undefined],
  ['has a secret and an escape', [[2.1, 'ENOSPC tuna-0123456789 \u0007']], 'ENOSPC {env.KEY} ·'],
])('the line of the log that %s', ([, log, quoted]) => {
  addSecret('tuna-0123456789', '{env.KEY}')
  expect(screenOf(fault(2, 'n1', short), { log }).rows[1]?.split('n1 logs: ')[1]).toBe(quoted)
})

test.for<[DiskHit, string]>([
  [{ effect: 'flip', file: 'wal', offset: 1200 }, 'has a bit flipped in byte 1,200 of wal'],
  [{ effect: 'eio', call: 'sync', file: '.' }, 'gets EIO from the sync of its directory'],
  [{ ...short, effect: 'power-cut' }, 'loses power before it has synced 98 bytes at 64 of wal, and keeps 9 of them'],
  [{ effect: 'power-cut', file: 'wal' }, 'loses power before it has synced wal'],
])('a hit is worded with only the figures that it has: %$', ([hit, text]) => {
  expect(hitText(hit)).toBe(text)
})
