/** Checks, minimizes and explains each illegal fixture, and tests the sentence. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { caseCount } from '../../scripts/case-count.ts'
import { check } from '../check/check.ts'
import type { HistoryEvent } from '../formats/events/history.ts'
import { readJsonl } from '../formats/events/jsonl.ts'
import { pairs, type RecordedOperation } from '../formats/events/pairs.ts'
import { anEvent, type Line, script } from '../formats/script.fixture.ts'
import { appendKv, casRegister, type KvModel, modelNamed } from '../models/index.ts'
import type { KvState, KvValue } from '../register/kv-operations.ts'
import { plain, randomHistory } from '../register/register-histories.fixture.ts'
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
    'c3 read k7=1 at 0.007 s, but c2 read k7=2 at 0.005 s, before that read began, and nothing wrote 1 again: a non-monotonic read.',
  ],
  'illegal-counted-twice': [
    'double apply',
    'c2 read k7=1 as version 2 at 0.004 s, but by then clients had requested only one change of k7: a double apply.',
  ],
  'illegal-double-apply': [
    'double apply',
    'c1 read k7 with "a;" in it 2 times at 0.006 s, but c1 requested that append only once, at 0.001 s: a double apply.',
  ],
  'illegal-append-lost-after-a-read': [
    'lost acknowledged write',
    'c2 found k7 absent at 0.006 s, without "a;", whose append was acknowledged to c1 at 0.002 s, before that read began: a lost acknowledged write.',
  ],
  'illegal-lost-append': [
    'lost acknowledged write',
    'c1 read k7="b;" at 0.007 s, without "a;", whose append was acknowledged to c1 at 0.003 s, before that read began: a lost acknowledged write.',
  ],
  'illegal-lost-update': [
    'lost update',
    'c2 changed k7 from 1 to 3 at 0.006 s, but k7=2 was acknowledged to c1 at 0.004 s, before that operation began, and nothing wrote 1 again: a lost update.',
  ],
  'illegal-lost-write': [
    'lost acknowledged write',
    'c2 found k7 absent at 0.004 s, but k7=1 was acknowledged to c1 at 0.002 s, before that read began, and nothing deleted it: a lost acknowledged write.',
  ],
  'illegal-pending-write-seen-twice': [
    'stale read',
    "c2 read k7=1 at 0.008 s, but k7=2 was acknowledged to c2 at 0.006 s, before that read began, and nothing can have written 1 again: the effect of c1's unanswered write had already been seen at 0.004 s: a stale read.",
  ],
  'illegal-phantom-read': [
    'phantom',
    'c2 read k7=9 at 0.004 s, but no operation ever wrote that value: a phantom read.',
  ],
  'illegal-read-from-the-future': [
    'read from the future',
    'c1 saw k7=5 at 0.002 s, before c2 began to write it at 0.003 s: a read from the future.',
  ],
  'illegal-read-of-failed-write': [
    'value of a failed write',
    "c2 read k7=1 at 0.004 s, but c1's write failed (not the leader) at 0.002 s, so it must not take effect: the value of a failed write.",
  ],
  'illegal-refused-cas': [
    'stale read',
    'c2 tried to change k7 from 1 to 3 and was refused at 0.004 s, but k7=1 was acknowledged to c1 at 0.002 s, before that operation began, and nothing changed it in between: a stale read.',
  ],
  // The later write may have replaced the value 1 before a read could see it, so it need not be lost.
  'illegal-stale-reads-before-a-write': [
    'stale read',
    'c2 found k7 absent at 0.004 s, but k7=1 was acknowledged to c1 at 0.002 s, before that read began, and nothing deleted it: a stale read.',
  ],
  'illegal-split-brain-cas': [
    'split-brain CAS',
    'c2 changed k7 from 1 to 2 at 0.005 s, and c3 changed k7 from 1 to 3 at 0.006 s, but k7 had that value only once: a split-brain CAS.',
  ],
  'illegal-split-brain': [
    'split brain',
    'Version 2 of k7 was acknowledged twice, at 0.005 s to c2, who wrote k7=2, and at 0.006 s to c3, who wrote k7=3: a split brain.',
  ],
  'illegal-stale-append': [
    'stale read',
    'c2 read k7="a;" at 0.009 s, without "b;", whose append was acknowledged to c2 at 0.005 s, before that read began: a stale read.',
  ],
  'illegal-stale-read-of-absence': [
    'stale read',
    'c2 found k7 absent at 0.004 s, but k7=1 was acknowledged to c1 at 0.002 s, before that read began, and nothing deleted it: a stale read.',
  ],
  'illegal-stale-read-with-versions': [
    'stale read',
    'c3 read k7=2 at 0.008 s, but k7=3 was acknowledged to c1 at 0.005 s, before that read began, and nothing wrote 2 again: a stale read.',
  ],
  'illegal-stale-read': [
    'stale read',
    'c3 read k7=2 at 0.008 s, but k7=3 was acknowledged to c1 at 0.005 s, before that read began, and nothing wrote 2 again: a stale read.',
  ],
}

test.each(Object.entries(sentences))('%s is explained in a sentence', (name, [kind, text]) => {
  const history = readJsonl(readFileSync(join(import.meta.dirname, '../fixtures', `${name}.jsonl`), 'utf8'))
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
    text: 'c2 changed k7 from null to 2 at 0.009 s, and c3 changed k7 from null to 3 at 0.010 s, but k7 was absent only once in that time: a split-brain CAS.',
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
    text: 'c1 changed k7 from 1 to 2 at 0.006 s, although k7=3, acknowledged to c2 at 0.005 s, had replaced 1: a lost update.',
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
    text: 'c3 found k7 absent at 0.006 s, but k7=1 was acknowledged to c1 at 0.002 s, before that read began, and nothing deleted it: a lost acknowledged write.',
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
    text: 'c3 found k7 absent at 0.006 s, but k7=1 was acknowledged to c1 at 0.002 s, before that read began, and nothing deleted it: a stale read.',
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
    text: 'c2 found k7 absent at 0.008 s, but k7=1 was acknowledged to c1 at 0.002 s, before that read began, and nothing deleted it: a stale read.',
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
    text: 'c3 found k7 absent at 0.006 s, but k7=1 was acknowledged to c1 at 0.002 s, before that read began, and nothing deleted it: a stale read.',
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
    text: `c2 read k7="a;" at 0.004 s, but c1's append failed (refused) at 0.002 s, so it must not take effect: the value of a failed write.`,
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
    text: 'c1 read k7=5 at 0.007 s, and c2 read k7=6 at 0.008 s, although nothing wrote either value between them: diverging reads.',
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
    text: 'c2 read k7=6 at 0.006 s, as version 1, but 2 changes of k7 had been acknowledged before that operation began: a lost acknowledged write.',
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
    text: 'c2 read k7=5 at 0.006 s, as version 2, but c1 wrote k7=5 as version 1 at 0.002 s, and nothing wrote 5 again: a double apply.',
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
    text: 'c1 wrote k7=6 as version 2 at 0.004 s, but by then clients had requested only one change of k7: a double apply. (Changes that failed are not counted.)',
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
    text: 'c1 wrote k7=5 at 0.003 s and c3 read k7=6 at 0.005 s, both as version 2: a split brain.',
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
    text: 'c3 read k7=1 as version 1 at 0.006 s, but version 2 had been shown to c3 at 0.004 s, before that operation began: a non-monotonic read.',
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
    text: 'c3 found k7 absent at 0.005 s, but version 1 had been acknowledged to c1 at 0.003 s, before that operation began: a stale read.',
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
    text: 'c3 found k7 absent at 0.004 s, as version 0, but version 1, a delete, had been acknowledged to c1 at 0.002 s, before that operation began: a stale read.',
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
    text: 'Version 2 of k7 was acknowledged twice, at 0.004 s to c1, who wrote k7=2, and at 0.006 s to c2, who deleted k7: a split brain.',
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
    text: 'c3 read k7=1 at 0.005 s and c4 read k7=2 at 0.006 s, both as version 1: a split brain.',
  },
}

test.each(Object.entries(more))('%s is explained in a sentence', (_, { model, lines, kind, text }) => {
  const found = explained(model, script(lines.map((line) => ({ ...line, key: 'k7' }))))
  expect([found.kind, found.text]).toEqual([kind, text])
})

test('a legal history shows no anomaly', () => {
  const files = readdirSync(join(import.meta.dirname, '../fixtures')).filter((name) => /^valid-.*jsonl$/.test(name))
  expect(files.length).toBeGreaterThan(3)
  for (const file of files) {
    const history = readJsonl(readFileSync(join(import.meta.dirname, '../fixtures', file), 'utf8'))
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
    'c2 found the register absent at event 3, but the register=1 was acknowledged to c1 at event 1, before that read began, and nothing deleted it: a stale read.',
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
    text: 'These 6 operations cannot be put in any order that fits their times and answers: c1 wrote the register=1 (0.001 s to 0.011 s); c2 wrote the register=2 (0.002 s to 0.012 s); c3 read the register=1 (0.003 s to 0.005 s); c4 read the register=2 (0.004 s to 0.006 s); c3 read the register=2 (0.007 s to 0.009 s); c4 read the register=1 (0.008 s to 0.010 s).',
  })
  // A single operation is described too.
  expect(explain(operations.slice(0, 1)).text).toBe(
    'This operation cannot be put in any order that fits its time and answer: c1 wrote the register=1 (0.001 s to 0.011 s).',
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
    'c2 read the register=7 at 0.004 s, but no operation ever wrote that value: a phantom read.',
  )
})

test('a split-brain CAS is named after thousands of compare-and-sets whose values repeat', () => {
  const operations = Array.from({ length: 3000 }, (_, id) => {
    const from = Math.min(id, 2998) % 3
    const input = { f: 'cas', value: [from, id === 2999 ? 7 : (from + 1) % 3] } as const
    return { id, process: 0, input, output: { swapped: true }, call: 2 * id, return: 2 * id + 1, completedAt: id }
  })
  const { kind, operations: named } = explain(operations.slice(-2), { history: operations, initial: 0 })
  expect([kind, named.map(({ id }) => id)]).toEqual(['split-brain CAS', [2998, 2999]])
})
