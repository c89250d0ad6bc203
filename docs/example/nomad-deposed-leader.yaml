# A reproducer for `npx faultline verify FILE`, or for `verify` in a test.
# On 5 nodes, run the workload register with 10 clients for 59 s. Meanwhile, repeat these steps:
# 1. Let A be the leader and 1 follower. Isolate A. Wait about 1.8 s.
# 2. Kill A. Reconnect A. Wait for 10 acknowledged writes outside A.
# 3. Restart A. Wait about 3.7 s.
# 4. Let B be the leader and 1 follower. Isolate B. Wait for 30 acknowledged writes outside B.
# 5. Let C be the leader and 1 follower outside B. Isolate C. Wait about 0.56 s.
# 6. Reconnect B. Wait for 30 acknowledged writes outside C. End all faults.
# 7. Stop the clients. Isolate the largest minority of followers until the others serve a write and a read. Write once, wait until all nodes have caught up, and read at each. Let the clients continue.

faultline-reproducer: 1
finding: nomad/invariant/leader-append-only
title: "Broken Raft invariant: leader append only"
mode: real
failedBefore: { hits: 3, tries: 3 }
mustTakeEffect: [ kill, partition ]
operations: 950
keepsSeed: false
plan:
  plan: 1
  seed: try-4
  system: { name: ./nomad.yaml, nodes: 5, options: {} }
  workload: { name: register, options: { rate: 50, keys: 64, opsPerKey: 15, previousReads: 0.3, anyReads: 0.2, reads: 45, writes: 30, cas: 20, deletes: 5, classic: false } }
  clients: 10
  durationMs: 59000
  opTimeoutMs: 300
  recoveryMs: 24000
  faults: []
  hasDrawnFaults: true
  patienceMs: 6000
  readBackShare: 0.1
  scenarios:
    failoverMs: 4000
    list:
      - id: s2
        name: latecomer
        steps:
          - { step: choose, as: leader1, role: leader, count: 2, outside: [], draw: 3630795154 }
          - { step: begin, as: partition1, fault: partition, target: { pick: these, draw: 896322701 }, on: leader1 }
          - { step: wait, failovers: 0.46 }
          - { step: begin, as: kill1, fault: kill, target: { pick: these, draw: 3465326123 }, on: leader1 }
          - { step: end, fault: partition1 }
          - { step: failover, outside: [ leader1 ] }
          - { step: writes, count: 10, outside: [ leader1 ], failovers: 4 }
          - { step: end, fault: kill1 }
          - { step: wait, failovers: 0.92 }
          - { step: choose, as: leader2, role: leader, count: 2, outside: [], draw: 418256031 }
          - { step: begin, as: partition2, fault: partition, target: { pick: these, draw: 3340521120 }, on: leader2 }
          - { step: failover, outside: [ leader2 ] }
          - { step: writes, count: 30, outside: [ leader2 ], failovers: 4 }
          - { step: choose, as: leader3, role: leader, count: 2, outside: [ leader2 ], draw: 4050836442 }
          - { step: begin, as: partition3, fault: partition, target: { pick: these, draw: 2254673251 }, on: leader3 }
          - { step: wait, failovers: 0.14 }
          - { step: end, fault: partition2 }
          - { step: failover, outside: [ leader3 ] }
          - { step: writes, count: 30, outside: [ leader3 ], failovers: 4 }
        examination: [ { task: followers-away, fault: partition, draw: 1473154124 }, { task: catch-up } ]
  endsAtBrokenRule: true
