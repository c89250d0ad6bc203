import { expect, test } from 'vitest'
import { reportHtml } from '../../html/run/page.ts'
import { illegalRun, stuckRun, validRun, withFailure } from '../../store/examples.fixture.ts'
import { outcomeFrom } from '../../store/load.ts'
import type { StoredOutcome } from '../../store/migrations/outcome.ts'
import { coreLanes, reportText } from './text.ts'

test('the text of an illegal run shows outcome, anomaly, statistics and the command that repeats it', () => {
  expect(`\n${reportText(illegalRun())}`).toMatchInlineSnapshot(`
    "
    ILLEGAL: Stale read on key k2
    c3 read k2 = 9001 at 9.253 s, but k2 = 9002 was acknowledged to c4 at 9.246 s, before that read began, and nothing wrote 9001 again.

      c1 → n3  write 9001: ok (version 901)       │├──────┤                                │ 9.231 s, took 4.1 ms
      c4 → n3  write 9002: ok (version 902)       │               ├────────┤               │ 9.241 s, took 5.7 ms
      c3 → n2  read: 9001 (version 901)           │                                   ├───┤│ 9.253 s, took 2.3 ms
                                                   9.231 s                          9.255 s

    An exhaustive search of all orders confirms the anomaly.

    system    raft-kv with the bug read-without-quorum, 3 nodes, workload register, seed 1729
    ops       2,926 ok, 27 failed, 42 indeterminate, on 6 keys
    outage    at most 417 ms without a successful operation, starting at 23.599 s
    faults    6 planned, 5 begun, 4 took effect; had no effect: f4 pause; skipped: f5 (raft-kv has no control over the delay of links)
    recovery  After the main phase, requests were served within 312 ms, and every node had caught up after 1.24 s. After the end of a fault, the next operation succeeded within 118 ms.
    checker   illegal, in 41 ms

    report  /runs/20260131-142503-register-raft-kv-1729/report.html
    repeat  faultline run --system raft-kv --workload register --clients 8 --duration 20 --seed 1729
    shrink  npx faultline shrink /runs/20260131-142503-register-raft-kv-1729
            You can fix the bug without it. It only saves verify some tries.
    "
  `)
})

test('a run whose system did not start has no verdict and no figures about its empty history', () => {
  const run = validRun()
  const { failures: _failures, ...older } = run.outcome!
  const outcome = {
    ...older,
    outcome: 'harness' as const,
    cause: 'the system did not start: n2 exited during startup (exit 2)',
    counts: { ok: 0, fail: 0, info: 0, keys: 0 },
    notes: [],
  }
  const text = reportText({ ...run, outcome: outcomeFrom(outcome as StoredOutcome, '0.2.0'), operations: [] })
  expect(text).toContain('HARNESS: The system did not start\nn2 exited during startup (exit 2).\n')
  expect(text).not.toMatch(/^(ops|faults|checker|note:) /m)
})

test('the text of a valid run says what was proved and which faults took effect', () => {
  expect(`\n${reportText(validRun())}`).toMatchInlineSnapshot(`
    "
    PASSED: No anomaly found
    Every answer fits into one order of all ops that respects real time.

    system    raft-kv, 3 nodes, workload register, seed 1729
    ops       2,931 ok, 27 failed, 42 indeterminate, on 6 keys
    outage    at most 417 ms without a successful operation, starting at 23.599 s
    faults    6 planned, 5 begun, 4 took effect; had no effect: f4 pause; skipped: f5 (raft-kv has no control over the delay of links)
    recovery  After the main phase, requests were served within 312 ms, and every node had caught up after 1.24 s. After the end of a fault, the next operation succeeded within 118 ms.
    checker   valid, in 41 ms

    report  /runs/20260131-142503-register-raft-kv-1729/report.html
    repeat  faultline run --system raft-kv --workload register --clients 8 --duration 20 --seed 1729
    "
  `)
})

test('the text of a stuck run names the fault after which no op succeeded', () => {
  const text = reportText(stuckRun())
  expect(text).toContain('STUCK: No recovery\nNo client was served within 10 s after everything was healed.')
  expect(text).toContain('No operation succeeded after the end of f6 pause.')
})

test('log lines in a cause stay lines, in the text and on the page', () => {
  const run = stuckRun()
  const cause = 'n1 ended with exit 3; the end of its log:\nport 2379\nis taken'
  const changed = withFailure(run, { words: { cause } })
  expect(reportHtml(changed)).toContain('<pre class="output">port 2379\nis taken\n</pre>')
  expect(reportText(changed)).toContain(`\n${cause}\n`)
})

test('the text of an interrupted run reports the interruption and no outcome', () => {
  const { outcome: _, ...run } = validRun()
  const text = reportText({ ...run, notes: ['There is no outcome: the run was interrupted.'] })
  expect(text).toMatch(/^NO OUTCOME: Unfinished run\nThe run ended before its history was checked\.\n/)
  expect(text).toContain('note: There is no outcome: the run was interrupted.')
})

test('lanes are drawn to scale, and an op without an answer has an open end', () => {
  const op = (process: number, text: string, callUs: number, returnUs?: number) => ({
    process,
    client: process,
    f: 'read',
    text,
    callUs,
    ...(returnUs === undefined ? {} : { returnUs }),
  })
  const lanes = coreLanes([
    op(12, 'read: absent', 70_000, 100_000),
    op(1, 'write 1: ok', 0, 50_000),
    op(2, 'write 2: no answer', 20_000),
  ])
  expect(`\n${lanes.join('\n')}\n`).toMatchInlineSnapshot(`
    "
      c1   write 1: ok                        │├───────────────────┤                   │ 0.000 s, took 50 ms
      c2   write 2: no answer                 │        ├───────────────┄┄┄┄┄┄┄┄┄┄┄┄┄┄┄?│ 0.020 s, no result
      c12  read: absent                       │                           ├───────────┤│ 0.070 s, took 30 ms
                                               0.000 s                          0.100 s
    "
  `)
})

test('a long request leaves room for its result', () => {
  const text = 'acquire {"owner":"c3-6004","leaseMs":2000}: 17'
  const [lane] = coreLanes([{ process: 3, f: 'acquire', text, callUs: 0, returnUs: 1 }])
  expect(lane).toContain('acquire {"owner":"c3-…s":2000}: 17 │')
})

test('a fault that the run has not outlasted is still active, and not without effect', () => {
  const run = validRun()
  const evidence = run.evidence.map(({ endedUs: _, ...fault }) => fault)
  expect(reportText({ ...run, evidence })).toContain(
    '4 took effect; still active at the end, with an unknown effect: f4 pause;',
  )
  expect(reportHtml({ ...run, evidence })).toContain('? still active at the end')
})
