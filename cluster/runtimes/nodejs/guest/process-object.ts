/** Gives each program its own `process`, although all run in one thread. */

import { constants } from 'node:os'
import { resolve } from 'node:path'
import { PassThrough, Writable } from 'node:stream'
import { format, parseEnv } from 'node:util'
import { scratchVariable } from '../../../base/scratch.ts'
import { stopSignals } from '../../../machine/processes/process-tree.ts'
import { Directory } from '../machine/files.ts'
import { binding, builtin, errno, resetAsyncContext } from './internals.ts'
import { exited, type Process } from './process.ts'
import { refuse } from './refusals.ts'
import { type Original, outside, ownedByProcess, perProgram, replace } from './replace.ts'

export function separateProcessObjects(): void {
  // The tester must not create these streams from simulated handles.
  void [process.stdout, process.stderr]
  perProgram(process, 'argv', ({ options: { program } }) => [
    process.execPath,
    program?.script,
    ...(program?.args ?? []),
  ])
  perProgram(process, 'execArgv', () => [])
  perProgram(process, 'env', environmentOf)
  // The environment is a proxy, which V8 cannot clone.
  const clone: Original = replace(globalThis, 'structuredClone', (_self, value: unknown, ...more: unknown[]) =>
    clone(value === process.env ? { ...process.env } : value, ...more),
  )
  perProgram(process, 'pid', (self) => self.options.pid)
  perProgram(process, 'ppid', () => 1)
  perProgram(process, 'title', () => 'node')
  perProgram(process, 'stdin', standardInput)
  perProgram(process, 'stdout', (self) => output(self, 1))
  perProgram(process, 'stderr', (self) => output(self, 2))
  perProgram(process, '_events', () => Object.assign(Object.create(null), { newListener: checkSignal }))
  perProgram(process, '_eventsCount', () => 1)
  perProgram(process, '_maxListeners', () => undefined)
  perProgram(process, 'finalization', finalizationOf)
  separateReports()
  separateSourceMaps()
  replace(process, '_rawDebug', (_self, ...given: unknown[]) => void process.stderr.write(`${format(...given)}\n`))
  replace(process, 'cwd', (self) => self.cwd)
  replace(process, 'chdir', (self, path: string) => {
    if (!(self.machine.files.find(resolve(self.cwd, path)) instanceof Directory))
      throw Object.assign(new Error(`ENOENT: no such file or directory, chdir '${path}'`), { code: 'ENOENT' })
    self.cwd = resolve(self.cwd, path)
  })
  replace(process, 'umask', (self, mask: number | string = self.umask) => {
    const { umask } = self
    self.umask = typeof mask === 'string' ? Number.parseInt(mask, 8) : mask
    return umask
  })
  replace(process, 'loadEnvFile', (_self, path: string = '.env') => {
    const text = builtin<typeof import('node:fs')>('node:fs').readFileSync(path, 'utf8')
    for (const [name, value] of Object.entries(parseEnv(text))) process.env[name] ??= value
  })
  // The original calls the listeners, and then `reallyExit`.
  const { exit: exitWithListeners } = process
  perProgram(process, 'exit', (self) => (...given: Parameters<typeof process.exit>) => {
    if (self.isDead) throw exited
    exitWithListeners(...given)
  })
  perProgram(process, '_exiting', () => false)
  replace(process, 'reallyExit', exit)
  perProgram(process, 'reallyExit') // `signal-exit` replaces it during each write of `write-file-atomic`.
  separateCaptureCallbacks()
  replace(process, 'abort', (self) => signalItself(self, 'SIGABRT', { isForced: true }))
  replace(process, 'kill', (self, pid: number, signal: unknown = 'SIGTERM') => {
    if (self.options.program && Number(pid) === self.options.pid && signal !== 0) return signalItself(self, signal)
    if (signal !== 0) refuse(self, 'sends a signal')
    // Programs ask in this way whether the owner of a lock file is alive.
    if (!self.options.host.pids.has(Number(pid))) throw Object.assign(new Error('kill ESRCH'), { code: 'ESRCH' })
    return true
  })
  // Node.js calls this for errors in promise jobs, and for rejections that no listener has handled.
  replace(process, '_fatalException', (self, error: unknown, isRejection: boolean) => {
    self.fail(error, isRejection ? 'unhandledRejection' : 'uncaughtException')
    resetAsyncContext()
    return true
  })
  // Libraries sleep in this way.
  replace(Atomics, 'wait', (self, array: Int32Array, at: number, value: number, ms: number = Infinity) => {
    if (array[at] !== value) return 'not-equal'
    self.block(Number.isFinite(ms) ? Math.round(ms * 1000) : refuse(self, 'waits for a thread'))
    return 'timed-out'
  })
  replace(binding('util'), 'sleep', (self, ms: number) => self.block(ms * 1000))
}

/** The originals throw for an argument that is no function, before they change anything. */
function separateCaptureCallbacks(): void {
  const { codes } = builtin<{ codes: { ERR_UNCAUGHT_EXCEPTION_CAPTURE_ALREADY_SET: new () => Error } }>(
    'internal/errors',
  )
  replace(process, 'hasUncaughtExceptionCaptureCallback', (self) => self.capture !== null)
  const set: Original = replace(process, 'setUncaughtExceptionCaptureCallback', (self, capture: Process['capture']) => {
    if (capture !== null && typeof capture !== 'function') set(capture)
    if (capture && self.capture) throw new codes.ERR_UNCAUGHT_EXCEPTION_CAPTURE_ALREADY_SET()
    self.capture = capture
  })
  const add: Original = replace(process, 'addUncaughtExceptionCaptureCallback', (self, capture: Original) => {
    if (typeof capture !== 'function') add(capture)
    self.addedCaptures.unshift(capture)
  })
}

/** The garbage collector must stay invisible, so each registered object lives as long as its process. */
function finalizationOf(self: Process): object {
  type Finalization = { createFinalization(): Record<string, Original> }
  const methods = builtin<Finalization>('internal/process/finalization').createFinalization()
  const kept = new Set<unknown>()
  self.onDeath(() => kept.clear())
  const keeping = (method: Original) => (object: unknown, callback: unknown) => {
    kept.add(object)
    return method(object, callback)
  }
  return Object.fromEntries(Object.entries(methods).map(([name, method]) => [name, keeping(method)]))
}

/** The parts of a diagnostic report that are the same in each run. Packages read them to identify the C library. */
const constantInReport = /^(header|sharedObjects|glibc\w+|\w+Versions?|release|arch|platform|wordSize|os[A-Z]\w+)$/

/** The settings of a program have no effect, so no report is written to the real disk. */
function separateReports(): void {
  const { report } = process
  perProgram(process, 'report', (self) => {
    const guarded = (part: object): object =>
      new Proxy(part, {
        get(target, name) {
          if (Object.hasOwn(target, name) && !constantInReport.test(String(name)))
            refuse(self, `reads ${String(name)} of process.report.getReport()`)
          const value = Reflect.get(target, name)
          return name === 'header' ? guarded(value) : value
        },
      })
    return { ...report, getReport: () => guarded(outside(() => report.getReport())) }
  })
}

/** Node.js maps the stack traces of the whole thread, so no program can switch that off for the others. */
function separateSourceMaps(): void {
  perProgram(process, 'sourceMapsEnabled', ({ options }) => options.program?.launcher !== undefined)
  const enable: Original = replace(process, 'setSourceMapsEnabled', (_self, isEnabled: unknown) => {
    if (isEnabled !== false) enable(isEnabled)
    Reflect.set(process, 'sourceMapsEnabled', isEnabled)
  })
}

function exit(self: Process, exitCode?: number): never {
  self.exit(exitCode ?? 0)
  throw exited
}

/** No process can handle these signals, so Node.js rejects a listener. */
function checkSignal(name: unknown): void {
  if (name !== 'SIGKILL' && name !== 'SIGSTOP') return
  const details = { errno: errno('EINVAL'), code: 'EINVAL', syscall: 'uv_signal_start' }
  throw Object.assign(new Error('uv_signal_start EINVAL'), details)
}

/** Libraries raise a signal again when they have handled it, so that the process dies of it. */
function signalItself(self: Process, given: unknown, { isForced = false } = {}): true {
  const name = [...stopSignals, ...(['SIGKILL', 'SIGABRT'] as const)].find(
    (each) => given === each || given === constants.signals[each],
  )
  if (name === undefined) refuse(self, 'sends a signal')
  if (!isForced && process.listenerCount(name) > 0) self.signal(name)
  else self.dieOf(name)
  if (self.isDead) throw exited
  return true
}

/** The variables with which a process starts. */
export function variablesOf({ cwd, machine, options }: Process): Record<string, unknown> {
  const named = machine.hostname !== undefined && { HOSTNAME: machine.hostname }
  const all = { ...outside(() => ({ ...process.env })), PWD: cwd, ...named, ...options.program?.env }
  return Object.fromEntries(Object.entries(all).filter(([name, value]) => value !== null && name !== scratchVariable))
}

function environmentOf(self: Process): object {
  return new Proxy(variablesOf(self), { set: (target, name, value) => Reflect.set(target, name, String(value)) })
}

/** As on real processes, the input never ends, so a program that reads it stays alive. */
export const standardInput = ownedByProcess((self) => {
  const input = new PassThrough()
  self.resources.add({ hasRef: () => input.readableFlowing === true || input.listenerCount('readable') > 0 })
  return Object.assign(input, { fd: 0, ref: () => input, unref: () => input })
})

function output(self: Process, fd: number): Writable {
  const stream = new Writable({
    write(bytes: Buffer, _encoding, done) {
      if (!self.isDead) self.options.onOutput(fd, bytes)
      done()
    },
  })
  return Object.assign(stream, { fd })
}
