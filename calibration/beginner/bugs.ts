/** The plain mistakes of a first Raft store, as edits of the README's `docs/example/raft.mjs`. */
import assert from 'node:assert'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

type Edit = readonly [correct: string, wrong: string]

const example = join(import.meta.dirname, '../../docs/example')
const logComparison =
  'request.lastLogTerm > lastTerm || (request.lastLogTerm === lastTerm && request.lastLogIndex >= log.length - 1)'
/** The bug that the example has. */
const localRead =
  "  if (command.f === 'read' && log[commitIndex].term === term) return respond(200, { value: data.get(command.key) })\n"

export const bugs = {
  'reads-at-any-leader': ['  propose(command, respond)\n}', `${localRead}  propose(command, respond)\n}`],
  'vote-compares-lengths': [logComparison, 'request.lastLogIndex >= log.length - 1'],
  'vote-compares-terms': [logComparison, 'request.lastLogTerm >= lastTerm'],
  'vote-takes-either': [logComparison, 'request.lastLogTerm > lastTerm || request.lastLogIndex >= log.length - 1'],
  'votes-twice': [' && (votedFor ?? request.candidateId) === request.candidateId', ''],
  'vote-not-restored': ['    votedFor = record.votedFor\n', ''],
  'term-not-restored': ['    term = record.term\n', ''],
  'late-vote-counts': [' && term === request.term && ++votes', ' && ++votes'],
  'commits-old-term': ['if (log[stored].term === term) commit(stored)', 'commit(stored)'],
  'match-from-log-end': ['peer.matchIndex = prevLogIndex + entries.length', 'peer.matchIndex = log.length - 1'],
  'append-always-truncates': ['entries.findIndex((entry, at) => log[prevLogIndex + 1 + at]?.term !== entry.term)', '0'],
  'append-checks-length': ['log[prevLogIndex]?.term !== prevLogTerm', 'prevLogIndex >= log.length'],
  'append-of-old-term': ['  if (request.term < term) return { term, success: false, commitIndex }\n', ''],
  'no-sync': ['\\n`)\n  fdatasyncSync(file)', '\\n`)'],
} as const satisfies Record<string, Edit>

/** Writes the fixed example as `none.mjs`, and one file for each bug. Returns their definition, which has the option `bug`. */
export function writeStores(directory: string): string {
  const read = (file: string): string => readFileSync(join(example, file), 'utf8')
  const correct = edited(read('raft.mjs'), [localRead, ''])
  writeFileSync(join(directory, 'none.mjs'), correct)
  for (const [name, edit] of Object.entries(bugs)) writeFileSync(join(directory, `${name}.mjs`), edited(correct, edit))
  const definition = join(directory, 'kv.yaml')
  const yaml = edited(read('raft.yaml'), [
    'start: node raft.mjs',
    'options: { bug: none }\nstart: node {options.bug}.mjs',
  ])
  writeFileSync(definition, yaml)
  return definition
}

function edited(source: string, [correct, wrong]: Edit): string {
  const parts = source.split(correct)
  assert(parts.length === 2, `the example must contain this exactly once: ${correct}`)
  return parts.join(wrong)
}
