/** Checks, minimizes and explains each illegal fixture, and tests the sentence. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { caseCount } from '../../scripts/case-count.ts'
import type { HistoryEvent } from '../base/history/history.ts'
import type { KvState, KvValue } from '../base/history/kv-operations.ts'
import { pairs, type RecordedOperation } from '../base/history/pairs.ts'
import { check } from '../engines/check/check.ts'
import { plain, randomHistory } from '../engines/register/register-histories.fixture.ts'
import { readJsonl } from '../formats/events/jsonl.ts'
import { anEvent, type Line, script } from '../formats/script.fixture.ts'
import { appendKv, casRegister, type KvModel, modelNamed } from '../models/index.ts'
import { explain } from './explain.ts'
import { minimize } from './minimize.ts'

function explained(model: KvModel, events: readonly HistoryEvent[]) {
  const { operations, failed } = pairs(events)
  const { stuck, core: given, verdict } = check(model, operations).partitions[0]!
  expect(verdict).toBe('illegal')
  const { core } = minimize(model, operations, stuck, { core: given })
  return explain(core, { history: operations, failed })
}

const sentences: Record<string, [kind: string, text: string]> = {
  'illegal-back-in-time': [
    'non-monotonic read',
    'non-monotonic read: c2 read k7=2 at 0.005 s. Afterwards c3 read k7=1 at 0.007 s. Nothing wrote 1 again.',
  ],
  'illegal-counted-twice': [
    'double apply',
    'double apply: c2 read k7=1 as version 2 at 0.004 s. By then, clients had requested only one change of k7.',
  ],
  'illegal-double-apply': [
    'double apply',
    'double apply: c1 read k7 at 0.006 s, with "a;" in it 2 times. The history has that append only once, by c1 at 0.001 s.',
  ],
  'illegal-append-lost-after-a-read': [
    'lost acknowledged write',
    'lost acknowledged write: c1 got the acknowledgement of an append of "a;" to k7 at 0.002 s. Afterwards c2 found k7 absent at 0.006 s, without that append. No later read contains it.',
  ],
  'illegal-lost-append': [
    'lost acknowledged write',
    'lost acknowledged write: c1 got the acknowledgement of an append of "a;" to k7 at 0.003 s. No later read contains it.',
  ],
  'illegal-lost-update': [
    'lost update',
    'lost update: c1 got the acknowledgement of a write of 2 to k7 at 0.004 s. Afterwards c2 changed k7 from 1 to 3 at 0.006 s. Nothing wrote 1 again.',
  ],
  'illegal-lost-write': [
    'lost acknowledged write',
    'lost acknowledged write: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c2 found k7 absent at 0.004 s. Nothing deleted it.',
  ],
  'illegal-pending-write-seen-twice': [
    'stale read',
    "stale read: c2 got the acknowledgement of a write of 2 to k7 at 0.006 s. Afterwards c2 read k7=1 at 0.008 s. Nothing can have written 1 again, because the effect of c1's indeterminate write had already been seen at 0.004 s.",
  ],
  'illegal-phantom-read': [
    'phantom',
    'phantom: c2 read k7=9 at 0.004 s. No operation ever wrote that value to this key.',
  ],
  'illegal-read-from-the-future': [
    'read from the future',
    'read from the future: c1 saw k7=5 at 0.002 s. c2 began to write it only at 0.003 s.',
  ],
  'illegal-read-of-failed-write': [
    'value of a failed write',
    "value of a failed write: c2 read k7=1 at 0.004 s. But c1's write failed (not the leader) at 0.002 s, so it must not have taken effect.",
  ],
  'illegal-refused-cas': [
    'stale read',
    'stale read: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c2 tried to change k7 from 1 to 3 and was refused at 0.004 s. Nothing changed it in between.',
  ],
  // The later write may have replaced the value 1 before a read could see it, so it need not be lost.
  'illegal-stale-reads-before-a-write': [
    'stale read',
    'stale read: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c2 found k7 absent at 0.004 s. Nothing deleted it.',
  ],
  'illegal-split-brain-cas': [
    'split-brain CAS',
    'split-brain CAS: c2 changed k7 from 1 to 2 at 0.005 s. c3 changed k7 from 1 to 3 at 0.006 s. But k7 had that value only once.',
  ],
  'illegal-split-brain': [
    'split brain',
    'split brain: c2 wrote k7=2 at 0.005 s. c3 wrote k7=3 at 0.006 s. Both were acknowledged as version 2 of k7.',
  ],
  'illegal-stale-append': [
    'stale read',
    'stale read: c2 got the acknowledgement of an append of "b;" to k7 at 0.005 s. Afterwards c2 read k7="a;" at 0.009 s, without that append.',
  ],
  'illegal-stale-read-of-absence': [
    'stale read',
    'stale read: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c2 found k7 absent at 0.004 s. Nothing deleted it.',
  ],
  'illegal-stale-read-with-versions': [
    'stale read',
    'stale read: c1 got the acknowledgement of a write of 3 to k7 at 0.005 s. Afterwards c3 read k7=2 at 0.008 s. Nothing wrote 2 again.',
  ],
  'illegal-stale-read': [
    'stale read',
    'stale read: c1 got the acknowledgement of a write of 3 to k7 at 0.005 s. Afterwards c3 read k7=2 at 0.008 s. Nothing wrote 2 again.',
  ],
}

test.each(Object.entries(sentences))('%s is explained in a sentence', (name, [kind, text]) => {
  const history = readJsonl(readFileSync(join(import.meta.dirname, '../tests/fixtures', `${name}.jsonl`), 'utf8'))
  const found = explained(modelNamed(history.model), history.events)
  expect([found.kind, found.text]).toEqual([kind, text])
})

const more: Record<string, { model: KvModel; lines: readonly Line[]; kind: string; text: string }> = {
  'two clients that create a key which was deleted once, after earlier deletes': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'delete'),
      anEvent(2, 1, 'ok', 'delete', {}),
      anEvent(3, 1, 'invoke', 'write', 1),
      anEvent(4, 1, 'ok', 'write', {}),
      anEvent(5, 1, 'invoke', 'delete'),
      anEvent(6, 2, 'invoke', 'cas', [null, 2]),
      anEvent(7, 3, 'invoke', 'cas', [null, 3]),
      anEvent(8, 1, 'ok', 'delete', {}),
      anEvent(9, 2, 'ok', 'cas', { swapped: true }),
      anEvent(10, 3, 'ok', 'cas', { swapped: true }),
    ],
    kind: 'split-brain CAS',
    text: 'split-brain CAS: c2 changed k7 from null to 2 at 0.009 s. c3 changed k7 from null to 3 at 0.010 s. But k7 was absent only once in that time.',
  },
  'a stale read before two compare-and-sets, each of which follows its own delete': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', {}),
      anEvent(3, 1, 'invoke', 'delete'),
      anEvent(4, 1, 'ok', 'delete', {}),
      anEvent(5, 2, 'invoke', 'read'),
      anEvent(6, 2, 'ok', 'read', { value: 1 }),
      anEvent(7, 1, 'invoke', 'cas', [null, 2]),
      anEvent(8, 1, 'ok', 'cas', { swapped: true }),
      anEvent(9, 1, 'invoke', 'delete'),
      anEvent(10, 1, 'ok', 'delete', {}),
      anEvent(11, 1, 'invoke', 'cas', [null, 3]),
      anEvent(12, 1, 'ok', 'cas', { swapped: true }),
    ],
    kind: 'stale read',
    text: 'stale read: c1 got the acknowledgement of a delete of k7 at 0.004 s. Afterwards c2 read k7=1 at 0.006 s. Nothing wrote 1 again.',
  },
  'a compare-and-set that replaces a newer value than it expected': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', {}),
      anEvent(3, 1, 'invoke', 'cas', [1, 2]),
      anEvent(4, 2, 'invoke', 'write', 3),
      anEvent(5, 2, 'ok', 'write', {}),
      anEvent(6, 1, 'ok', 'cas', { swapped: true }),
      anEvent(7, 3, 'invoke', 'read'),
      anEvent(8, 3, 'ok', 'read', { value: 2 }),
      anEvent(9, 4, 'invoke', 'read'),
      anEvent(10, 4, 'ok', 'read', { value: 2 }),
      anEvent(11, 2, 'invoke', 'write', 4),
      anEvent(12, 2, 'ok', 'write', {}),
    ],
    kind: 'lost update',
    text: 'lost update: c2 got the acknowledgement of a write of 3 to k7 at 0.005 s, which replaced 1. Yet c1 changed k7 from 1 to 2 at 0.006 s, and later reads returned that value.',
  },
  'stale reads before a write that timed out, but was read': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', {}),
      anEvent(3, 2, 'invoke', 'read'),
      anEvent(4, 2, 'ok', 'read', { value: null }),
      anEvent(5, 3, 'invoke', 'read'),
      anEvent(6, 3, 'ok', 'read', { value: null }),
      anEvent(7, 1, 'invoke', 'write', 2),
      anEvent(8, 4, 'invoke', 'read'),
      anEvent(9, 4, 'ok', 'read', { value: 2 }),
    ],
    kind: 'stale read',
    text: 'stale read: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c2 found k7 absent at 0.004 s. Nothing deleted it.',
  },
  'a write that reads saw at first and then never again': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', {}),
      anEvent(3, 2, 'invoke', 'read'),
      anEvent(4, 2, 'ok', 'read', { value: 1 }),
      anEvent(5, 3, 'invoke', 'read'),
      anEvent(6, 3, 'ok', 'read', { value: null }),
      anEvent(7, 2, 'invoke', 'read'),
      anEvent(8, 2, 'ok', 'read', { value: null }),
    ],
    kind: 'lost acknowledged write',
    text: 'lost acknowledged write: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c3 found k7 absent at 0.006 s. Nothing deleted it.',
  },
  'a write that a later read sees again': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', {}),
      anEvent(3, 2, 'invoke', 'read'),
      anEvent(4, 2, 'ok', 'read', { value: 1 }),
      anEvent(5, 3, 'invoke', 'read'),
      anEvent(6, 3, 'ok', 'read', { value: null }),
      anEvent(7, 2, 'invoke', 'read'),
      anEvent(8, 2, 'ok', 'read', { value: 1 }),
      anEvent(9, 3, 'invoke', 'read'),
      anEvent(10, 3, 'ok', 'read', { value: null }),
      anEvent(11, 3, 'invoke', 'read'),
      anEvent(12, 3, 'ok', 'read', { value: null }),
    ],
    kind: 'stale read',
    text: 'stale read: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c3 found k7 absent at 0.006 s. Nothing deleted it.',
  },
  'a write that two nodes had shown before two reads miss it': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', {}),
      { ...anEvent(3, 2, 'invoke', 'read'), node: 'n1' },
      anEvent(4, 2, 'ok', 'read', { value: 1 }),
      { ...anEvent(5, 2, 'invoke', 'read'), node: 'n2' },
      anEvent(6, 2, 'ok', 'read', { value: 1 }),
      { ...anEvent(7, 2, 'invoke', 'read'), node: 'n3' },
      anEvent(8, 2, 'ok', 'read', { value: null }),
      { ...anEvent(9, 2, 'invoke', 'read'), node: 'n3' },
      anEvent(10, 2, 'ok', 'read', { value: null }),
    ],
    kind: 'stale read',
    text: 'stale read: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c2 found k7 absent on n3 at 0.008 s. Nothing deleted it.',
  },
  'a write that only the last read misses': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', {}),
      anEvent(3, 2, 'invoke', 'read'),
      anEvent(4, 2, 'ok', 'read', { value: 1 }),
      anEvent(5, 3, 'invoke', 'read'),
      anEvent(6, 3, 'ok', 'read', { value: null }),
    ],
    kind: 'stale read',
    text: 'stale read: c1 got the acknowledgement of a write of 1 to k7 at 0.002 s. Afterwards c3 found k7 absent at 0.006 s. Nothing deleted it.',
  },
  'a read of an append that failed': {
    model: appendKv,
    lines: [
      anEvent(1, 1, 'invoke', 'append', 'a;'),
      anEvent(2, 1, 'fail', 'append', 'refused'),
      anEvent(3, 2, 'invoke', 'read'),
      anEvent(4, 2, 'ok', 'read', { value: 'a;' }),
    ],
    kind: 'value of a failed write',
    text: `value of a failed write: c2 read k7="a;" at 0.004 s. But c1's append failed (refused) at 0.002 s, so it must not have taken effect.`,
  },
  'two overlapping reads that disagree after the writes of their values': {
    model: casRegister,
    lines: [
      anEvent(0, 3, 'invoke', 'write', 7),
      anEvent(1, 1, 'invoke', 'write', 5),
      anEvent(2, 2, 'invoke', 'write', 6),
      anEvent(3, 1, 'ok', 'write', {}),
      anEvent(4, 2, 'ok', 'write', {}),
      anEvent(5, 1, 'invoke', 'read'),
      anEvent(6, 2, 'invoke', 'read'),
      anEvent(7, 1, 'ok', 'read', { value: 5 }),
      anEvent(8, 2, 'ok', 'read', { value: 6 }),
    ],
    kind: 'diverging reads',
    text: 'diverging reads: c1 read k7=5 at 0.007 s. c2 read k7=6 at 0.008 s. Nothing wrote either value between them.',
  },
  'a version that counts fewer changes than were acknowledged': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 5),
      anEvent(2, 1, 'ok', 'write', {}),
      anEvent(3, 1, 'invoke', 'write', 6),
      anEvent(4, 1, 'ok', 'write', {}),
      anEvent(5, 2, 'invoke', 'read'),
      anEvent(6, 2, 'ok', 'read', { value: 6, version: 1 }),
    ],
    kind: 'lost acknowledged write',
    text: 'lost acknowledged write: c2 read k7=6 at 0.006 s, as version 1. But 2 changes of k7 had been acknowledged before that operation began.',
  },
  'a value with a higher version than its write got, although another change failed': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 5),
      anEvent(2, 1, 'ok', 'write', { version: 1 }),
      anEvent(3, 1, 'invoke', 'write', 6),
      anEvent(4, 1, 'fail', 'write', 'refused'),
      anEvent(5, 2, 'invoke', 'read'),
      anEvent(6, 2, 'ok', 'read', { value: 5, version: 2 }),
    ],
    kind: 'double apply',
    text: 'double apply: c1 wrote k7=5 as version 1 at 0.002 s. c2 read k7=5 at 0.006 s, as version 2. Nothing wrote 5 again.',
  },
  'a version that only a failed change can explain': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 5),
      anEvent(2, 1, 'fail', 'write', 'refused'),
      anEvent(3, 1, 'invoke', 'write', 6),
      anEvent(4, 1, 'ok', 'write', { version: 2 }),
    ],
    kind: 'double apply',
    text: 'double apply: c1 wrote k7=6 as version 2 at 0.004 s. By then, clients had requested only one change of k7. (Changes that failed are not counted.)',
  },
  'a read of another value than was written with that version': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 5),
      anEvent(2, 2, 'invoke', 'write', 6),
      anEvent(3, 1, 'ok', 'write', { version: 2 }),
      anEvent(4, 3, 'invoke', 'read'),
      anEvent(5, 3, 'ok', 'read', { value: 6, version: 2 }),
    ],
    kind: 'split brain',
    text: 'split brain: c1 wrote k7=5 at 0.003 s. c3 read k7=6 at 0.005 s. Both responses have version 2.',
  },
  'a version that goes back between reads of a value that was written twice': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 2, 'invoke', 'write', 1),
      anEvent(3, 3, 'invoke', 'read'),
      anEvent(4, 3, 'ok', 'read', { value: 1, version: 2 }),
      anEvent(5, 3, 'invoke', 'read'),
      anEvent(6, 3, 'ok', 'read', { value: 1, version: 1 }),
    ],
    kind: 'non-monotonic read',
    text: 'non-monotonic read: c3 read k7=1 as version 2 at 0.004 s. Afterwards c3 read k7=1 as version 1 at 0.006 s.',
  },
  'an absent key, although it had a version, and a delete that was never answered': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 2, 'invoke', 'delete'),
      anEvent(3, 1, 'ok', 'write', { version: 1 }),
      anEvent(4, 3, 'invoke', 'read'),
      anEvent(5, 3, 'ok', 'read', { value: null, version: 0 }),
    ],
    kind: 'stale read',
    text: 'stale read: c1 wrote k7=1 as version 1 at 0.003 s. Afterwards c3 found k7 absent at 0.005 s.',
  },
  'an absent key after a delete, but with the version before it': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'delete'),
      anEvent(2, 1, 'ok', 'delete', { version: 1 }),
      anEvent(3, 3, 'invoke', 'read'),
      anEvent(4, 3, 'ok', 'read', { value: null, version: 0 }),
    ],
    kind: 'stale read',
    text: 'stale read: c1 deleted k7 as version 1 at 0.002 s. Afterwards c3 found k7 absent at 0.004 s, as version 0.',
  },
  'an acknowledgement with an old version': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 1, 'ok', 'write', { version: 1 }),
      anEvent(3, 1, 'invoke', 'write', 2),
      anEvent(4, 1, 'ok', 'write', { version: 2 }),
      anEvent(5, 2, 'invoke', 'delete'),
      anEvent(6, 2, 'ok', 'delete', { version: 2 }),
    ],
    kind: 'split brain',
    text: 'split brain: c1 wrote k7=2 at 0.004 s. c2 deleted k7 at 0.006 s. Both were acknowledged as version 2 of k7.',
  },
  'two values of one version': {
    model: casRegister,
    lines: [
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 2, 'invoke', 'write', 2),
      anEvent(3, 3, 'invoke', 'read'),
      anEvent(4, 4, 'invoke', 'read'),
      anEvent(5, 3, 'ok', 'read', { value: 1, version: 1 }),
      anEvent(6, 4, 'ok', 'read', { value: 2, version: 1 }),
    ],
    kind: 'split brain',
    text: 'split brain: c3 read k7=1 at 0.005 s. c4 read k7=2 at 0.006 s. Both responses have version 1.',
  },
}

test.each(Object.entries(more))('%s is explained in a sentence', (_, { model, lines, kind, text }) => {
  const found = explained(model, script(lines.map((line) => ({ ...line, key: 'k7' }))))
  expect([found.kind, found.text]).toEqual([kind, text])
})

test('a legal history shows no anomaly', { tags: ['slow'] }, () => {
  const files = readdirSync(join(import.meta.dirname, '../tests/fixtures')).filter((name) =>
    /^valid-.*jsonl$/.test(name),
  )
  expect(files.length).toBeGreaterThan(3)
  for (const file of files) {
    const history = readJsonl(readFileSync(join(import.meta.dirname, '../tests/fixtures', file), 'utf8'))
    const { operations, failed } = pairs(history.events)
    expect(explain(operations, { history: operations, failed }).kind, file).toBe('no order')
  }
  let legal = 0
  for (let seed = 0; seed < caseCount(3000); seed++) {
    const shape = {
      ...plain,
      damaged: 20,
      repeated: seed % 2 === 0 ? 70 : 0,
      blind: 40,
      deletes: 8,
      same: 10,
      operations: 9,
    }
    const { model, operations } = randomHistory(shape, seed)
    if (check(model, operations).verdict !== 'valid') continue
    legal++
    const recorded = operations.map((each) => ({ ...each, completedAt: undefined }))
    const versioned = withVersions(recorded, check(model, recorded).partitions[0]!.linearization, model.init().value)
    for (const history of [recorded, versioned]) {
      const { kind, text } = explain(history, { initial: model.init().value })
      expect(kind, `seed ${seed}: ${text}`).toBe('no order')
    }
  }
  expect(legal).toBeGreaterThan(caseCount(1500))
})

/** Adds to each output the version that the key has in this legal order. */
function withVersions(operations: readonly RecordedOperation[], order: readonly RecordedOperation[], initial: KvValue) {
  let state: KvState = { value: initial, version: 0 }
  const versions = new Map<number, number>()
  for (const { id, input, output } of order) {
    const isChange = input.f !== 'read' && output?.swapped !== false
    if (isChange && (input.f !== 'cas' || output !== undefined || input.value[0] === state.value)) {
      state = {
        value: input.f === 'write' ? input.value : input.f === 'cas' ? input.value[1] : null,
        version: state.version + 1,
      }
    }
    versions.set(id, state.version)
  }
  return operations.map((each) => {
    const version = versions.get(each.id)
    return each.output === undefined || version === undefined ? each : { ...each, output: { ...each.output, version } }
  })
}

test('the explanation names the worst of several anomalies', () => {
  const lines = [
    anEvent(1, 1, 'invoke', 'write', 1),
    anEvent(2, 1, 'ok', 'write', {}),
    anEvent(3, 1, 'invoke', 'write', 2),
    anEvent(4, 1, 'ok', 'write', {}),
    anEvent(5, 2, 'invoke', 'read'),
    anEvent(6, 2, 'ok', 'read', { value: 1 }),
    anEvent(7, 2, 'invoke', 'read'),
    anEvent(8, 2, 'ok', 'read', { value: 9 }),
  ]
  const { operations } = pairs(script(lines))
  expect(explain(operations).kind).toBe('phantom')
  expect(explain(operations.slice(0, 3)).kind).toBe('stale read')
})

test('the explanation of a history without times refers to its events', () => {
  const { operations } = pairs([
    { index: 0, timeUs: 0, process: 1, type: 'invoke', f: 'write', value: 1 },
    { index: 1, timeUs: 1, process: 1, type: 'ok', f: 'write', output: {} },
    { index: 2, timeUs: 2, process: 2, type: 'invoke', f: 'read' },
    { index: 3, timeUs: 3, process: 2, type: 'ok', f: 'read', output: { value: null } },
  ])
  expect(explain(operations).text).toBe(
    'stale read: c1 got the acknowledgement of a write of 1 to the register at event 1. Afterwards c2 found the register absent at event 3. Nothing deleted it.',
  )
})

test('the explanation of an anomaly without a name lists the operations', () => {
  const { operations } = pairs(
    script([
      anEvent(1, 1, 'invoke', 'write', 1),
      anEvent(2, 2, 'invoke', 'write', 2),
      anEvent(3, 3, 'invoke', 'read'),
      anEvent(4, 4, 'invoke', 'read'),
      anEvent(5, 3, 'ok', 'read', { value: 1 }),
      anEvent(6, 4, 'ok', 'read', { value: 2 }),
      anEvent(7, 3, 'invoke', 'read'),
      anEvent(8, 4, 'invoke', 'read'),
      anEvent(9, 3, 'ok', 'read', { value: 2 }),
      anEvent(10, 4, 'ok', 'read', { value: 1 }),
      anEvent(11, 1, 'ok', 'write', {}),
      anEvent(12, 2, 'ok', 'write', {}),
    ]),
  )
  expect(check(casRegister, operations).verdict).toBe('illegal')
  expect(explain(operations)).toMatchObject({
    kind: 'no order',
    text: 'These 6 operations cannot be put in any order that fits their times and responses: c1 wrote the register=1 (0.001 s to 0.011 s); c2 wrote the register=2 (0.002 s to 0.012 s); c3 read the register=1 (0.003 s to 0.005 s); c4 read the register=2 (0.004 s to 0.006 s); c3 read the register=2 (0.007 s to 0.009 s); c4 read the register=1 (0.008 s to 0.010 s).',
  })
  // A single operation is described too.
  expect(explain(operations.slice(0, 1)).text).toBe(
    'This operation cannot be put in any order that fits its time and response: c1 wrote the register=1 (0.001 s to 0.011 s).',
  )
})

test('clients are named by their client number, which does not change with their process', () => {
  const lines = [
    anEvent(1, 1, 'invoke', 'write', 1),
    anEvent(2, 1, 'ok', 'write', {}),
    { ...anEvent(3, 12, 'invoke', 'read'), client: 2 },
    anEvent(4, 12, 'ok', 'read', { value: 7 }),
  ]
  expect(explained(casRegister, script(lines)).text).toBe(
    'phantom: c2 read the register=7 at 0.004 s. No operation ever wrote that value to this key.',
  )
})

test('a split-brain CAS is named after thousands of compare-and-sets whose values repeat', { tags: ['slow'] }, () => {
  const operations = Array.from({ length: 3000 }, (_, id) => {
    const from = Math.min(id, 2998) % 3
    const input = { f: 'cas', value: [from, id === 2999 ? 7 : (from + 1) % 3] } as const
    return { id, process: 0, input, output: { swapped: true }, call: 2 * id, return: 2 * id + 1, completedAt: id }
  })
  const { kind, operations: named } = explain(operations.slice(-2), { history: operations, initial: 0 })
  expect([kind, named.map(({ id }) => id)]).toEqual(['split-brain CAS', [2998, 2999]])
})
