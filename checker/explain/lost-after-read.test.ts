import { expect, test } from 'vitest'
import { examine } from '../api/examine.ts'
import type { HistoryEvent } from '../formats/events/history.ts'

/** `w2?` is a write without a response, `w2` an acknowledged one, and `n1:2` a read. They run one after the other. */
function kindOf(steps: string): string | undefined {
  const events = steps.split(' ').flatMap((step, process): Omit<HistoryEvent, 'index' | 'timeUs'>[] => {
    const [node = '', seen] = step.split(':')
    const read = { process, f: 'read', key: 'k', node }
    if (seen !== undefined)
      return [
        { ...read, type: 'invoke' },
        { ...read, type: 'ok', output: { value: Number(seen) } },
      ]
    const write = { process, f: 'write', key: 'k', node: 'n1', value: Number.parseInt(step.slice(1), 10) }
    return [
      { ...write, type: 'invoke' },
      step.endsWith('?') ? { ...write, type: 'info' } : { ...write, type: 'ok', output: {} },
    ]
  })
  const stamped = events.map((event, index) => ({ ...event, index, timeUs: 1000 * (index + 1) }))
  return examine({ events: stamped, model: 'cas-register' }).anomalies[0]?.kind
}

test.each([
  ['the last reads lack a value that was read', 'w1 w2? n1:2 n1:1 n1:1', 'lost acknowledged write'],
  ['all nodes that showed the value have lost it', 'w1 w2 n1:2 n2:2 n1:1 n2:1', 'lost acknowledged write'],
  ['a node may still have the value', 'w1 w2? n1:2 n2:2 n2:1 n2:1', 'non-monotonic read'],
  ['only one read lacks the value', 'w1 w2? n1:2 n1:1', 'non-monotonic read'],
  ['the value returns', 'w1 w2? n1:2 n1:1 n1:2 n1:2', 'non-monotonic read'],
  ['a later write replaces the value', 'w1 w2? n1:2 n1:1 n1:1 w3 n1:3 n1:3', 'non-monotonic read'],
  ['no read follows the last write', 'w1 w2? n1:2 n1:1 n1:1 w3?', 'non-monotonic read'],
])('%s', (_title, steps, kind) => {
  expect(kindOf(steps)).toBe(kind)
})
