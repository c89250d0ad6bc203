import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { outcomeJson } from '../headline/outcome-file.ts'
import { summaryText } from '../headline/words.ts'
import { illegalRun, withFailure } from '../store/examples.fixture.ts'
import { shownOperation } from '../store/operations.ts'
import { issueText } from './issue.ts'

test('the text says what was expected and seen, how the nodes were started, and what happened before the failure', () => {
  const dir = mkdtempSync(join(tmpdir(), 'faultline-issue-'))
  mkdirSync(join(dir, 'logs'))
  const log = [
    '$ my-store --name n1',
    '14:25:10.000 too early',
    '14:25:12.500 n3 is the leader',
    '14:25:14.000 too late',
  ]
  writeFileSync(join(dir, 'logs/n1.log'), `${log.join('\n2026-01-31 ')}\n`)
  const example = illegalRun({ ops: 400 })
  const outcome = { ...example.outcome!, clientsBeganAt: '2026-01-31T14:25:03.500Z' }
  const run = { ...example, dir, files: ['logs/n1.log'], outcome }
  const sighting = { status: 'new', hits: 3, runs: 40, groups: {}, workloads: [], bugs: {} } as const
  const text = issueText(
    {
      signature: 'raft-kv/illegal/stale-read',
      outcome: 'illegal',
      sightings: [
        { ...sighting, campaign: 'monday' },
        { ...sighting, campaign: 'tuesday', hits: 1 },
      ],
      example: { mode: 'real', cause: summaryText(run.outcome!), rate: { hits: 4, tries: 5 } },
    },
    { ...run, plan: { ...run.plan, faults: run.plan.faults.slice(0, 1) } },
  )
  rmSync(dir, { recursive: true })
  expect(text).toMatchInlineSnapshot(`
    "# \\[raft-kv\\] Stale read on key k2

    c3 read k2 = 9001 at 9.253 s, but k2 = 9002 was acknowledged to c4 at 9.246 s, before that read began, and nothing wrote 9001 again.

    **Expected:** each key is linearizable. A request takes effect at one moment between its start and its response. So a read that begins after a write was acknowledged returns that write or a later one.

    ## Requests

    1. 9.231 s: client c1 to n3 on key \`k2\`: \`write 9001: ok (version 901)\`, response at 9.236 s
    2. 9.241 s: client c4 to n3 on key \`k2\`: \`write 9002: ok (version 902)\`, response at 9.246 s
    3. 9.253 s: client c3 to n2 on key \`k2\`: \`read: 9001 (version 901)\`, response at 9.255 s

    \`\`\`
      c1 → n3  write 9001: ok (version 901)       │├──────┤                                │ 9.231 s, took 4.1 ms
      c4 → n3  write 9002: ok (version 902)       │               ├────────┤               │ 9.241 s, took 5.7 ms
      c3 → n2  read: 9001 (version 901)           │                                   ├───┤│ 9.253 s, took 2.3 ms
                                                   9.231 s                          9.255 s
    \`\`\`

    ## Settings

    - raft-kv, with the known bug read-without-quorum, 3 nodes on one machine
    - electionMs = 150, heartbeatMs = 30, checkQuorum = true
    - 8 clients on Node.js 26.10.0, linux x64, 2 cores; workload register

    ## How the nodes were started

    \`\`\`
    my-store --name n1
    \`\`\`

    ## Faults before the failure

    - 2.600 s to 4.000 s: pause, n1 (the leader)

    ## Logs around 9.255 s, when the last response of the anomaly arrived

    n1:

    \`\`\`
    9.000 s 2026-01-31 14:25:12.500 n3 is the leader
    \`\`\`

    ## How to reproduce

    On 3 nodes, run the workload register with 8 clients for 20 s. Meanwhile, take these steps:

    1. At 2.6 s, for 1.4 s: Begin the fault pause:leader.

    This run had 1 fault and 403 operations.

    faultline is a test tool. It starts the nodes, sends requests, injects faults, and checks the responses. These commands repeat the failure on real processes:

    \`\`\`sh
    cat > plan.json <<'END'
    {"plan":2,"seed":"1729","system":{"name":"raft-kv","nodes":3,"options":{"electionMs":150,"heartbeatMs":30,"checkQuorum":true},"bug":"read-without-quorum"},"workload":{"name":"register","options":{"keys":6,"readFraction":0.5}},"clients":8,"durationMs":20000,"opTimeoutMs":900,"recoveryMs":10000,"faults":[{"id":"f1","fault":"pause","target":{"pick":"leader","draw":0},"begin":{"atMs":2600},"forMs":1400}]}
    END
    npx faultline run --plan plan.json
    \`\`\`

    This needs faultline 0.1.0, commit d1cb5b80c0ffee00d1cb5b80c0ffee00d1cb5b80. Run it in a project that has faultline installed, or in a clone of faultline after npm ci.

    - Seen in 4 of 80 runs (5 %) of 2 campaigns.
    - When its timing varies, this plan fails in 4 of 5 tries.
    "
  `)
})

test('the copy of a definition has no passwords', () => {
  const name = join(mkdtempSync(join(tmpdir(), 'faultline-issue-')), 'store.yaml')
  writeFileSync(name, 'options: { password: made-up }\nstart: store db://me:made-up@db {env.TOKEN}\n')
  const run = illegalRun({ ops: 400 })
  const text = issueText(
    { signature: 'store/illegal/stale-read', outcome: 'illegal', sightings: [], example: { mode: 'real', cause: '' } },
    { ...run, files: [], plan: { ...run.plan, system: { ...run.plan.system, name } } },
    {},
  )
  rmSync(dirname(name), { recursive: true })
  expect(text).toContain('options: { password: "PASSWORD" }\nstart: store db://me:PASSWORD@db {env.TOKEN}\n')
})

test('the steps to a lost delete have the put before it, and the last compaction with its evidence', () => {
  const run = illegalRun({ ops: 400 })
  const operations = (
    [
      ['put', 7, 2],
      ['delete', undefined, 3],
      ['watch', 3, [[4, 8]]],
    ] as const
  ).map(([f, value, result], at): Matched => {
    const call = { process: 0, f, key: 'k', ...(value && { value }) }
    return {
      invocation: { ...call, type: 'invoke', index: 2 * at, timeUs: at * 1e6 },
      completion: { ...call, type: 'ok', index: 2 * at + 1, timeUs: at * 1e6 + 1000, output: { value: result } },
    }
  })
  const planned = { ...run.plan.faults[0]!, fault: 'compact' }
  const evidence = [1.2e6, 1.5e6, 2.5e6].map((beganUs, at) => {
    return { planned, isOwn: true, beganUs, endedUs: beganUs + 1000, effect: `compacted at ${at + 2}` } as const
  })
  const anomaly = { ...outcomeJson(run.outcome!).anomaly!, core: operations.slice(1).map(shownOperation) }
  const text = issueText(
    { signature: 'etcd/illegal/lost-write', outcome: 'illegal', sightings: [], example: { mode: 'real', cause: '' } },
    withFailure({ ...run, files: [], operations, evidence }, { anomaly }),
  )
  expect(text.split('## Settings')[0]?.match(/^\d\. .*/gm)).toEqual([
    '1. 0.000 s: client p0 on key `k`: `put 7: 2`, response at 0.001 s',
    '2. 1.000 s: client p0 on key `k`: `delete: 3`, response at 1.001 s',
    '3. 1.500 s: the fault compact: compacted at 3',
    '4. 2.000 s: client p0 on key `k`: `watch 3: [[4,8]]`, response at 2.001 s',
  ])
})
