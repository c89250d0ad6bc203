// A scenario for docs/scenarios.md. It needs a store without pre-vote, in which an isolated follower raises its term.
import { defineScenario } from 'faultline'

export default defineScenario({
  name: 'unstored-term',
  summary: 'a leader cannot store the higher term of a follower that returns',
  write(s) {
    s.silence()
    const leader = s.choose('leader')
    const follower = s.choose('follower')
    s.hold('each', 'candidacy', follower, s.others(leader, follower))
    const cut = s.hit('partition', follower)
    s.wait(2)
    const disk = s.hit('disk:error', leader)
    s.end(cut)
    s.held(disk)
    s.wait(0.3)
  },
})
