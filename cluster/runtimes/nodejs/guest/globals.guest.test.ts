/**
 * Each global of Node.js and each function of `process` is simulated for each node, or refused by name. So are the members
 * of the globals that have state. A new one fails here until it has a row.
 */
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { Machines } from './machines.ts'
import { onTwo } from './programs.fixture.ts'

/** These keep no state, and use neither a clock nor I/O. Or their results are the same for all processes of a machine. */
const stateless =
  `AbortController AggregateError Array ArrayBuffer AsyncDisposableStack BigInt BigInt64Array BigUint64Array
  Boolean Buffer ByteLengthQueuingStrategy CountQueuingStrategy Crypto CryptoKey CustomEvent DOMException DataView
  DisposableStack Error EvalError EventTarget Float16Array Float32Array Float64Array Function Infinity Int16Array
  Int32Array Int8Array Iterator JSON Map NaN Number Object Performance PerformanceEntry PerformanceObserverEntryList
  PerformanceResourceTiming Promise Proxy QuotaExceededError RangeError ReadableByteStreamController ReadableStream
  ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableStreamDefaultController ReadableStreamDefaultReader
  ReferenceError Reflect RegExp Set SharedArrayBuffer Storage String SuppressedError Symbol SyntaxError TextDecoder
  TextDecoderStream TextEncoder TextEncoderStream TransformStream TransformStreamDefaultController TypeError URIError
  URLPattern URLSearchParams Uint16Array Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakSet WritableStream
  WritableStreamDefaultController WritableStreamDefaultWriter atob btoa decodeURI decodeURIComponent encodeURI
  encodeURIComponent escape eval isFinite isNaN parseFloat parseInt structuredClone undefined unescape
  navigator.language navigator.languages navigator.platform navigator.userAgent performance.onresourcetimingbufferfull
  process._linkedBinding process._startProfilerIdleNotifier process._stopProfilerIdleNotifier process.getegid
  process.geteuid process.getgid process.getgroups process.getuid`.split(/\s+/)

/**
 * The names, a function body, and the JSON of its result. Two nodes run it, and each must get that result. It begins in
 * the first virtual millisecond, and can use `id`, and `hour()` to let an hour pass.
 */
const simulated: readonly (readonly [names: string, body: string, result: unknown])[] = [
  ['global globalThis', 'global.count = (globalThis.count ?? 0) + 1; await hour(); return count', 1],
  ['sessionStorage', 'sessionStorage.setItem(id, 1); await hour(); return sessionStorage.length', 1],
  ['localStorage', 'return typeof localStorage', 'undefined'],
  [
    'navigator Navigator',
    'navigator.id = id; await hour(); return navigator instanceof Navigator && navigator.id === id',
    true,
  ],
  ['navigator.hardwareConcurrency', 'return navigator.hardwareConcurrency', 2],
  ['console', 'console.timeStamp(); console.id = id; await hour(); return console.id === id', true],
  [
    'setTimeout clearTimeout',
    'clearTimeout(setTimeout(process.abort, 1)); await hour(); return hours(performance.now())',
    1,
  ],
  [
    'setInterval clearInterval',
    'let n = 0; const timer = setInterval(() => n++, 1e6); await hour(); clearInterval(timer); return n',
    3,
  ],
  [
    'setImmediate clearImmediate',
    'clearImmediate(setImmediate(process.abort)); await new Promise(setImmediate); return isOwn()',
    true,
  ],
  ['queueMicrotask', 'await new Promise(queueMicrotask); return isOwn()', true],
  ['AbortSignal', 'const signal = AbortSignal.timeout(3e6); await hour(); return signal.aborted', true],
  ['Date', 'const start = Date.now(); await hour(); return hours(new Date() - start)', 1],
  ['Temporal', 'await hour(); return Temporal.Now.instant().epochMilliseconds - Date.now()', 0],
  [
    'Intl',
    "const { format } = new Intl.DateTimeFormat('en', { timeStyle: 'long' }); await hour(); return format() === format(Date.now())",
    true,
  ],
  ['Event', "await hour(); return hours(new Event('a').timeStamp)", 1],
  [
    'File Blob',
    "await hour(); const file = new File(['a'], 'b'); return [file.lastModified - Date.now(), await file.text(), isOwn()]",
    [0, 'a', true],
  ],
  [
    'CompressionStream DecompressionStream',
    "const packed = new Blob(['a']).stream().pipeThrough(new CompressionStream('gzip')); return [await new Response(packed.pipeThrough(new DecompressionStream('gzip'))).text(), isOwn()]",
    ['a', true],
  ],
  [
    'fetch FormData Headers Request Response',
    "const server = require('http').createServer((_, response) => response.end(id)).listen(0).unref(); const response = await fetch('http://localhost:' + server.address().port); return response instanceof Response && (await response.text()) === id",
    true,
  ],
  [
    'WebSocket CloseEvent ErrorEvent MessageEvent',
    "const socket = new WebSocket('ws://localhost:7000'); const [event] = await require('events').once(socket, 'close'); return event instanceof CloseEvent && isOwn()",
    true,
  ],
  [
    'WeakRef FinalizationRegistry',
    'const weak = new WeakRef({}); new FinalizationRegistry(process.abort).register({}); await hour(); return weak.deref()',
    {},
  ],
  ['Atomics', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 36e5); return hours(performance.now())', 1],
  ['WebAssembly', 'await WebAssembly.instantiate(new Uint8Array([0, 97, 115, 109, 1, 0, 0, 0])); return isOwn()', true],
  [
    'performance performance.now performance.timeOrigin',
    'await hour(); return hours(Date.now() - performance.timeOrigin - performance.now())',
    0,
  ],
  ['performance.eventLoopUtilization', 'await hour(); return hours(performance.eventLoopUtilization().idle)', 1],
  [
    'performance.nodeTiming performance.toJSON',
    'await hour(); return hours(performance.toJSON().nodeTiming.duration)',
    1,
  ],
  [
    'PerformanceMark performance.mark performance.getEntries performance.getEntriesByName',
    "const mark = performance.mark('a'); await hour(); return [mark instanceof PerformanceMark, performance.getEntries().length, performance.getEntriesByName('a').length]",
    [true, 1, 1],
  ],
  [
    'PerformanceMeasure performance.measure performance.getEntriesByType',
    "performance.mark('a'); await hour(); performance.measure('b', 'a'); return performance.getEntriesByType('measure').map((each) => each instanceof PerformanceMeasure && hours(each.duration))",
    [1],
  ],
  [
    'performance.clearMarks performance.clearMeasures',
    "performance.mark(id); performance.mark('a'); performance.measure('b'); await hour(); performance.clearMarks(id); performance.clearMeasures(); return performance.getEntries().map(({ name }) => name)",
    ['a'],
  ],
  [
    'performance.markResourceTiming performance.clearResourceTimings performance.setResourceTimingBufferSize',
    "performance.setResourceTimingBufferSize(1); performance.clearResourceTimings(); performance.markResourceTiming({}, 'a'); return performance.getEntries()",
    [],
  ],
  [
    'PerformanceObserver',
    "return new PerformanceObserver(process.abort).observe({ entryTypes: ['gc'] }) ?? null",
    null,
  ],
  [
    'process',
    'process.env.ID = id; process.setMaxListeners(process.pid); await hour(); return process.env.ID === id && process.getMaxListeners() === process.pid',
    true,
  ],
  [
    'process.cwd process.chdir',
    "require('fs').mkdirSync('a'); process.chdir('a'); await hour(); return process.cwd().endsWith(id + '/a')",
    true,
  ],
  ['process.umask', 'return process.umask(0)', 0o022],
  [
    'process.loadEnvFile',
    "require('fs').writeFileSync('.env', 'ID=' + id); process.loadEnvFile(); await hour(); return process.env.ID === id",
    true,
  ],
  [
    'process.uptime process.hrtime',
    'const start = process.hrtime(); await hour(); return [process.uptime(), process.hrtime(start)[0]].map((s) => hours(s * 1000))',
    [1, 1],
  ],
  [
    'process.cpuUsage process.threadCpuUsage process.resourceUsage',
    'return [process.cpuUsage().user, process.threadCpuUsage().user, process.resourceUsage().userCPUTime]',
    [0, 0, 0],
  ],
  [
    'process.memoryUsage process.availableMemory process.constrainedMemory',
    'return [process.memoryUsage().rss, process.availableMemory(), process.constrainedMemory()]',
    [8e7, 2 ** 32, 0],
  ],
  [
    'process.getActiveResourcesInfo process._getActiveHandles process._getActiveRequests',
    'return [process.getActiveResourcesInfo(), process._getActiveHandles(), process._getActiveRequests()].flat()',
    [],
  ],
  [
    'process.nextTick process._tickCallback',
    'process._tickCallback(); await new Promise(process.nextTick); return isOwn()',
    true,
  ],
  [
    'process.ref process.unref',
    'const timer = setTimeout(process.abort, 1); process.ref(timer); process.unref(timer); return timer.hasRef()',
    false,
  ],
  [
    'process.emitWarning',
    "const seen = []; process.on('warning', ({ message }) => seen.push(message === id)); await hour(); process.emitWarning(id); await hour(); return seen",
    [true],
  ],
  ['process.openStdin', 'return process.openStdin().pause().fd', 0],
  ['process._rawDebug', "process._rawDebug('%d', 1); process.exit()", 1],
  [
    'process.exit process.reallyExit',
    "process.on('exit', () => process.reallyExit(console.log(1))); process.exit()",
    1,
  ],
  ['process.abort', 'console.log(1); process.abort()', 1],
  [
    'process.kill',
    "process.on('SIGTERM', () => console.log(1)); process.kill(process.pid); await hour(); process.exit()",
    1,
  ],
  [
    'process.binding process.getBuiltinModule',
    "process.getBuiltinModule('fs').writeFileSync('a', id); return process.binding('fs').existsSync('a')",
    true,
  ],
  [
    'process.setSourceMapsEnabled',
    'const before = process.sourceMapsEnabled; process.setSourceMapsEnabled(true); return [before, process.sourceMapsEnabled]',
    [false, true],
  ],
  [
    'process.setUncaughtExceptionCaptureCallback process.hasUncaughtExceptionCaptureCallback process._fatalException',
    'const seen = [process.hasUncaughtExceptionCaptureCallback()]; process.setUncaughtExceptionCaptureCallback((error) => seen.push(error === id)); queueMicrotask(() => { throw id }); await hour(); return seen',
    [false, true],
  ],
  [
    'process.addUncaughtExceptionCaptureCallback',
    'const seen = []; process.addUncaughtExceptionCaptureCallback((error) => seen.push(error === id) > 0); setTimeout(() => { throw id }); await hour(); return seen',
    [true],
  ],
  [
    'process.finalization.register process.finalization.registerBeforeExit process.finalization.unregister',
    'const { finalization } = process; finalization.register({ id }, (own) => console.log(own.id === id)); finalization.registerBeforeExit(process, process.abort); finalization.unregister(process); await hour(); process.exit()',
    true,
  ],
  [
    'process.report.getReport',
    'const before = process.report.compact; process.report.compact = true; return [before, process.report.getReport().header.arch === process.arch]',
    [false, true],
  ],
]

/** Two nodes get different results from these expressions, and the same ones in each run of a seed. */
const random: Readonly<Record<string, string>> = { Math: 'Math.random()', crypto: 'crypto.randomUUID()' }

const refused: readonly (readonly [names: string, body: string, words: string])[] = [
  ['navigator.locks', "navigator.locks.request('a', () => 0)", 'uses navigator.locks'],
  ['navigator.locks', "require('worker_threads').locks.query()", 'uses navigator.locks'],
  ['BroadcastChannel', "new BroadcastChannel('a')", 'uses a BroadcastChannel'],
  ['BroadcastChannel', "new (require('worker_threads').BroadcastChannel)('a')", 'uses a BroadcastChannel'],
  ['MessageChannel MessagePort', 'new MessageChannel().port1.postMessage(1)', 'uses a MessageChannel'],
  ['SubtleCrypto', "crypto.subtle.digest('SHA-1', new Uint8Array(1))", 'uses asynchronous cryptography'],
  ['URL', 'URL.createObjectURL(new Blob([]))', 'uses URL.createObjectURL'],
  ['Atomics', 'Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0)', 'waits for a thread'],
  ['WebAssembly', 'WebAssembly.compileStreaming(new Response())', 'uses WebAssembly.compileStreaming'],
  ['WebAssembly', 'WebAssembly.instantiateStreaming(new Response())', 'uses WebAssembly.instantiateStreaming'],
  ['PerformanceObserver', "new PerformanceObserver(() => 0).observe({ type: 'mark' })", 'uses a PerformanceObserver'],
  ['performance.timerify', 'performance.timerify(() => 0)', 'uses performance.timerify'],
  ['process.dlopen', "process.dlopen({}, 'a.node')", 'loads the native addon'],
  ['process.report.writeReport', "process.report.writeReport(__dirname + '/report')", 'writes a diagnostic file'],
  ['process.report.getReport', 'process.report.getReport().libuv', 'reads libuv of process.report'],
  ['process.execve', "process.execve(__dirname + '/none')", 'starts a child process'],
  // The real functions would reject these calls, which lack their arguments.
  ['process._kill', 'process._kill()', 'sends a signal'],
  ['process._debugProcess', 'process._debugProcess()', 'controls a debugger'],
  ['process._debugEnd', 'process._debugEnd()', 'controls a debugger'],
  ...['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups'].map(
    (name) => [`process.${name}`, `process.${name}()`, 'changes its user'] as const,
  ),
]

/** A program that prints the names. */
const listing = `const members = (path, owner) => Object.getOwnPropertyNames(owner).map((name) => path + '.' + name)
  const functions = (path, owner) => Object.keys(owner).filter((name) => !/^std/.test(name) && typeof owner[name] === 'function').map((name) => path + '.' + name)
  console.log([
    Object.getOwnPropertyNames(globalThis),
    functions('process', process),
    functions('process.report', process.report),
    functions('process.finalization', process.finalization),
    members('navigator', Navigator.prototype),
    members('performance', Performance.prototype),
  ].flat().filter((name) => !name.endsWith('.constructor')).join(' '))`

const real = execFileSync(process.execPath, ['--input-type=module'], { input: listing, encoding: 'utf8' })
  .trim()
  .split(' ')

/** Releases of Node.js 26 differ in a few names. */
const exists = ([names]: readonly [string, ...unknown[]]): boolean =>
  names.split(' ').some((name) => real.includes(name))

const programOf = (body: string): Record<string, string> => ({
  'main.cjs': `const id = process.argv[2], isOwn = () => process.argv[2] === id, hours = (ms) => Math.round(ms / 36e5)
    const hour = () => new Promise((resolve) => setTimeout(resolve, 36e5))
    ;(async () => { ${body} })().then((result) => console.log(JSON.stringify(result)))`,
})

test('each name has a row', () => {
  const listed = [
    ...stateless,
    ...Object.keys(random),
    ...[...simulated, ...refused].flatMap(([names]) => names.split(' ')),
  ]
  expect(real.length).toBeGreaterThan(200)
  expect(real.filter((name) => !listed.includes(name))).toEqual([])
})

test('a node has each name', async () => {
  const [names = ''] = await onTwo({ 'main.cjs': listing })
  expect(real.filter((name) => !names.split(' ').includes(name))).toEqual([])
})

test.each(simulated.filter(exists))('%s: simulated for each node', async (_names, body, result) => {
  expect(await onTwo(programOf(body))).toEqual([JSON.stringify(result), JSON.stringify(result)])
})

test.each(Object.entries(random))('%s: drawn from the seed for each node', async (_name, expression) => {
  const draw = () => onTwo(programOf(`return ${expression}`), new Machines('7'))
  const first = await draw()
  expect([new Set(first).size, await draw()]).toEqual([2, first])
})

test.each(refused.filter(exists))('%s: `%s` is refused', async (_names, body, words) => {
  await expect(onTwo(programOf(body))).rejects.toThrow(new RegExp(`^n1 ${words}.* at /.*/main.cjs:3$`))
})
