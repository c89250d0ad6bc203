/** Scenarios that decide who may stand for election, and which votes reach a candidate. */
import { askAfterRestart, chooseRoles, freeze, nominate, type Roles, settle } from './elections.ts'
import type { Scenario, Script } from './script.ts'

const needs = ['hold', 'partition', 'kill']

export const voteScenarios: Readonly<Record<string, Scenario>> = {
  /** A follower that must not win is the only candidate. Either its log is stale, or the others still hear their leader. */
  usurper: {
    summary: 'the only candidate has a stale log, or has lost only its link to the leader',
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
    summary: "votes arrive during the candidate's next election",
    needs,
    keepsLinks: true,
    test: { forShortCalls: 'disk:stall' },
    write(s) {
      const roles = chooseRoles(s)
      const { candidate, voters, rivals } = roles
      const votes = s.hold('each', 'voted', voters, candidate)
      // `each` resets the candidate's connection, on which the votes may be waiting.
      const next = s.hold(s.isTest ? 'onward' : 'each', 'next-term', candidate, voters)
      const ask = s.hasShortCalls && s.has('disk:stall') ? askLate : askForVotes
      ask(s, roles, votes)
      s.held(votes, 4)
      s.held(next, 4)
      s.end(votes)
      s.wait(0.05, 0.05)
      s.end(rivals)
      s.resume()
      s.wait(0.2, 0.4)
    },
  },

  'after-vote': {
    summary: 'a node votes, restarts, and is asked again in that term',
    needs,
    minNodes: 5,
    keepsLinks: true,
    write: (s) => askAfterRestart(s, (voter) => s.hit('kill', voter)),
  },

  /** Three nodes stand in one term. The requests of the losers arrive when the winner has led and is gone. */
  'split-vote': {
    summary: 'three nodes stand in one term, and the requests of the losers arrive late',
    needs,
    minNodes: 5,
    keepsLinks: true,
    write(s) {
      settle(s)
      const winner = s.choose('leader', 1)
      const first = s.choose('follower', 1, [winner])
      const second = s.choose('follower', 1, [winner, first])
      const voters = s.choose('follower', s.nodes, [winner, first, second])
      const candidates = s.choose('follower', 3, [voters])
      s.hold('each', 'candidacy', voters)
      const [soon, late] = [s.hold('each', 'vote', first), s.hold('each', 'vote', second)]
      // The responses of a candidate would tell the other nodes of its term.
      s.hold('each', 'pre-vote', candidates, candidates)
      // With a longer log, the winner's first append is refused, so the others follow it without getting its entries.
      const cut = s.hit('partition', winner, undefined, { isLossy: true })
      s.write(winner, 1, 50)
      s.wait(0.1, 0.1)

      // The timeouts of the candidates expire while they are frozen. A restart resets those of the voters.
      const absence = s.hit('kill', voters)
      const resumeCandidates = freeze(s, candidates)
      s.endSoon(s.hit('kill', winner))
      s.end(cut)
      const request = s.hold('onward', 'candidacy', winner)
      s.ready(winner)
      if (s.has('pause')) s.wait(1.2, 1.2)
      s.end(absence)
      s.ready(voters)
      const resumeVoters = freeze(s, voters)
      s.wait(0.02, 0.02)
      resumeCandidates()
      s.held(request, 4)
      resumeVoters()
      s.held(soon, 4)
      s.hold('each', 'pre-vote', first)
      s.held(late, 4)
      s.hold('each', 'pre-vote', second)

      const append = s.hold('onward', 'entries', winner)
      s.end(request)
      s.held(append, 4)
      s.wait(0.02, 0.02)
      s.end(append)
      s.hold('each', 'entries', winner)
      s.wait(0.05, 0.1)
      s.hit('partition', winner)
      s.end(soon)
      // Some nodes refuse all votes until they have missed their leader for a while.
      s.wait(1, 1.2)
      s.end(late)
      s.wait(0.1, 0.3)
    },
  },

  /** A node dies at one of the disk steps with which it replaces its vote, when its candidate tries the next term. */
  'between-votes': {
    summary: 'a voter dies while it stores its next term, and is asked again',
    needs: [...needs, 'disk-step:kill'],
    minNodes: 5,
    keepsLinks: true,
    write: (s) =>
      askAfterRestart(s, (voter, candidate) => {
        const death = s.dieAtStep(voter, s.random.between(2, 8))
        s.pass('vote', candidate, voter)
        s.wait(0.1, 0.1)
        return death
      }),
  },
}

function askForVotes(s: Script, roles: Roles): void {
  const { request } = nominate(s, roles)
  s.hit('partition', roles.leader)
  s.end(request)
}

/**
 * The calls of many stores time out before their next election begins. But the election timer usually runs while the
 * candidate stores its term. If that sync stalls, its requests leave just before the next election.
 */
function askLate(s: Script, roles: Roles, votes: string): void {
  const stall = (): string => s.strike({ pick: 'stall', call: 'sync' }, roles.candidate)
  // Without pre-vote, the candidate stores its term as soon as it has lost the leader.
  const first = stall()
  s.hold('onward', 'any', roles.leader, roles.candidate)
  const request = s.hold('onward', 'candidacy', roles.candidate, roles.voters)
  // A voter with a longer log would refuse.
  s.hold('onward', 'entries', roles.leader, roles.voters)
  s.wait(3)
  s.end(first)
  s.held(request, 4)
  // With pre-vote, it does so only when the voters have lost the leader too.
  const second = stall()
  s.hit('partition', roles.leader)
  s.end(request)
  s.steps.push({ step: 'held', fault: votes, failovers: 5, mayTimeOut: true })
  s.end(second)
}
