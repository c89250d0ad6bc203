/** Scenarios that decide who may stand for election, and which votes reach a candidate. */
import type { Label } from '../../../../nemesis/plan/scenario.ts'
import type { Scenario, Script } from './script.ts'

const needs = ['hold', 'partition', 'kill']

export const voteScenarios: Readonly<Record<string, Scenario>> = {
  /** A follower that must not win is the only candidate. Either its log is stale, or the others still hear their leader. */
  usurper: {
    needs: ['hold', 'partition'],
    keepsLinks: true,
    write(s) {
      s.silence()
      s.wait(0.1, 0.2)
      const old = s.choose('leader', 1)
      const node = s.choose('follower', 1, [old])
      s.hit('partition', node, old)
      s.hold('each', 'candidacy', s.choose('follower', s.nodes, [old, node]))
      if (s.random.chance(0.5)) {
        const cut = s.hold('onward', 'any', node)
        s.manyWrites([node], s.random.between(1, 10))
        s.wait(0.2, 0.2)
        s.hit('partition', old)
        s.wait(0.5, 0.5)
        s.end(cut)
      }
      const candidacy = s.hold('onward', 'candidacy', node)
      s.held(candidacy)
      // The old leader must not learn of the new term.
      s.hold('onward', 'any', old)
      s.end(candidacy)
      s.wait(0.05, 0.1)
      s.write(node, 1)
      s.writes(1, [old], 0.3)
      s.read(old)
      s.read(node)
    },
  },

  /** The votes for a candidate arrive during its next election, of which no other node has heard. */
  'late-vote': {
    needs,
    keepsLinks: true,
    write(s) {
      s.silence()
      s.wait(0.1, 0.2)
      const old = s.choose('leader', 1)
      const candidate = s.choose('follower', 1, [old])
      const voters = s.choose('follower', s.nodes, [candidate])
      const rivals = s.hold('each', 'candidacy', voters)
      const votes = s.hold('each', 'voted', voters, candidate)
      s.endSoon(s.hit('kill', old))
      s.held(votes, 3)
      s.wait(0.05, 0.05)
      s.held(s.hold('each', 'vote', candidate))
      s.end(votes)
      s.end(rivals)
      s.resume()
      s.wait(0.2, 0.4)
    },
  },

  /** A node restarts right after its vote. */
  'after-vote': {
    needs,
    minNodes: 5,
    keepsLinks: true,
    write: (s) => askTwice(s, (voter) => s.hit(s.anyDeath(), voter)),
  },

  /** Three nodes stand in one term. The requests of the losers arrive when the winner has led and is gone. */
  'split-vote': {
    needs,
    minNodes: 5,
    keepsLinks: true,
    write(s) {
      s.silence()
      s.wait(0.2, 0.2)
      const winner = s.choose('leader', 1)
      const first = s.choose('follower', 1, [winner])
      const second = s.choose('follower', 1, [winner, first])
      const voters = s.choose('follower', s.nodes, [winner, first, second])
      const losers = s.choose('follower', 2, [winner, voters])
      s.hold('each', 'candidacy', voters)
      const requests = [first, second].map((loser) => ({ loser, hold: s.hold('each', 'vote', loser) }))
      // The responses of a candidate would tell the other nodes of its term.
      s.hold('each', 'pre-vote', s.choose('follower', s.nodes), losers)
      // With a longer log, the winner's first append is refused, so a loser follows it without getting its entries.
      const cut = s.hit('partition', winner, undefined, { isLossy: true })
      s.write(winner, 1, 50)
      s.wait(0.1, 0.1)
      const early = s.hold('each', 'candidacy', winner)
      s.endSoon(s.hit('kill', winner))
      s.end(cut)
      for (const { hold, loser } of requests) {
        s.held(hold, 3)
        s.hold('each', 'pre-vote', loser)
      }
      const append = s.hold('onward', 'entries', winner, losers)
      s.end(early)
      s.held(append, 3)
      s.wait(0.02, 0.02)
      s.end(append)
      s.hold('each', 'entries', winner, losers)
      s.wait(0.05, 0.1)
      s.hit('partition', winner)
      if (s.random.chance(0.5)) s.endSoon(s.hit(s.anyDeath(), s.random.pick([first, voters])))
      s.wait(1, 1.2)
      for (const { hold } of requests) s.end(hold)
      s.wait(0.1, 0.3)
    },
  },

  /** A node dies at one of the disk steps with which it replaces its vote, when its candidate tries the next term. */
  'between-votes': {
    needs: [...needs, 'disk-step:kill'],
    minNodes: 5,
    keepsLinks: true,
    write: (s) =>
      askTwice(s, (voter, candidate) => {
        const death = s.dieAtStep(voter, s.random.between(2, 8))
        s.pass('vote', candidate, voter)
        return death
      }),
  },
}

/** Only one node hears a candidate, and votes for it. After the fault of `kill`, the others ask it in the same term. */
function askTwice(s: Script, kill: (voter: Label, candidate: Label) => string): void {
  s.silence()
  s.wait(0.2, 0.2)
  const voter = s.choose('leader', 1)
  const first = s.choose('follower', 1, [voter])
  const rivals = s.choose('follower', s.nodes, [voter, first])
  s.hold('each', 'candidacy', voter)
  const waiting = s.hold('each', 'candidacy', rivals)
  s.hold('each', 'vote', first, rivals)
  // The voter's refusal would tell the rivals of the term.
  s.hold('each', 'pre-vote', rivals, voter)
  const vote = s.hold('each', 'voted', voter, first)
  // A node that has just started may refuse to vote.
  const early = s.hold('each', 'candidacy', first)
  s.endSoon(s.hit('kill', voter))
  s.wait(0.7, 0.7)
  s.end(early)
  s.held(vote)
  const death = kill(voter, first)
  s.wait(0.1, 0.1)
  s.hit('partition', first)
  s.end(death)
  s.wait(0.7, 0.9)
  s.end(waiting)
  s.resume()
  s.election([voter, first])
}
