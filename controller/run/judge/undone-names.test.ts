import { expect, test } from 'vitest'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { ruleFailure } from '../../../results/store/failure.ts'
import type { Origin, OriginKind } from '../../../results/store/origin.ts'
import type { Failure } from '../../../results/store/outcome.ts'
import { undoneNameNotes } from './undone-names.ts'

const cut: SystemEvent = {
  type: 'node-dead',
  node: 'n1',
  timeUs: 1000,
  wanted: true,
  how: 'power cut',
  undoneNames: ['rename of log.new'],
}

function origin(kind: OriginKind, node = 'n1'): Origin {
  return { kind, facts: [], actor: node }
}

function broken(rule: string): Failure {
  return ruleFailure({ name: '', rule, node: 'n1', term: 1, timeUs: 2000, sentence: '' })
}

test.each<[string, Partial<Failure>, boolean]>([
  ['a write that vanished after the cut', { origin: origin('power-cut') }, true],
  ['a write that vanished before it', { origin: origin('election'), timesUs: [500, 2000] }, false],
  ['a stale read of an isolated node', { origin: origin('outdated-node') }, false],
  ['a crash of the node', { type: 'crash', origin: origin('unknown') }, true],
  ['a crash of another node', { type: 'crash', origin: origin('unknown', 'n2') }, false],
  ['a term that the node forgot', { ...broken('term-went-back'), origin: origin('unknown') }, true],
  ['a term that another node forgot', { ...broken('term-went-back'), origin: origin('unknown', 'n2') }, false],
  ['a commit without a majority', { ...broken('commit-without-majority') }, false],
  ['a cluster that does not recover', { type: 'recovery', timesUs: [] }, true],
])('the note on undone names appears only if they can explain %s', (_title, facts, expected) => {
  const failure = { type: 'anomaly', timesUs: [2000], ...facts } as Failure
  expect(undoneNameNotes([failure], [cut]).length > 0).toBe(expected)
})
