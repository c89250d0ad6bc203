import { expect, test } from 'vitest'
import { parseYaml } from '../../../cluster/base/yaml-text.ts'
import type { AuditSettings } from '../../../cluster/interfaces/audit-settings.ts'
import { Script } from '../../../cluster/messages/audit/script.fixture.ts'
import { judgeMessages } from './messages.ts'

test('traffic that looks like Raft suggests the protocol, and other traffic does not', () => {
  const other = new Script()
  other.send('n1', 'n2', { key: 'x', value: 1 }, { path: '/replicate' })
  expect(judgeMessages(new Script().begin().audit, {})).toEqual([
    { works: true, text: expect.stringContaining("protocol: 'raft'") },
  ])
  expect(judgeMessages(other.audit, {})).toEqual([])
})

test('with the protocol, the mapping is shown, and so is what is missing in it', () => {
  const s = new Script()
  s.answer(s.ask('n1', 'n2', 1, '0/0'))
  s.send('n1', 'n2', { term: 1, before: 0, entries: [{ term: 1 }] }, { path: '/append' })
  const [mapping, ...problems] = judgeMessages(s.audit, { protocol: 'raft' })
  expect(mapping?.text).toMatch(/^3 of 3 messages.*\n +vote +1 +term, lastIndex: lastLogIndex, lastTerm: lastLogTerm\n/)
  expect(problems).toContainEqual({
    works: false,
    text: expect.stringContaining('a field for prevIndex or prevTerm, name it in `audit.fields`'),
  })
})

test('a correction that matches no field is reported', () => {
  const { audit } = new Script(true, { fields: { granted: 'voteGrnted', term: 'term' } }).begin()
  expect(judgeMessages(audit, { protocol: 'raft' }).slice(1)).toEqual([
    { works: false, text: 'no message of Raft had the field that audit.fields.granted names' },
  ])
})

test('gRPC without its schema gets the line that names it', () => {
  const s = new Script()
  const detail = 'they use gRPC, and the definition has no `messages.proto`'
  s.audit.gap({ from: 'n1', to: 'n2', timeUs: 5e9, why: 'undecodable', detail, lacksProto: true })
  s.send('n1', 'n2', undefined, { path: '/Raft/Vote' })
  expect(judgeMessages(s.audit, {})).toEqual([{ works: false, text: expect.stringMatching(/use gRPC.* proto: FILE/) }])
  expect(judgeMessages(s.audit, { protocol: 'raft' })).toEqual([
    { works: false, text: expect.stringMatching(/^the audit .* any rule, .*\.proto file .*`messages\.proto`/) },
  ])
})

function adviceAfter(audit: AuditSettings, act: (s: Script) => void): string {
  const s = new Script(true, audit).begin()
  act(s)
  const verdicts = judgeMessages(s.audit, { protocol: 'raft', audit })
  return verdicts.flatMap(({ text, works }) => (works ? [] : text)).join('\n')
}

test('several proposals make one line, which keeps the settings of the definition and ends the notes', () => {
  const gossip = (s: Script): void => {
    for (const path of ['/a', '/b', '/c', '/d']) s.send('n1', 'n2', { term: 1, n: 4 }, { path })
  }
  const lines = [...adviceAfter({ kinds: { other: '/a' }, durable: false }, gossip).matchAll(/`(audit: .*?)`/g)]
  expect(lines.map(([, line]) => line)).toEqual([
    'audit: { kinds: { other: ["/a", "/b", "/c", "/d"] }, durable: false }',
  ])
  expect(adviceAfter(parseYaml(lines[0]?.[1] ?? '').toJS().audit, gossip)).toBe('')
})

test('a field with the name of its role needs no mapping', () => {
  const s = new Script().begin()
  s.send('n2', 'n1', { type: 'AppendResp', term: 1, success: false, refusedIndex: 3 })
  expect(s.audit.reader.summary().find(({ kind }) => kind === 'append-reply')?.fields.refusedIndex).toBe('refusedIndex')
})

test.each([
  ['keys', (at: number) => `k${at}`, 3],
  ['many keys', (at: number) => (at % 2 ? `k${at}` : `faultline-trial-${at}`), 20],
  ['sessions', (at: number) => `client${at}`, 12],
])('the %s in a snapshot are no candidates for its index', (_title, nameAt, length) => {
  const data = Object.fromEntries(Array.from({ length }, (_none, at) => [nameAt(at), at + 1]))
  const advice = adviceAfter({}, (s) => {
    const request = s.send('n1', 'n2', { term: 1, data, baseIndex: 5, baseTerm: 1 }, { path: '/snapshot' })
    s.answer(s.deliver(request))
  })
  expect(advice).toContain('{ snapshotIndex: baseIndex, snapshotTerm: baseTerm }')
})

test.each(['port', 'reply_port', 'responsePort'])('the field %s is never proposed as a position', (name) => {
  const s = new Script()
  s.answer(s.ask('n1', 'n2', 1, '0/0'))
  s.send('n1', 'n2', { term: 1, [name]: 8001, entries: [{ term: 1 }] }, { path: '/append' })
  const [, ...problems] = judgeMessages(s.audit, { protocol: 'raft' })
  expect(problems.map(({ text }) => text).join()).toContain('a field for prevIndex')
  expect(problems.map(({ text }) => text).join()).not.toContain(`: ${name}`)
})

test('candidates whose last index is too high are suspected, beside the definition', () => {
  const s = new Script()
  for (const voter of ['n2', 'n3']) s.answer(s.ask('n1', voter, 1, '1/0'))
  for (let index = 0; index < 12; index++) {
    const append = { term: 1, prev: `${index}/${Math.min(index, 1)}`, entries: [1], commit: index }
    for (const follower of ['n2', 'n3']) s.answer(s.append('n1', follower, append))
  }
  expect(judgeMessages(s.audit, { protocol: 'raft' }).map(({ text }) => text)).toContainEqual(
    expect.stringMatching(/the store may send a wrong position.*`audit\.fields`/),
  )
})
