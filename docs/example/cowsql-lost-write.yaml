# A reproducer for `npx faultline verify FILE`, or for `verify` in a test.
# On 5 nodes, run the workload append with 10 clients for 60 s. Meanwhile, repeat these steps:
# 1. Begin the fault membership:remove. Wait until that change is complete.
# 2. Begin the fault membership:remove. Wait until that change is complete. Wait for 5 acknowledged writes.
# 3. Let A be the leader. Let B be a follower outside A. Kill A. Wait for 3 acknowledged writes outside A.
# 4. Begin the fault membership:grow. Wait until that change is complete.
# 5. Restart A. Wait for 220 acknowledged writes.
# 6. Let C be 3 followers outside A and B. Kill B. Wait for 5 acknowledged writes.
# 7. Kill A. Wait for 20 acknowledged writes.
# 8. Kill C. Restart A. Restart B. Wait for 50 acknowledged writes outside C. End all faults.

faultline-reproducer: 1
finding: cowsql/illegal/member-vanished
title: Lost writes
mode: real
failedBefore: { hits: 3, tries: 4 }
mustTakeEffect: [ kill, membership ]
operations: 1547
keepsSeed: false
plan:
  plan: 1
  seed: "1"
  system: { name: cowsql, nodes: 5, options: { snapshot-every: 128 } }
  workload: { name: append, options: { rate: 6, keys: 4, opsPerKey: 10, previousReads: 0.3, anyReads: 0.2, reads: 50, appends: 50 } }
  clients: 10
  durationMs: 60000
  opTimeoutMs: 1000
  prefersLeader: true
  recoveryMs: 15000
  faults: []
  scenarios:
    failoverMs: 1000
    calmMs: 60000
    list:
      - id: s1
        name: absentee
        steps:
          - { step: begin, as: first, fault: membership, target: { pick: remove, draw: 0 } }
          - { step: finish, fault: first, failovers: 20 }
          - { step: begin, as: second, fault: membership, target: { pick: remove, draw: 0 } }
          - { step: finish, fault: second, failovers: 20 }
          - { step: writes, count: 5, outside: [], failovers: 2 }
          - { step: choose, as: absentee, role: leader, count: 1, outside: [], draw: 0 }
          - { step: choose, as: ally, role: follower, count: 1, outside: [ absentee ], draw: 0 }
          - { step: begin, as: absence, fault: kill, target: { pick: these, draw: 0 }, on: absentee }
          - { step: writes, count: 3, outside: [ absentee ], failovers: 6 }
          - { step: begin, as: growth, fault: membership, target: { pick: grow, draw: 0 } }
          - { step: finish, fault: growth, failovers: 20 }
          - { step: end, fault: absence }
          - { step: writes, count: 220, outside: [], failovers: 45 }
          - { step: choose, as: majority, role: follower, count: 3, outside: [ absentee, ally ], draw: 0 }
          - { step: begin, as: ally-down, fault: kill, target: { pick: these, draw: 0 }, on: ally }
          - { step: writes, count: 5, outside: [], failovers: 2 }
          - { step: begin, as: absentee-down, fault: kill, target: { pick: these, draw: 0 }, on: absentee }
          - { step: writes, count: 20, outside: [], failovers: 4 }
          - { step: begin, as: majority-down, fault: kill, target: { pick: these, draw: 0 }, on: majority }
          - { step: end, fault: absentee-down }
          - { step: end, fault: ally-down }
          - { step: writes, count: 50, outside: [ majority ], failovers: 10 }
