/** The changes to the standard library, which connect it to the files in `../overlay`. */
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../../../base/package-root.ts'

/** Each pattern must match exactly once. */
type Edit = readonly [pattern: string | RegExp, replacement: string]

/** The minor versions of Go whose source has been read for these edits. */
export const knownVersions = { oldest: 25, newest: 27 }

/** No edit adds a line, so the stacks of the standard library stay right. */
const begin = (head: string, statement: string): Edit => [`\n${head} {`, `$& ${statement};`]
const skip = (head: string, result = ''): Edit => begin(head, `if true { return ${result} }`)
const rename = (head: string, name: string): Edit => [`\nfunc ${head}(`, `\nfunc ${head.replace(/\w+$/, name)}(`]
const switches = (name: string): Edit => [new RegExp(`\nfunc ${name}\\(.*\\{`, 'g'), '$& switchAt(sys.GetCallerPC());']
const ownRandomStream: Edit = ['runtime_rand runtime.rand', 'runtime_rand runtime.programRand']

const edits: Readonly<Record<string, readonly Edit[]>> = {
  // The program sees Linux.
  'runtime/extern.go': [['const GOOS string = goos.GOOS', 'const GOOS string = "linux"; const _ = goos.GOOS']],
  'runtime/runtime.go': [['return int(physPageSize)', 'return 4096']],
  'runtime/debug.go': [skip('func NumCPU() int', '2')],
  'runtime/os_wasm.go': [['const _NSIG = 0', 'const _NSIG = 65'], begin('func crash()', 'exit(2)')],
  'runtime/os_js.go': [
    ['goenvs_unix()', 'startInHost()'],
    ['throw("runtime.write to fd > 2 is unsupported")', 'return n'],
  ],
  'runtime/panic.go': [begin('func throw(s string)', 'if s == "out of memory" { hostOutOfMemory() }')],
  'syscall/syscall_linux.go': [
    [/\t(\w+ )?"internal\/runtime\/syscall(\/linux)?"/g, ''],
    [/= \w+\.Syscall6\(trap/g, '= hostTrap(trap'],
  ],

  // The host delivers the events.
  'runtime/lock_js.go': [rename('beforeIdle', 'unusedBeforeIdle'), rename('handleEvent', 'unusedHandleEvent')],
  'runtime/netpoll_fake.go': [rename('netpollopen', 'unusedNetpollopen')],

  // The seed decides the order of goroutines.
  'runtime/proc.go': [
    begin('func runqget(pp *p) (gp *g, inheritTime bool)', 'drawNextGoroutine(pp)'),
    begin('func Gosched()', 'if true { yieldInHost(); return }'),
    begin('func park_m(gp *g)', 'gp.waitsince = nanotime()'),
    skip('func entersyscall()'),
    skip('func exitsyscall()'),
  ],
  'runtime/chan.go': ['chansend1', 'chanrecv1', 'chanrecv2', 'selectnbsend', 'selectnbrecv', 'closechan'].map(switches),
  'runtime/select.go': [switches('selectgo'), ['cheaprandn(uint32(norder + 1))', 'drawBelow(uint32(norder + 1))']],
  'sync/mutex.go': [rename('(m *Mutex) Lock', 'lock')],
  'sync/rwmutex.go': [rename('(rw *RWMutex) Lock', 'lock'), rename('(rw *RWMutex) RLock', 'rLock')],

  // Nothing else influences that order. A garbage collector that never runs a finalizer is a legal one.
  'time/time.go': [rename('Now', 'readClock'), rename('Since', 'since'), rename('Until', 'until')],
  'runtime/rand.go': [
    skip('func rand() uint64', 'mapRand()'),
    skip('func legacy_fastrand() uint32', 'uint32(programRand())'),
    skip('func legacy_fastrandn(n uint32) uint32', 'uint32(programRand() >> 32 * uint64(n) >> 32)'),
    skip('func legacy_fastrand64() uint64', 'programRand()'),
  ],
  'os/tempfile.go': [ownRandomStream],
  'math/rand/rand.go': [ownRandomStream],
  'math/rand/v2/rand.go': [ownRandomStream],
  'runtime/mgc.go': [['gcController.init(readGOGC(), readGOMEMLIMIT())', 'gcController.init(-1, 2<<30)']],
  'runtime/mgcscavenge.go': [skip('func (s *scavengerState) wake()')],
  'runtime/mfinal.go': [skip('func SetFinalizer(obj any, finalizer any)')],
  'runtime/mcleanup.go': [skip('func AddCleanup[T, S any](ptr *T, cleanup func(S), arg S) Cleanup', 'Cleanup{}')],

  // A response gets the stack of its handler.
  'net/http/server.go': [begin('func (w *response) WriteHeader(code int)', 'noteResponse()')],

  // A stack grows slowly in WebAssembly, and each goroutine of net/http would need that.
  'runtime/stack.go': [
    ['var startingStackSize uint32 = fixedStack', 'var startingStackSize uint32 = 16 << 10'],
    skip('func gcComputeStartingStackSize()'),
    skip('func shrinkstack(gp *g)'),
  ],
}

/** An edit does not fit the source of this Go. */
export class UnknownSource extends Error {}

/** The texts of the changed and added files, by their paths. `source` is the directory of the standard library. */
export function editedLibrary(source: string): Map<string, string> {
  const changed = Object.entries(edits).map(([file, own]): [string, string] => [
    join(source, file),
    own.reduce((text, edit) => edited(text, edit, file), readFileSync(join(source, file), 'utf8')),
  ])
  const added = ['net/http', 'runtime', 'sync', 'syscall', 'time'].map((name): [string, string] => [
    join(source, name, 'faultline.go'),
    overlayFile(`${basename(name)}.go`),
  ])
  return new Map([...changed, ...added])
}

export function overlayFile(name: string): string {
  return readFileSync(goFile(`overlay/${name}`), 'utf8')
}

/** The path of a file in Go that the package has. */
export function goFile(name: string): string {
  return fileURLToPath(new URL(`cluster/runtimes/nodejs/go/${name}`, packageRoot))
}

function edited(text: string, [pattern, replacement]: Edit, file: string): string {
  const count = typeof pattern === 'string' ? text.split(pattern).length - 1 : text.match(pattern)?.length
  if (count !== 1) throw new UnknownSource(file)
  return text.replace(pattern, replacement)
}
