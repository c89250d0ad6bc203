/** False fixes of bugs that lose a write, apply it twice, or apply it although it was refused. */
import type { Edit } from '../edits.ts'
import type { Bug } from './project.ts'

const inExample = (from: string, to: string): Edit => ({ file: 'no-sync.mjs', from, to })
const syncAfter = (line: string): Edit => inExample(line, `${line}  fdatasyncSync(file)\n`)
const endOfSave = 'entries: log.slice(from) })}\\n`)\n'

const atStepdown = (to: string): Edit => ({
  file: 'store/leader.ts',
  from: `      for (const writer of writers.values()) writer.respond(409, { leader: null })
      writers.clear()`,
  to,
})
const refusesIf = (condition: string): Edit =>
  atStepdown(`for (const [index, writer] of writers) {
      if (${condition}) writer.respond(409, { leader: null })
      else writer.respond(503, unknownOutcome)
    }
    writers.clear()`)

const inStateMachine = (from: string, to: string): Edit => ({ file: 'store/state-machine.ts', from, to })
const savesSessions = (to: string): Edit =>
  inStateMachine("if (!hasBug('sessions-not-in-snapshot')) for (const pair of sessions)", to)

export const lostWrites: readonly Bug[] = [
  {
    store: 'beginner',
    name: 'no-sync',
    layer: 'lost write',
    falseFixes: [
      {
        kind: 'one role',
        idea: 'the leader syncs an entry before it replicates it',
        edits: [syncAfter('  save(index)\n')],
        harm: {
          run: '--seed plain-1 --nodes 3 --time 6 --clients 3 --faults power:all,power:majority --fault-length 0.5 --with rate=10',
          outcome: 'illegal',
        },
      },
      {
        kind: 'one role',
        idea: 'a follower syncs before it acknowledges entries or grants a vote',
        edits: [
          syncAfter('    save(prevLogIndex + 1 + firstNew)\n'),
          syncAfter('    votedFor = request.candidateId\n    save()\n'),
        ],
        harm: { run: 'false-fixes/plans/leader-loses-power.json', outcome: 'illegal' },
      },
      {
        kind: 'wait instead of check',
        idea: 'a timer syncs the file every 100 ms',
        edits: [inExample('\nload()\n', '\nload()\nsetInterval(() => fdatasyncSync(file), 100)\n')],
        harm: {
          run: '--seed plain-1 --nodes 3 --time 6 --clients 3 --faults power:all,power:majority --fault-length 0.5 --with rate=10',
          outcome: 'illegal',
        },
      },
      {
        kind: 'one operation',
        idea: 'a record is synced if it has entries',
        edits: [inExample(endOfSave, `${endOfSave}  if (from < log.length) fdatasyncSync(file)\n`)],
        harm: { run: 'false-fixes/plans/candidates-lose-power.json', outcome: 'invariant' },
      },
    ],
  },
  {
    store: 'library',
    name: 'stepdown-says-refused',
    layer: 'lost write',
    falseFixes: [
      {
        kind: 'wrong condition',
        idea: 'a write is refused only if no follower has acknowledged it',
        edits: [refusesIf('followers.every(({ match }) => match < index)')],
        harm: { run: 'false-fixes/plans/leader-loses-majority.json', outcome: 'illegal' },
      },
      {
        kind: 'one fault',
        idea: 'the outcome is unknown if the leader has lost its majority',
        edits: [refusesIf('silenceMs() <= 2 * electionMs')],
        harm: { run: 'false-fixes/plans/leader-is-deposed.json', outcome: 'illegal' },
      },
      {
        kind: 'one fault',
        idea: 'the outcome is unknown if a higher term has deposed the leader',
        edits: [refusesIf('writer.term === term')],
        harm: { run: 'false-fixes/plans/leader-loses-majority.json', outcome: 'illegal' },
      },
      {
        kind: 'wait instead of check',
        idea: 'a deposed leader gives its successor an election timeout to commit the writes',
        edits: [
          atStepdown(`const waiting = [...writers]
            setTimeout(() => {
              for (const [index, writer] of waiting) {
                if (writers.get(index) !== writer) continue
                writers.delete(index)
                writer.respond(409, { leader: null })
              }
            }, electionMs)`),
        ],
        harm: { run: 'false-fixes/plans/leader-loses-majority.json', outcome: 'illegal' },
      },
      {
        kind: 'one operation',
        idea: 'the outcome of a plain write or a compare-and-set is unknown',
        edits: [refusesIf("!['write', 'cas'].includes(log[offsetOf(index)]?.command.f ?? '')")],
        harm: { run: 'false-fixes/plans/leader-loses-majority.json', outcome: 'illegal' },
      },
    ],
  },
  {
    store: 'library',
    name: 'sessions-not-in-snapshot',
    layer: 'lost write',
    falseFixes: [
      {
        kind: 'one role',
        idea: "the leader's snapshots have the sessions, since followers get those",
        edits: [
          inStateMachine('import type { Command', "import { role } from './election.ts'\nimport type { Command"),
          savesSessions("if (role === 'leader') for (const pair of sessions)"),
        ],
        harm: { run: 'false-fixes/plans/repeated-appends.json', outcome: 'illegal' },
      },
      {
        kind: 'one of two places',
        idea: 'the installation of a snapshot no longer clears the sessions',
        edits: [inStateMachine('  sessions.clear()\n', '')],
        harm: { run: 'false-fixes/plans/repeated-appends.json', outcome: 'illegal' },
      },
      {
        kind: 'one operation',
        idea: 'snapshots have the sessions of appends, since other operations look idempotent',
        edits: [
          inStateMachine('const readers =', 'const appenders = new Set<string>()\nconst readers ='),
          inStateMachine(
            '  sessions.set(client, [serial, result])\n',
            "  sessions.set(client, [serial, result])\n  if (f === 'append') appenders.add(client)\n",
          ),
          inStateMachine('else sessions.set(key, value)', 'else appenders.add(key), sessions.set(key, value)'),
          savesSessions('for (const pair of sessions) if (appenders.has(pair[0]))'),
        ],
        harm: { run: 'false-fixes/plans/repeated-writes.json', outcome: 'illegal' },
      },
    ],
  },
]
