/** False fixes of bugs that return wrong reads. */
import type { Edit } from '../edits.ts'
import type { Bug } from './project.ts'

const inExample = (from: string, to: string): Edit => ({ file: 'reads-at-any-leader.mjs', from, to })

/** Serves a local read only if `condition` holds. Other reads go through the log. */
const readsIf = (condition: string): Edit =>
  inExample("command.f === 'read' &&", `command.f === 'read' && ${condition} &&`)
const ofMajority = (test: string): string => `peers.filter((peer) => ${test}).length + 1 >= majority`

/** Records in `confirmedAt` when the latest request that got a response was sent. */
const confirmations = (clock: string): Edit[] => [
  inExample('  peer.isBusy = true\n', `  peer.isBusy = true\n  const sentAt = ${clock}\n`),
  inExample(
    '  if (response.success) peer.matchIndex',
    '  peer.confirmedAt = sentAt\n  if (response.success) peer.matchIndex',
  ),
]
const confirmedWithin = (ms: number): string => `performance.now() - peer.confirmedAt < ${ms}`

const followerWaits = (to: string): Edit => ({
  file: 'store/server.ts',
  from: "if (applied < index && !hasBug('read-before-apply')) await whenApplied(index)",
  to,
})

export const wrongReads: readonly Bug[] = [
  {
    store: 'beginner',
    name: 'reads-at-any-leader',
    layer: 'wrong read',
    realFlags: '--nodes 3 --time 20 --faults partition,kill,pause',
    falseFixes: [
      {
        kind: 'unsound lease',
        idea: 'a lease of 750 ms, the mean election timeout',
        edits: [...confirmations('performance.now()'), readsIf(ofMajority(confirmedWithin(750)))],
        harm: {
          run: '--seed plain-6 --nodes 3 --time 10 --clients 5 --faults partition:isolate-leader --fault-length 1.5 --op-timeout 100',
          outcome: 'illegal',
        },
      },
      {
        kind: 'unsound lease',
        idea: 'a leader steps down after the longest election timeout without a majority',
        edits: [
          ...confirmations('performance.now()'),
          inExample('{ nextIndex: log.length,', '{ confirmedAt: performance.now(), nextIndex: log.length,'),
          inExample(
            'setInterval(() =>',
            `setInterval(() => {
              if (role === 'leader' && !(${ofMajority(confirmedWithin(1000))})) role = 'follower'
            }, 100)
            setInterval(() =>`,
          ),
        ],
        harm: {
          run: '--seed plain-1 --nodes 3 --time 10 --clients 5 --faults partition:isolate-leader --fault-length 1.5 --op-timeout 100',
          outcome: 'illegal',
        },
      },
      {
        kind: 'one fault',
        idea: 'a lease of four heartbeats, which do not count during a pause',
        edits: [
          ...confirmations('beats'),
          inExample('let electionTimer\n', 'let electionTimer\nlet beats = 0\nsetInterval(() => beats++, 100)\n'),
          readsIf(ofMajority('beats - peer.confirmedAt < 4')),
        ],
        harm: {
          run: '--seed plain-1 --nodes 3 --time 8 --clients 3 --scenario sleeper --with rate=5',
          outcome: 'illegal',
        },
      },
      {
        kind: 'one fault',
        idea: 'a leader reads locally only if its latest calls have reached a majority',
        edits: [
          inExample('  peer.isBusy = false\n', '  peer.isBusy = false\n  peer.isReachable = response !== undefined\n'),
          readsIf(ofMajority('peer.isReachable')),
        ],
        harm: {
          run: '--seed plain-1 --nodes 3 --time 8 --clients 3 --scenario sleeper --with rate=5',
          outcome: 'illegal',
        },
      },
      {
        kind: 'wait instead of check',
        idea: 'a new leader serves no client for a second, so that its predecessor can learn of it',
        edits: [
          inExample('let electionTimer\n', 'let electionTimer\nlet electedAt = 0\n'),
          inExample("  role = 'leader'\n", "  role = 'leader'\n  electedAt = performance.now()\n"),
          inExample(
            "if (role !== 'leader') return respond(",
            "if (role !== 'leader' || performance.now() - electedAt < 1000) return respond(",
          ),
        ],
        harm: { run: 'false-fixes/plans/long-isolation.json', outcome: 'illegal' },
      },
      {
        kind: 'unsound lease',
        idea: 'a lease of 400 ms, from the arrival of a response',
        edits: [
          inExample(
            '  if (response.success) peer.matchIndex',
            '  peer.confirmedAt = performance.now()\n  if (response.success) peer.matchIndex',
          ),
          readsIf(ofMajority(confirmedWithin(400))),
        ],
        harm: { run: 'false-fixes/plans/late-acks.json', outcome: 'illegal' },
      },
      {
        kind: 'unsound lease',
        idea: 'a lease of 400 ms, which any follower renews',
        edits: [...confirmations('performance.now()'), readsIf(`peers.some((peer) => ${confirmedWithin(400)})`)],
        harm: { run: 'false-fixes/plans/leader-keeps-a-follower.json', outcome: 'illegal' },
      },
    ],
  },
  {
    store: 'library',
    name: 'read-before-apply',
    layer: 'wrong read',
    falseFixes: [
      {
        kind: 'wait instead of check',
        idea: 'a follower that is behind waits for two heartbeats',
        edits: [followerWaits('if (applied < index) await new Promise((resolve) => setTimeout(resolve, 2 * tickMs))')],
        harm: { run: 'false-fixes/plans/late-commit.json', outcome: 'illegal' },
      },
      {
        kind: 'wait instead of check',
        idea: 'a follower waits for the index, but for at most 500 ms',
        edits: [
          followerWaits(
            'if (applied < index) await Promise.race([whenApplied(index), new Promise((resolve) => setTimeout(resolve, 500))])',
          ),
        ],
        harm: { run: 'false-fixes/plans/late-commit.json', outcome: 'illegal' },
      },
      {
        kind: 'wrong condition',
        idea: 'a follower waits if its log lacks the index',
        edits: [followerWaits('if (lastIndex() < index) await whenApplied(index)')],
        harm: { run: 'false-fixes/plans/late-commit.json', outcome: 'illegal' },
      },
      {
        kind: 'one fault',
        idea: 'a follower waits until it has caught up once after its start',
        edits: [
          followerWaits('if (applied < index && !hasCaughtUp) await whenApplied(index)\n  hasCaughtUp = true'),
          {
            file: 'store/server.ts',
            from: 'const relayEveryMs = 250\n',
            to: 'const relayEveryMs = 250\nlet hasCaughtUp = false\n',
          },
        ],
        harm: { run: 'false-fixes/plans/late-commit.json', outcome: 'illegal' },
      },
    ],
  },
]
