/** The steps that version 6 of the seeds gives to older scenarios. Their released steps often miss their aim without pre-vote. */
import type { Label } from '../../../../nemesis/plan/scenario.ts'
import { askAfterRestart, chooseRoles, freeze, leadAgain, nominate, settle, strandWrites } from './elections.ts'
import { writeAtSuccessor } from './late-scenarios.ts'
import type { Scenario, Script } from './script.ts'

export const stepsOfV6: Readonly<Record<string, Scenario['write']>> = {
  'after-vote': (s) => askAfterRestart(s, (voter) => s.hit('kill', voter)),

  'between-votes': (s) =>
    askAfterRestart(s, (voter, candidate) => {
      const death = s.dieAtStep(voter, s.random.between(2, 8))
      s.pass('vote', candidate, voter)
      s.wait(0.1, 0.1)
      return death
    }),

  'second-term': (s) => leadAgain(s, 'late'),

  'split-vote'(s) {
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

  'late-vote'(s) {
    const roles = chooseRoles(s)
    const { leader, candidate, voters, rivals } = roles
    const votes = s.hold('each', 'voted', voters, candidate)
    const next = s.hold('each', 'next-term', candidate, voters)
    const { request } = nominate(s, roles)
    s.hit('partition', leader)
    s.end(request)
    s.held(votes, 4)
    s.held(next, 4)
    s.end(votes)
    s.wait(0.05, 0.05)
    s.end(rivals)
    s.resume()
    s.wait(0.2, 0.4)
  },

  // The successor already stands when the acknowledgements are held, so they may arrive before their calls time out.
  'late-ack'(s) {
    const roles = chooseRoles(s)
    const { leader, voters, rivals } = roles
    const { request } = nominate(s, roles)
    s.end(rivals)
    const acks = s.hold('each', 'ack', voters, leader)
    s.held(acks)
    s.wait(0.05, 0.1)
    const pause = s.hit('pause', leader)
    s.hold('onward', 'any', leader)
    s.end(request)
    writeAtSuccessor(s, leader)
    s.end(pause)
    s.read(leader)
    s.end(acks)
    s.wait(0.3, 0.3)
  },

  'figure-8'(s) {
    const roles = chooseRoles(s)
    const { leader: old, candidate: rival, voters, rivals } = roles
    const { cut, request } = nominate(s, roles)
    const rivalCut = s.hold('onward', 'entries', rival, voters)
    const oldCut = strandWrites(s, roles, 3)
    s.end(request)
    if (s.random.chance(0.75)) s.longTail(old)
    s.election([old])
    s.write(rival, 1)
    s.held(rivalCut)
    const commit = s.hold('onward', 'commit', old, voters)
    s.end(oldCut)
    headStart(s, old, voters)
    s.election([rival, voters])
    // A leader without a no-op commits nothing, unless it has the bug.
    s.held(commit, 1)
    s.wait(0.1, 0.1)
    const gone = s.hold('onward', 'any', old, voters)
    s.end(rivalCut)
    headStart(s, rival, voters)
    s.election([old], 2)
    s.end(rivals)
    writeAtSuccessor(s, old)
    for (const hold of [cut, commit, gone]) s.end(hold)
    s.wait(0.5, 0.5)
    s.makeLeader(old)
  },
}

/** The voters have no leader. They are frozen until the candidate has stood twice, as each may enter one term when it wakes. */
function headStart(s: Script, candidate: Label, voters: Label): void {
  if (!s.has('pause')) return
  // Their refusals tell the candidate of the current term.
  s.wait(0.15, 0.15)
  const pause = s.hit('pause', voters)
  for (let left = 2; left > 0; left--) {
    s.pass('candidacy', candidate, voters)
    s.wait(0.03, 0.03)
  }
  s.end(pause)
}
