import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import type { NodeStacks, Waiting } from '../../../../cluster/interfaces/waiting.ts'
import { waitLines } from '../../../headline/waits.ts'
import { recordsOf } from '../../records/records.ts'
import { waitsOf } from './waits.ts'

const dir = mkdtempSync(join(tmpdir(), 'faultline-waits-'))
afterAll(() => rmSync(dir, { recursive: true }))
const file = join(dir, 'node.go')
const source = [
  'n.mu.Lock()',
  'n.peers[id].RLock() // not mu.Lock()',
  'n.db.Update(save)',
  'n.applied <- entry',
  'n.a.Lock()',
]
writeFileSync(file, source.join('\n'))

const [healedUs, endUs] = [10e6, 40e6]
const ofRuntime = (name: string) => ({ name, file: '/go/src/runtime/proc.go', line: 1, isOwn: false })

function at(line: number, state: string, sinceSeconds?: number, outermost = 'runtime.goexit'): Waiting {
  return {
    state,
    frames: [
      ofRuntime('runtime.gopark'),
      { name: `example.com/kv.f${line}`, file, line, isOwn: true },
      ofRuntime(outermost),
    ],
    ...(sinceSeconds !== undefined && { waitedUs: endUs - sinceSeconds * 1e6 }),
  }
}

function linesOf(waits: Readonly<Record<string, Waiting[]>>, unit: NodeStacks['unit'] = 'goroutine'): string[] {
  const nodes = Object.entries(waits).map(([node, waiting]) => ({ node, unit, waiting }))
  const records = recordsOf(
    { type: 'recovery', timesUs: [] },
    {
      operations: [],
      faults: [],
      events: [
        ...nodes.map(({ node }) => ({ type: 'node-started', node, timeUs: -2e6 }) as const),
        ...nodes.map(({ node }) => ({ type: 'node-ready', node, timeUs: -1e6 }) as const),
        { type: 'trace', node: 'n1', timeUs: endUs, event: { type: 'polls', areAnswered: false } },
      ],
      recovery: { boundMs: (endUs - healedUs) / 1000, behind: [] },
      stackSamples: [{ timeUs: endUs, nodes }],
    },
  )
  return waitLines(waitsOf(records)).map(({ text }) => text)
}

test('a deadlock names its lock, and then the send of its holder', () => {
  const waiters = Array.from({ length: 41 }, (_, each) => at(1, 'sync.Mutex.Lock', 3.3 + each / 2))
  expect(linesOf({ n1: [at(4, 'chan send', 3.2), ...waiters] })).toEqual([
    '41 goroutines of n1 had waited for `mu`, the first since 3.300 s, at kv.f1 (node.go:1)',
    '1 goroutine of n1 had waited to send on a channel since 3.200 s, at kv.f4 (node.go:4)',
  ])
})

test.each([
  [2, 'for `peers`'],
  [3, 'for a lock'],
  [99, 'for a lock'],
])('the lock in line %i is waited %s', (line, words) => {
  expect(linesOf({ n1: [at(line, 'sync.RWMutex.RLock')] })).toEqual([
    `At 40.000 s, 1 goroutine of n1 waited ${words}, at kv.f${line} (node.go:${line})`,
  ])
})

test.each<[string, Waiting]>([
  ['a short wait for a lock', at(1, 'sync.Mutex.Lock', 39.9)],
  ['a wait for the network', at(1, 'IO wait', 11)],
  ['a sleep', at(1, 'sleep', 11)],
  ['a loop that has been idle since the start', at(1, 'chan receive', -0.5)],
  ['a loop that was idle long before the stall', at(1, 'select', 2)],
  ['a slow ticker', at(1, 'select', 30)],
  ['a loop whose time is unknown', at(1, 'select')],
  ['a goroutine of a library', { state: 'sync.Mutex.Lock', frames: [ofRuntime('runtime.gopark')] }],
])('%s is left out', (_, waiting) => {
  expect(linesOf({ n1: [waiting] })).toEqual([])
})

test.each<[string, Waiting[]]>([
  ['began with the stall', [at(3, 'select', 10.5)]],
  ['began just before the first wait for a lock', [at(1, 'sync.Mutex.Lock', 3.3), at(3, 'select', 3.2)]],
  ['holds up a request', [at(3, 'select', undefined, 'net/http.serverHandler.ServeHTTP')]],
])('another wait is shown if it %s', (_, waiting) => {
  expect(linesOf({ n1: waiting }).at(-1)).toMatch(/in a `select`.* at kv\.f3 /)
})

test('the threads of a JVM wait for locks and for room in a queue', () => {
  const parked = (name: string): Waiting => at(3, 'WAITING (parking)', undefined, name)
  const threads = ['ReentrantLock.lock', 'ArrayBlockingQueue.put', 'ArrayBlockingQueue.take'].map(parked)
  expect(linesOf({ n1: [at(3, 'BLOCKED (on object monitor)'), ...threads] }, 'thread')).toEqual([
    'At 40.000 s, 2 threads of n1 waited for a lock, at kv.f3 (node.go:3)',
    'At 40.000 s, 1 thread of n1 waited for room in a queue, at kv.f3 (node.go:3)',
  ])
})

test('many waits take few lines, which leave room for a send and for each node', () => {
  const waiting = [
    ...[1, 2, 5, 6, 7, 8, 9, 10, 11, 12].map((line) => at(line, 'sync.Mutex.Lock', 20 - line)),
    at(4, 'chan send', 3),
  ]
  expect(linesOf({ n1: waiting })).toEqual([
    '7 goroutines of n1 had waited for a lock, the first since 8.000 s: 1 at kv.f12 (node.go:12); 1 at kv.f11 (node.go:11); ' +
      '1 at kv.f10 (node.go:10); 1 at kv.f9 (node.go:9); 1 at kv.f8 (node.go:8); 1 at kv.f7 (node.go:7); 1 elsewhere',
    expect.stringContaining('for `a`'),
    expect.stringContaining('to send'),
  ])
  const lines = linesOf({ n1: waiting, n2: waiting, n3: waiting, n4: waiting })
  expect(lines.map((line) => / of (n\d)/.exec(line)?.[1])).toEqual(['n1', 'n1', 'n2', 'n2', 'n3', 'n4'])
})
