import type { HistoryEvent } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { workloads } from '../../../workloads/index.ts'
import { earlyFailureText } from './early-failure.ts'

test('a missing value gets no name before the final reads, which may or may not find it', () => {
  const write = { process: 0, node: 'n1', f: 'write', key: 'k', value: 7 }
  const read = { process: 1, node: 'n2', f: 'read', key: 'k' }
  const history = [
    { ...write, type: 'invoke', timeUs: 1000 },
    { ...write, type: 'ok', timeUs: 2000, output: {} },
    { ...read, type: 'invoke', timeUs: 3000 },
    { ...read, type: 'ok', timeUs: 4000, output: { value: null } },
  ].map((event, index) => ({ ...event, index })) as HistoryEvent[]
  const first = { key: 'k', reason: 'the history had become illegal', timeUs: 5000 }
  expect(earlyFailureText(first, workloads.register, history)).toBe(
    'failed by 0.005 s (not yet repeated): n1 acknowledged a write of 7 to k at 0.002 s. Afterwards c1 found k absent on n2 at 0.004 s. Nothing deleted it.',
  )
})
