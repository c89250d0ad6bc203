import { expect, test } from 'vitest'
import { entryText } from '../../headline/clues.ts'
import { errorIn } from '../origin/clues/log-lines.ts'
import { logEntries } from './entries.ts'

const message = 'http: panic serving 127.0.0.1:40000: sync /runs/1/nodes/n2/raft.jsonl: input/output error'
const stack = `goroutine 7 [running]:
net/http.(*conn).serve.func1()
\t/usr/local/go/src/net/http/server.go:1907 +0xbd
panic({0x700000?, 0xc000010000?})
\t/usr/local/go/src/runtime/panic.go:860 +0x13a
example.com/store.(*Disk).save(0xc000020000)
\t/src/store/disk.go:41 +0x154
net/http.(*conn).serve(0xc000030000, {0x800000, 0xc000040000})
\t/usr/local/go/src/net/http/server.go:2073 +0x650
created by net/http.(*Server).Serve in goroutine 1
\t/usr/local/go/src/net/http/server.go:3464 +0x485`
const entry =
  'http: panic serving 127.0.0.1:40000: sync raft.jsonl: input/output error, at store.(*Disk).save (disk.go:41)'
const deferred = stack.replace(
  'net/http.(*conn).serve.func1()\n\t/usr/local/go/src/net/http',
  'main.logged.func1()\n\t/src',
)

function entriesOf(log: string): string[] {
  const lines = log.split('\n').map((text, timeUs) => ({ node: 'n2', timeUs, text }))
  return [...logEntries(lines, '/runs/1/nodes/n2')].map(entryText)
}

test.each([
  ['at the end of the log', `term 1\n${message}\n${stack}`, ['term 1', entry]],
  ['between other lines', `${message}\n${stack}\nterm 2`, [entry, 'term 2']],
  ['twice', `${message}\n${stack}\n${message}\n${stack}`, [entry, entry]],
  ['with a message of two lines', `${message}\nand more\n${stack}`, [entry, 'and more']],
  ['below a deferred function of the store', `${message}\n${deferred}`, [entry]],
  ['in the JSON of log/slog', JSON.stringify({ msg: `${message}\n${stack}` }), [`{"msg":"${entry}`]],
])('a recovered panic %s is one entry, with its first own frame', (_, log, entries) => {
  expect(entriesOf(log)).toEqual(entries)
})

test('a log without stacks keeps all its lines in order', () => {
  const lines = Array.from({ length: 30 }, (_, at) => `apply(${at})`)
  expect(entriesOf(lines.join('\n'))).toEqual(lines)
})

test('a panic is an error of the store, also if it only names the fault', () => {
  expect(errorIn(message)).toBe(message)
  expect(errorIn('error: sync raft.jsonl: input/output error')).toBeUndefined()
})
