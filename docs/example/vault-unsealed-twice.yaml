# A reproducer for `npx faultline verify FILE`, or for `verify` in a test.
# On 3 nodes, run the workload register with 5 clients for 18 s. Meanwhile, take these steps:
# 1. At 0.5 s, for 6 s: Begin the fault pause:leader.
# 2. At 8.5 s, for 6 s: Begin the fault pause:leader.

faultline-reproducer: 1
finding: vault/illegal/missing-write
title: Diverged replicas on key k0
mode: real
failedBefore: { hits: 3, tries: 3 }
mustTakeEffect: [ pause ]
operations: 432
keepsSeed: true
plan:
  plan: 1
  seed: "1"
  system: { name: ./vault.yaml, nodes: 3, options: { unsealsOnce: false } }
  workload: { name: register, options: { rate: 20, keys: 4, opsPerKey: 15, previousReads: 0.3, anyReads: 0.2, reads: 45, writes: 30, cas: 20, deletes: 0, classic: false } }
  clients: 5
  durationMs: 18000
  opTimeoutMs: 1000
  prefersLeader: true
  recoveryMs: 8000
  faults:
    - { id: f1, fault: pause, target: { pick: leader, draw: 0 }, begin: { atMs: 500 }, forMs: 6000 }
    - { id: f2, fault: pause, target: { pick: leader, draw: 0 }, begin: { atMs: 8500 }, forMs: 6000 }
