/** Ways to spell the messages of Raft. None of them changes what the nodes did. */
import assert from 'node:assert/strict'
import type { Random } from '../../cluster/base/random.ts'
import type { Body, Recorded } from './recording.fixture.ts'

export interface Draft {
  readonly type: string | number
  readonly body: Body
}

/** Draws its details once, and then rewrites each message. */
type Habit = (random: Random) => (draft: Draft, original: Recorded) => Partial<Draft> | false

const types = ['PreVote', 'RequestVote', 'AppendEntries', 'InstallSnapshot', 'TimeoutNow', 'Propose']
const otherTypes = {
  PreVote: ['Canvass', 'VotePoll', 'RequestVote'],
  RequestVote: ['Ballot', 'ProposeLeader', 'Election'],
  AppendEntries: ['Heartbeat', 'StateUpdate', 'Sync', 'ProposeEntries', 'append'],
  InstallSnapshot: ['SnapshotTransfer', 'StateTransfer', 'CatchUp', 'Replicate', 'AppendEntries', 'ReadCheckpoint'],
  Propose: ['MsgProp', 'AppendCommand', 'Replicate'],
}
const otherNames = {
  term: ['epoch', 'current_term'],
  lastLogIndex: ['tip', 'index'],
  lastLogTerm: ['tipTerm', 'logTerm'],
  voteGranted: ['agree', 'success', 'ok'],
  prevLogIndex: ['base', 'index', 'lastLogIndex'],
  prevLogTerm: ['baseTerm', 'logTerm', 'lastLogTerm'],
  entries: ['items', 'log', 'batch'],
  leaderCommit: ['stable', 'committed'],
  success: ['stored', 'ok', 'granted'],
  matchIndex: ['upTo', 'lastIndex', 'index'],
  rejectedIndex: ['hint', 'matchIndex', 'prevLogIndex'],
  lastIncludedIndex: ['snap_last_idx', 'lastIndex', 'index'],
  lastIncludedTerm: ['snap_last_term', 'lastTerm'],
}

interface Entry {
  readonly index: number
  readonly term: number
  readonly command: unknown
  /** The number of the node that sends it. */
  readonly sender: number
}

const withTerm: Readonly<Record<string, (entry: Entry) => unknown[]>> = {
  '[term, command]': ({ term, command }) => [term, command],
  '[command, term]': ({ term, command }) => [command, term],
  '[index, term, command]': ({ index, term, command }) => [index, term, command],
  '[type, term, value]': ({ index, term }) => [1, term, index % 3],
}
/** Each has a number that equals the term for a while. */
const withoutTerm: typeof withTerm = {
  '[index, command]': ({ index, command }) => [index, command],
  '[type, command]': ({ command }) => [1, command],
  '[sender, command]': ({ sender, command }) => [sender, command],
  '[value, { term }]': ({ index, term }) => [Math.min(term, 1 + (index % 3)), { term }],
  '[term up to 2, command]': ({ term, command }) => [Math.min(term, 2), command],
}
/** One array for all entries of a term. */
const ofRuns: Readonly<Record<string, (term: number, commands: unknown[]) => unknown[]>> = {
  '[term, commands]': (term, commands) => [term, commands],
  '[term, ...commands]': (term, commands) => [term, ...commands],
}
const zeros = { prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0, success: false, matchIndex: 0 }

/** In the order in which they apply. */
export const habits: Readonly<Record<string, Habit>> = {
  'heartbeats with their own type': (random) => {
    const [name, commit] = [random.pick(['Heartbeat', 'Ping', 'Tick']), random.pick(['leaderCommit', 'upTo'])]
    return ({ body }, original) => {
      if (!isEmpty((original.request ?? original).body.entries)) return false
      return original.request
        ? { type: `${name}Reply` }
        : { type: name, body: { term: body.term, [commit]: body.leaderCommit } }
    }
  },
  'snapshots in chunks': (random) => {
    const chunk = random.pick([{ chunkIndex: 0 }, { chunk: { index: 0 } }, { snapshotIndex: 1 }])
    return ({ body: { term, data, ...meta } }) => data !== undefined && { body: { term, ...chunk, meta, data } }
  },
  'snapshots within appends':
    () =>
    ({ body: { term, data } }, { body }) =>
      data !== undefined && {
        type: 'AppendEntries',
        body: {
          term,
          prevLogIndex: body.lastIncludedIndex,
          prevLogTerm: body.lastIncludedTerm,
          entries: [],
          image: data,
        },
      },
  'packed entries': (random) => {
    const name = random.pick(['entries', 'packed'])
    return ({ body: { entries, ...others } }) =>
      Array.isArray(entries) && entries.length > 1 && { body: { ...others, [name]: btoa(JSON.stringify(entries)) } }
  },
  'entries by term':
    () =>
    ({ body }) => {
      if (!Array.isArray(body.entries)) return false
      const entries = [...Map.groupBy(body.entries, ({ term }) => term)].map(([term, commands]) => ({ term, commands }))
      return { body: { ...body, entries } }
    },
  'the next index': (random) => {
    const name = random.pick(['nextIndex', 'matchIndex'])
    return ({ body: { matchIndex, ...others } }) =>
      matchIndex !== undefined && { body: { ...others, [name]: Number(matchIndex) + 1 } }
  },
  'inverted flags':
    () =>
    ({ body: { success, voteGranted = success, ...others } }) =>
      voteGranted !== undefined && { body: { ...others, reject: !voteGranted } },
  'all fields in each message': (random) => {
    const ofVotes = random.chance(0.5) && { lastLogIndex: 0, lastLogTerm: 0, voteGranted: false }
    return ({ body }) => ({ body: { ...zeros, ...ofVotes, ...body } })
  },
  'a second field for one role': (random) => {
    const [real, decoy] = random.pick([
      ['leaderCommit', 'commitIndex'],
      ['matchIndex', 'ack'],
      ['prevLogIndex', 'prev'],
      ['term', 'leaderTerm'],
    ] as const)
    const step = random.below(2)
    let count = 0
    return ({ body }) => Boolean(body[real]) && { body: { [decoy]: step * ++count, ...body } }
  },
  'other names': (random) => {
    const chosen = random.shuffle(Object.entries(otherNames)).slice(0, random.between(1, 4))
    const names = new Map(chosen.map(([name, others]) => [name, random.pick(others)]))
    return ({ body }) => {
      const renamed = { ...body }
      for (const [name, other] of names) {
        if (!(name in renamed) || other in renamed) continue
        renamed[other] = renamed[name]
        delete renamed[name]
      }
      return { body: renamed }
    }
  },
  'other types': (random) => {
    const [name, others] = random.pick(Object.entries(otherTypes))
    const [other, reply] = [random.pick(others), random.pick(['Reply', '_ack', 'Outcome', ''])]
    return ({ type }) => ({ type: String(type).replace(name, other).replace('Reply', reply) })
  },
  'numeric types':
    () =>
    (_, { type }) => ({ type: 2 * types.indexOf(type.replace('Reply', '')) + Number(type.endsWith('Reply')) }),
  'omitted zeros':
    () =>
    ({ body }) => ({ body: Object.fromEntries(Object.entries(body).filter(([, value]) => value && !isEmpty(value))) }),
  'numbers as strings':
    () =>
    ({ body }) => ({
      body: JSON.parse(JSON.stringify(body, (_, value) => (typeof value === 'number' ? `${value}` : value))),
    }),
  'senders and times': (random) => {
    const name = random.pick(['from', 'who'])
    return ({ body }, { from, to, sentUs }) => ({
      body: { [name]: Number(from.slice(1)), to, at: Math.floor(sentUs), ...body },
    })
  },
  'an envelope': (random) => {
    const wrap = random.pick<(draft: Draft, original: Recorded) => Body>([
      ({ body }) => ({ payload: body }),
      ({ body }) => ({ params: [body] }),
      ({ body }, { request }) => (request ? { ok: true, result: body } : body),
      ({ body, type }) => ({ [type]: body }),
      ({ body }) => ({ a: { b: { c: { d: body } } } }),
      ({ body: { term, ...body } }) => ({ header: { term }, body }),
    ])
    return (draft, original) => ({ body: wrap(draft, original) })
  },
  'some bodies as strings': (random) => {
    const encode = random.pick([btoa, String])
    return ({ body }) => random.chance(0.1) && { body: { z: encode(JSON.stringify(body)) } }
  },
}

export const arraysWithTerm = Object.keys(withTerm)
export const arrayForms = [...arraysWithTerm, ...Object.keys(withoutTerm), ...Object.keys(ofRuns)]

/** Rewrites the entries of a message as arrays of this form. */
export function withArrays(message: Recorded, form: string): Body {
  const { body, from } = message
  if (!Array.isArray(body.entries)) return body
  const runOf = ofRuns[form]
  if (runOf) return { ...body, entries: [...Map.groupBy(body.entries, ({ term }) => term)].map((run) => runOf(...run)) }
  const arrayOf = withTerm[form] ?? withoutTerm[form] ?? assert.fail(form)
  const [first, sender] = [Number(body.prevLogIndex ?? 0) + 1, Number(from.slice(1))]
  return { ...body, entries: body.entries.map((entry, at) => arrayOf({ ...entry, index: first + at, sender })) }
}

function isEmpty(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0
}
