import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { addSecret } from '../base/secrets.ts'
import { crashName, nameByTopFrame } from '../interfaces/crashes.ts'
import type { Exit } from '../machine/processes/children.ts'
import { watchLog } from './last-words.ts'

const directory = mkdtempSync(join(tmpdir(), 'last-words-'))
afterAll(() => rmSync(directory, { recursive: true }))
let logs = 0

function deathWith(text: string, exit: Exit = { how: 'exit 1', exitCode: 1 }, before = '') {
  const path = join(directory, `${logs++}.log`)
  appendFileSync(path, before)
  const read = watchLog(path)
  appendFileSync(path, text)
  return { ...exit, ...read(exit) }
}

const go = (error: string): string => `${error}

goroutine 7276 [running]:
go.uber.org/zap/zapcore.(*CheckedEntry).Write(0xc00000dba0, {0x10dde8e, 0x2})
\t/go/pkg/mod/go.uber.org/zap@v1.17.0/zapcore/entry.go:234 +0x135
panic({0xfa0800?, 0x12b2100?})
\t/usr/lib/go/src/runtime/panic.go:770 +0x132
go.etcd.io/etcd/etcdserver/api/membership.(*RaftCluster).IsLocalMemberLearner(0xc0001bf180)
\t/src/etcdserver/api/membership/cluster.go:819 +0x51c
`
const learner = 'membership.(*RaftCluster).IsLocalMemberLearner'
const node = (error: string, end = '\nNode.js v22.1.0\n'): string => `file:///src/raft.mjs:25
  throw new Error('source line')
  ^

${error}
    at JSON.parse (<anonymous>)
    at innerOk (node:internal/assert/utils:7:3)
    at async Raft.onReply (file:///src/raft.mjs:25:38)
    at process.processTicksAndRejections (node:internal/process/task_queues:104:5) {
  code: 'X'
}${end}`
const python = (error: string): string => `Traceback (most recent call last):
  File "/src/node.py", line 9, in <module>
    main()
  File "/src/node.py", line 5, in apply
    return json.loads(entry)
           ^^^^^^^^^^^^^^^^^
  File "/usr/lib/python3.11/json/__init__.py", line 346, in loads
${error}
`
const java = `Exception in thread "main" java.lang.RuntimeException: wrapped
\tat org.kv.Main.main(Main.java:3)
Caused by: java.lang.IndexOutOfBoundsException: Index 7 out of bounds for length 7
\tat java.base/java.util.ArrayList.get(ArrayList.java:427)
\tat org.kv.Log.termAt(Log.java:41)
\t... 1 more
`

test.each([
  [
    go('panic: failed to find local ID caad9212422900ab in cluster a8e7873a2576fc10'),
    'panic',
    `panic: failed to find local ID N in cluster N in ${learner}`,
  ],
  [
    go('panic: runtime error: index out of range [5] with length 5'),
    'defect',
    `panic: runtime error: index out of range … with length N in ${learner}`,
  ],
  [go('fatal error: concurrent map writes'), 'defect', `fatal error: concurrent map writes in ${learner}`],
  [go('http: panic serving 127.0.0.1:4000: handled'), undefined, 'exit 1'],
  [node('Error: no entry 17 on n3'), 'exception', 'Error: no entry N on nN in Raft.onReply'],
  [
    node("TypeError: Cannot read properties of undefined (reading 'term')"),
    'defect',
    "TypeError: Cannot read properties of undefined (reading 'term') in Raft.onReply",
  ],
  [
    node('AssertionError [ERR_ASSERTION]: Expected values to be strictly equal:\n\n1 !== 2\n'),
    'defect',
    'AssertionError [ERR_ASSERTION]: Expected values to be strictly equal: in Raft.onReply',
  ],
  [node('TypeError: fetch failed'), 'exception', 'TypeError: fetch failed in Raft.onReply'],
  [node('12:00:01 crashed: TypeError: logged', '\n'), 'exception', 'TypeError: logged in Raft.onReply'],
  [node('TypeError: handled', '\nstill running'.repeat(9)), undefined, 'exit 1'],
  [python("KeyError: 'k12'"), 'defect', "KeyError: 'kN' in apply"],
  [python('KeyboardInterrupt'), 'exception', 'KeyboardInterrupt in apply'],
  [python('OSError: cannot open /tmp/run-7/n1/wal'), 'exception', 'OSError: cannot open PATH in apply'],
  [java, 'defect', 'java.lang.IndexOutOfBoundsException: Index N out of bounds for length N in Log.termAt'],
  [
    "thread 'main' (812) panicked at src/log.rs:7:5:\nassertion failed: index <= last\nnote: run with",
    'defect',
    'panic: assertion failed: index <= last in log.rs',
  ],
  ["thread 'raft' panicked at 'no peer 3', src/net.rs:7:5", 'panic', 'panic: no peer N in net.rs'],
  [
    "kv: src/legacy.c:91: legacyApply: Assertion `r->last_applied <= r->commit_index' failed.",
    'defect',
    'assertion failed: r->last_applied <= r->commit_index in legacyApply',
  ],
  ["kv: log.cc:9: void Log::cut(int): Assertion `ok' failed.", 'defect', 'assertion failed: ok in Log::cut'],
  ['Assertion failed: ok (log.c: cut: 9)', 'defect', 'assertion failed: ok in cut'],
  ['TRAP: failed Assert("ok"), File: "xlog.c", Line: 9, PID: 4', 'defect', 'assertion failed: ok in xlog.c'],
  ["9:M 1 Jan # ==> db.c:9 'ok' is not true", 'defect', 'assertion failed: ok in db.c'],
  [
    "terminate called after throwing an instance of 'std::out_of_range'\n  what():  map::at",
    'defect',
    'std::out_of_range: map::at',
  ],
  ['the member has been removed', undefined, 'exit 1'],
])('log %# gives the kind and the name of its error', (log, kind, name) => {
  const death = deathWith(`starting\n${log}`)
  expect([death.errorKind, crashName(death)]).toEqual([kind, name])
})

test.each([
  ['lost 0xc00012 at 2026-12-26T10:25:22.834Z after 1.5ms', 'lost 0xffee at 2027-01-01T00:00:00.001Z after 200ms'],
  ['no key "alpha" in {"a":[1,2]}', 'no key "beta" in {"b":null}'],
  [
    'peer 127.0.0.1:4001 of 3fa85f64-5717-4562-b3fc-2c963f66afa6',
    'peer 10.0.0.22:80 of deadbeef-aaaa-4bbb-8ccc-0d1e2f3a4b5c',
  ],
  ['entries [1, 2, 3] of http://n1:80/a', 'entries [] of http://n2:81/b'],
])('the name of the panic `%s` has none of its data', (...errors) => {
  const [one, other] = errors.map((error) => crashName(deathWith(go(`panic: ${error}`))))
  expect(one).toBe(other)
})

const nodeLibrary = 'Error: 14 UNAVAILABLE\n    at Client.call (/kv/node_modules/rpc/index.js:4:19)\n'
const pythonLibrary = (file: string, name: string): string => `Traceback (most recent call last):
  File "${file}", line 5, in ${name}
  File "/venv/lib/python3.11/site-packages/rpc/client.py", line 3, in call
rpc.Unavailable: no peer
`
const goLibrary = (caller: string): string => `panic: no peer

goroutine 7 [running]:
example.org/rpc.Call()
\t/go/pkg/mod/example.org/rpc@v1.2.0/call.go:4 +0x1
${caller}
\t/src/kv/main.go:7 +0x1
`

test.each([
  [
    `${nodeLibrary}    at file:///kv/kv.mjs:7:47\n    at new Promise (<anonymous>)\n    at notify (file:///kv/kv.mjs:7:10)`,
    'Error in notify',
    'Error: N UNAVAILABLE in Client.call',
  ],
  [
    `${nodeLibrary}    at onStatus (node:events:1:1)\nfor call at\n    at request (/kv/node_modules/rpc/a.js:1:1)\n    at /kv/kv.js:7:4`,
    'Error in kv.js',
    'Error: N UNAVAILABLE in request',
  ],
  [
    `Type${nodeLibrary}    at send (/kv/kv.js:7:4)\nNode.js v22.1.0`,
    'TypeError in send',
    'TypeError: N UNAVAILABLE in Client.call',
  ],
  [pythonLibrary('/kv/kv.py', 'notify'), 'Error in notify', 'rpc.Unavailable: no peer in call'],
  [goLibrary('main.notify()'), 'panic in main.notify', 'panic: no peer in rpc.Call'],
  [
    'io.grpc.StatusException: UNAVAILABLE\n\tat io.grpc.Calls.get(Calls.java:4)\n\tat org.kv.Peer.notify(Peer.java:7)',
    'Error in Peer.notify',
    'io.grpc.StatusException: UNAVAILABLE in Calls.get',
  ],
  [
    `thread 'main' panicked at /u/.cargo/registry/src/rpc/lib.rs:4:5:\nno peer\nstack backtrace:
   0: rpc::call\n             at /u/.cargo/registry/src/rpc/lib.rs:4:5\n   1: kv::notify\n             at ./src/main.rs:7:5`,
    'panic in kv::notify',
    'panic: no peer in lib.rs',
  ],
])('the error of library %# is named after its caller in the store', (log, name, older) => {
  const death = deathWith(log)
  expect([crashName(death), nameByTopFrame(death)]).toEqual([name, older])
})

test.each([
  [nodeLibrary, 'Error: N UNAVAILABLE in Client.call'],
  [pythonLibrary('/venv/bin/kv', '<module>'), 'rpc.Unavailable: no peer in call'],
  [goLibrary('created by main.main in goroutine 1'), 'panic: no peer in rpc.Call'],
])('installed code %# that the store has not called keeps its error and top frame', (log, name) => {
  expect(crashName(deathWith(log))).toBe(name)
})

test('an error is not blamed for a clean exit, a kill, or the exit of a later start', () => {
  const log = go('panic: old')
  expect(deathWith(log, { how: 'exit 0', exitCode: 0 }).error).toBeUndefined()
  expect(crashName(deathWith(log, { how: 'SIGKILL', signal: 'SIGKILL' }))).toBe('SIGKILL')
  expect(
    crashName(deathWith(java.replace('Exception in thread "main" ', ''), { how: 'SIGSEGV', signal: 'SIGSEGV' })),
  ).toBe('SIGSEGV')
  expect(deathWith('bye\n', undefined, log)).toEqual({ how: 'exit 1', exitCode: 1, logEnd: 'bye' })
})

test('a long dump keeps its error and its end, without secrets', { tags: ['slow'] }, () => {
  addSecret('hunter2-secret', '{env.TOKEN}')
  const death = deathWith(`${'noise\n'.repeat(300_000)}${go('panic: bad hunter2-secret')}${'more\n'.repeat(500)}last`)
  expect(death.frame).toBe(`${learner} (cluster.go:819)`)
  expect(death.logEnd).toMatch(/^(noise\n){3}panic: bad \{env\.TOKEN\}\n.{0,1000}…\n(more\n){4}last$/s)
  expect(crashName(death)).toBe(`panic: bad {env.TOKEN} in ${learner}`)
})
