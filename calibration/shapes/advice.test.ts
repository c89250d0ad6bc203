/** The law of advice: each line of the audit loads, names only true fields, does what it says, and accuses no correct store. */
import { expect, test } from 'vitest'
import { seededRandom } from '../../cluster/base/random.ts'
import { templateDefinition } from '../../cluster/definitions/yaml/template.ts'
import type { AuditSettings } from '../../cluster/interfaces/audit-settings.ts'
import { proposalForms } from '../../cluster/messages/audit/advice/adviser.ts'
import type { MessageAuditResult } from '../../cluster/messages/audit/audit.ts'
import { Script } from '../../cluster/messages/audit/script.fixture.ts'
import { auditNotes, coverageOf } from '../../controller/run/judge/rules/message-notes.ts'
import { caseCount } from '../../scripts/case-count.ts'
import { type Body, type Recording, record } from './recording.fixture.ts'
import { audited, drawShape, type Shape } from './replay.fixture.ts'

const definition =
  "operations: { read: { request: 'GET /{key}' } }\nports: { http: both }\nstart: store\nprotocol: raft\n"
const long = { tags: ['long'], timeout: 300_000 }

/** Pastes the advice until there is none left. Returns the last settings, and the forms of the proposals. */
function followed(audit: (settings?: AuditSettings) => MessageAuditResult, title: string, given?: AuditSettings) {
  const forms: string[] = []
  let [settings, result] = [given, audit(given)]
  for (let round = 0; ; round++) {
    expect(result.broken, `${title} ${JSON.stringify(settings)}`).toEqual([])
    const proposals = result.switchedOff.flatMap(({ proposal }) => proposal ?? [])
    // The lines are taken from the printed notes, so advice that bypasses the adviser fails here.
    const notes = [...auditNotes(result), ...(coverageOf(result).blindSpots ?? [])].join('\n')
    const lines = [...new Set(notes.match(/(?<=`)\w+: [^`]*(?=`)/g))]
    expect(lines, title).toHaveLength(Math.min(proposals.length, 1))
    if (lines.length === 0) return { forms, settings }
    expect(round, `${title} ${lines}`).toBeLessThan(8)
    const pasted = templateDefinition(`${definition}${lines[0]}`).audit || {}
    expect(pasted).toMatchObject(given ?? {})
    const next = audit(pasted)
    for (const { form, mapping } of proposals) {
      forms.push(form)
      const again = next.switchedOff.map(({ proposal }) => proposal?.mapping)
      expect(again, `${title} ${lines}`).not.toContainEqual(mapping)
      const read = Object.values(next.mapping).flatMap((fields) => Object.entries(fields))
      for (const [role, name] of Object.entries(mapping.fields ?? {}))
        if (name !== false && next.understood > 0)
          expect(
            read.some(([each, path]) => each === role && path.endsWith(`${name}`)),
            `${title} ${lines}: ${role}`,
          ).toBe(true)
      for (const kind of Object.keys(mapping.kinds ?? {}))
        expect(next.mapping, `${title} ${lines}`).toHaveProperty([kind])
    }
    ;[settings, result] = [pasted, next]
  }
}

const roleOf: Readonly<Record<string, string>> = {
  term: 'term',
  lastLogIndex: 'lastIndex',
  lastLogTerm: 'lastTerm',
  voteGranted: 'granted',
  prevLogIndex: 'prevIndex',
  prevLogTerm: 'prevTerm',
  entries: 'entries',
  leaderCommit: 'commit',
  success: 'success',
  matchIndex: 'match',
  rejectedIndex: 'refusedIndex',
  lastIncludedIndex: 'snapshotIndex',
  lastIncludedTerm: 'snapshotTerm',
}
const oddNames = ['null', 'false', '1e3', 'a b', 'x#y', 'q', 'zed', 'w_1']

/** Renames or drops some fields, may replace flags by their opposite, and adds fields that have the type of a role but not its behaviour. */
function dialect(recording: Recording, seed: number): { recording: Recording; truth: Record<string, string> } {
  const random = seededRandom(seed)
  const unknown = random.shuffle(oddNames)
  const changed = random.shuffle(Object.keys(roleOf)).slice(0, random.between(1, 4))
  const names = new Map(changed.map((field, at) => [field, random.chance(0.25) ? undefined : unknown[at]]))
  const decoys = random.shuffle(['version', 'shardIndex', 'termLimit', 'seq', 'who', 'alive', 'busy', 'at']).slice(0, 4)
  const isInverted = seed % 4 === 2
  if (isInverted) for (const flag of ['voteGranted', 'success']) names.set(flag, undefined)
  const copies = new Map<unknown, Recording['messages'][number]>()
  for (const [count, message] of recording.messages.entries()) {
    const who = Number(message.from.slice(1))
    const values: Body = {
      version: 1,
      shardIndex: 0,
      termLimit: 2,
      seq: count,
      who,
      alive: true,
      busy: count % 7 === 0,
      at: 1.7e12 + count,
    }
    const fields = Object.entries(message.body).flatMap(([field, value]) => {
      const name = names.has(field) ? names.get(field) : field
      if (isInverted && typeof value === 'boolean') return [['nay', !value]]
      return name === undefined ? [] : [[name, value]]
    })
    const body = Object.fromEntries([...decoys.map((name) => [name, values[name]]), ...fields])
    copies.set(message, { ...message, body, request: copies.get(message.request) })
  }
  const truth = Object.fromEntries([...names].map(([field, name]) => [roleOf[field], name]))
  return { recording: { ...recording, messages: [...copies.values()] }, truth }
}

test('in dialects with unknown names and decoys, advice names only the true fields', long, async () => {
  const original = await record(2)
  const proposed = new Set<string>()
  for (let seed = 0; seed < caseCount(24); seed++) {
    const { recording, truth } = dialect(original, seed)
    const shape: Shape = { seed, transport: seed % 2 ? 'lines' : 'calls', habits: seed % 3 ? [] : ['an envelope'] }
    const given = seed % 4 === 0 ? ({ skip: ['two-leaders'], durable: true } as const) : undefined
    const { settings } = followed((each) => audited([recording], shape, each), `seed ${seed}`, given)
    for (const [role, name] of Object.entries(settings?.fields ?? {})) {
      if (name === false || (role === 'success' && !(role in truth))) continue
      expect.soft(String(name).split('.').at(-1), `seed ${seed}: ${role}`).toBe(truth[role])
      proposed.add(role)
    }
  }
  expect(proposed.size).toBeGreaterThanOrEqual(caseCount(6))
})

test('the advice on any shape can be pasted', long, async () => {
  const recording = await record(2)
  for (let seed = 0; seed < caseCount(24); seed++)
    followed((settings) => audited([recording], drawShape(seed), settings), JSON.stringify(drawShape(seed)))
})

const append = { term: 1, prevLogIndex: 12, prevLogTerm: 1, entries: [], commit: 12 }
const call = (s: Script, path: string, body: object, reply: object) =>
  s.deliver(s.send('n2', 'n1', reply, { request: s.deliver(s.send('n1', 'n2', body, { path })), status: 200 }))

/** A new form of proposal does not compile without a story. */
const stories: Readonly<Record<(typeof proposalForms)[number], (s: Script) => unknown>> = {
  fields: (s) => {
    s.begin().deliver(s.send('n1', 'n3', { term: 1, upToIndex: 12, upToTerm: 1 }, { path: '/snapshot' }))
    s.append('n1', 'n3', { term: 1, prev: '12/1' })
  },
  confirmation: (s) => [
    s.answer(s.ask('n1', 'n2', 1, '0/0')),
    call(
      s,
      '/append',
      { ...append, prevLogIndex: 0, prevLogTerm: 0, entries: [{ term: 1 }], commit: 0 },
      { success: true },
    ),
  ],
  position: (s) => {
    s.entryOf = (term) => ['x', term]
    s.begin().answer(s.ask('n2', 'n3', 2, '12/1'))
    s.append('n2', 'n3', { term: 2, prev: '11/1', entries: [1] })
  },
  'one-group': (s) => s.begin().ask('n1', 'n2', 1, '0/0', { attempt: 2 }),
  other: (s) => [s.begin(), ...['/a', '/`b`: {c} #', '/é'].map((path) => s.send('n1', 'n2', { term: 1 }, { path }))],
  kind: (s) => [
    call(s, '/rv', { term: 1, from: 'n1' }, { voteGranted: true }),
    s.answer(s.append('n1', 'n2', { term: 1, prev: '0/0' })),
  ],
  'plain-kind': (s) => s.begin().send('n1', 'n2', { ...append, type: 'append', load: { cpu: 1 } }),
}

test.each(proposalForms)('a proposal of the form %s can be pasted, also over an `audit`', (form) => {
  for (const given of [undefined, { durable: false, skip: ['invented-entry'] } as const]) {
    const audit = (settings?: AuditSettings): MessageAuditResult => {
      const s = new Script(true, settings)
      stories[form](s)
      return s.audit.result()
    }
    expect(followed(audit, form, given).forms).toContain(form)
  }
})
