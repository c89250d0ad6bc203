/** False fixes of bugs that stop the cluster or a follower for good. */
import type { Edit } from '../edits.ts'
import type { Bug } from './project.ts'

const inLeader = (from: string, to: string): Edit => ({ file: 'store/leader.ts', from, to })
const inElection = (from: string, to: string): Edit => ({ file: 'store/election.ts', from, to })
const inTransport = (from: string, to: string): Edit => ({ file: 'store/transport.ts', from, to })
const givesUp = "if (hasBug('failed-snapshot-pauses-follower') && reply === undefined) return"

export const stalls: readonly Bug[] = [
  {
    store: 'streaming',
    name: 'window-slots-leak',
    layer: 'stall',
    falseFixes: [
      {
        kind: 'larger limit',
        idea: 'the window has 64 slots',
        edits: [{ file: 'store/settings.ts', from: 'windowSize = 16', to: 'windowSize = 64' }],
        harm: { run: 'false-fixes/plans/followers-miss-a-burst.json', outcome: 'stuck' },
      },
      {
        kind: 'one fault',
        idea: 'the window is emptied when a silent follower responds again',
        edits: [
          inLeader(
            '    follower.silentTicks = 0\n',
            '    if (!isActive(follower)) follower.inFlight = 0\n    follower.silentTicks = 0\n',
          ),
        ],
        harm: { run: 'false-fixes/plans/followers-miss-a-burst.json', outcome: 'stuck' },
      },
      {
        kind: 'one of two places',
        idea: 'the window is emptied when a follower refuses an append',
        edits: [inLeader('// The refusal is outdated.\n', '// The refusal is outdated.\n    follower.inFlight = 0\n')],
        harm: { run: 'false-fixes/plans/followers-miss-a-burst.json', outcome: 'stuck' },
      },
    ],
  },
  {
    store: 'pipelined',
    name: 'pre-candidate-keeps-leader',
    layer: 'stall',
    falseFixes: [
      {
        kind: 'one fault',
        idea: 'a follower forgets a leader that refuses connections',
        edits: [
          inTransport('let lastId = 0\n', 'let lastId = 0\nexport const refusing = new Set<string>()\n'),
          inTransport(
            "    this.#socket.on('error', () => this.close())\n",
            `this.#socket.on('connect', () => refusing.delete(peer))
            this.#socket.on('error', () => {
              refusing.add(peer)
              this.close()
            })
            `,
          ),
          inElection('import { call }', 'import { call, refusing }'),
          inElection(
            "if (!hasBug('pre-candidate-keeps-leader'))",
            'if (leaderId !== undefined && refusing.has(leaderId))',
          ),
        ],
        harm: { run: 'pipelined/plans/pre-candidate-keeps-leader.json', outcome: 'illegal' },
      },
      {
        kind: 'wrong condition',
        idea: 'a node with a leader still grants a pre-vote to a longer log',
        edits: [
          inElection(
            'leaderId !== request.candidateId\n',
            'leaderId !== request.candidateId && request.lastLogIndex <= lastIndex()\n',
          ),
        ],
        harm: { run: 'pipelined/plans/pre-candidate-keeps-leader.json', outcome: 'illegal' },
      },
    ],
  },
  {
    store: 'library',
    name: 'failed-snapshot-pauses-follower',
    layer: 'stall',
    falseFixes: [
      {
        kind: 'larger limit',
        idea: 'a chunk is sent up to five times',
        edits: [
          inLeader('  follower.transfers++\n', '  follower.transfers++\n  let failures = 0\n'),
          inLeader(
            givesUp,
            `if (reply === undefined) {
              if (++failures === 5) return
              await new Promise((resolve) => setTimeout(resolve, 5 * tickMs))
              continue
            }`,
          ),
        ],
        harm: { run: 'false-fixes/plans/long-outage.json', outcome: 'stuck' },
      },
      {
        kind: 'one of two places',
        idea: 'a snapshot whose first chunk fails is begun again',
        edits: [inLeader(givesUp, 'if (reply === undefined && offset > 0) return')],
        harm: { run: 'false-fixes/plans/lost-last-chunk.json', outcome: 'stuck' },
      },
      {
        kind: 'one fault',
        idea: 'a failed heartbeat ends the snapshot, since the follower is down',
        edits: [
          inLeader(
            '  if (reply === undefined) return\n  if (reply.term',
            '  if (reply === undefined) follower.isInSnapshot = false\n  if (reply === undefined) return\n  if (reply.term',
          ),
        ],
        harm: { run: 'false-fixes/plans/lost-last-chunk.json', outcome: 'stuck' },
      },
      {
        kind: 'wait instead of check',
        idea: 'a chunk may take ten seconds',
        edits: [inLeader('chunkTimeoutMs = 1000', 'chunkTimeoutMs = 10_000')],
        harm: { run: 'false-fixes/plans/long-outage.json', outcome: 'stuck' },
      },
    ],
  },
]
