/** False fixes of bugs that break a rule of Raft. */
import type { Edit } from '../edits.ts'
import type { Bug } from './project.ts'

const inRestart = (from: string, to: string): Edit => ({ file: 'term-not-restored.mjs', from, to })

const inVote = (from: string, to: string): Edit => ({ file: 'vote-compares-lengths.mjs', from, to })
const isLongEnough = 'request.lastLogIndex >= log.length - 1'

const inDisk = (from: string, to: string): Edit => ({ file: 'store/disk.ts', from, to })
const savesState = 'await this.save([{ state: this.state }])'

export const brokenRules: readonly Bug[] = [
  {
    store: 'beginner',
    name: 'term-not-restored',
    layer: 'broken rule',
    realFlags: '--nodes 3 --time 15',
    falseFixes: [
      {
        kind: 'wrong condition',
        idea: 'a node starts in the term of its last entry',
        edits: [inRestart('\nload()\n', '\nload()\nterm = log.at(-1).term\n')],
        harm: { run: 'false-fixes/plans/candidates-lose-power.json', outcome: 'invariant' },
      },
      {
        kind: 'one of two places',
        idea: 'the term is restored together with a vote',
        edits: [
          inRestart(
            '    votedFor = record.votedFor\n',
            '    votedFor = record.votedFor\n    if (votedFor !== null) term = record.term\n',
          ),
        ],
        harm: { run: 'false-fixes/plans/term-without-vote.json', outcome: 'invariant' },
      },
      {
        kind: 'wait instead of check',
        idea: 'a restarted node waits two more seconds for a leader, which tells it the term',
        edits: [inRestart('100)\nresetElectionTimer()', '100)\nelectionTimer = setTimeout(resetElectionTimer, 2000)')],
        harm: {
          run: '--seed plain-4 --nodes 3 --time 10 --clients 3 --scenario tie,reboot,lockstep --with rate=5',
          outcome: 'invariant',
        },
      },
    ],
  },
  {
    store: 'beginner',
    name: 'vote-compares-lengths',
    layer: 'broken rule',
    falseFixes: [
      {
        kind: 'wrong condition',
        idea: 'a voter compares the last terms instead',
        edits: [inVote(isLongEnough, 'request.lastLogTerm >= lastTerm')],
        harm: { run: 'false-fixes/plans/short-log-campaigns.json', outcome: 'illegal' },
      },
      {
        kind: 'wrong condition',
        idea: 'a log is up to date if its last term is higher, or if it is as long and has the committed term',
        edits: [
          inVote(
            isLongEnough,
            `request.lastLogTerm > lastTerm || (request.lastLogTerm >= log[commitIndex].term && ${isLongEnough})`,
          ),
        ],
        harm: { run: 'false-fixes/plans/long-log-campaigns.json', outcome: 'invariant' },
      },
      {
        kind: 'one fault',
        idea: 'a node ignores candidates while it has a leader, so that a returning node cannot win',
        edits: [
          inVote('let electionTimer\n', 'let electionTimer\nlet heardAt = -Infinity\n'),
          inVote(
            "  role = 'follower'\n  resetElectionTimer()\n",
            "  role = 'follower'\n  resetElectionTimer()\n  heardAt = performance.now()\n",
          ),
          inVote(
            'function requestVote(request) {\n',
            `function requestVote(request) {
              if (role === 'leader' || performance.now() - heardAt < 500) return { term, voteGranted: false }
            `,
          ),
        ],
        harm: { run: 'false-fixes/plans/long-log-campaigns.json', outcome: 'invariant' },
      },
    ],
  },
  {
    store: 'streaming',
    name: 'new-segment-lacks-state',
    layer: 'broken rule',
    falseFixes: [
      {
        kind: 'one of two places',
        idea: 'the segment that a start opens begins with the state',
        edits: [
          inDisk(
            '    const { index, term } = this.snapshot\n',
            `    ${savesState}\n    const { index, term } = this.snapshot\n`,
          ),
        ],
        harm: { run: 'false-fixes/plans/restart-after-many-writes.json', outcome: 'invariant' },
      },
      {
        kind: 'larger limit',
        idea: 'the latest five segments are kept',
        edits: [inDisk('this.#segments.slice(0, -1)', 'this.#segments.slice(0, -5)')],
        harm: { run: 'false-fixes/plans/restart-after-many-writes.json', outcome: 'invariant' },
      },
      {
        kind: 'one role',
        idea: 'a leader writes its state again with each batch of entries',
        edits: [
          {
            file: 'store/server.ts',
            from: '= isStateSaved ? []',
            to: "= isStateSaved && !(raft.role === 'leader' && entries.length > 0) ? []",
          },
        ],
        harm: { run: 'false-fixes/plans/restart-after-many-writes.json', outcome: 'invariant' },
      },
    ],
  },
]
