# A reproducer for `npx faultline verify FILE`, or for `verify` in a test.
# On 1 node, run the workload inventory with 1 client for 1.5 s. Meanwhile, take these steps:
# 1. At 1 s, for 0.65 s: Begin the fault compact:one.

faultline-reproducer: 1
finding: warehouse/illegal/wrong-result-of-count
title: Wrong result of count on key k0
mode: real
failedBefore: { hits: 4, tries: 5 }
mustTakeEffect: [ compact ]
operations: 33
keepsSeed: false
plan:
  plan: 1
  seed: try 12
  system: { name: ./warehouse.ts, nodes: 1, options: {} }
  workload: { name: inventory, options: { rate: 20 }, isOwn: true }
  clients: 1
  durationMs: 1500
  opTimeoutMs: 1000
  recoveryMs: 15000
  faults:
    - { id: f2, fault: compact, target: { pick: one, draw: 3690961554 }, begin: { atMs: 1000 }, forMs: 646 }
