/**
 * Confines this process, and replaces it by a command. All its descendants stay confined.
 * Usage: node launcher.ts SETTINGS COMMAND…
 */
import { existsSync, openSync, statSync, writeSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { constants } from 'node:os'
import { filterProgram, seccompCall } from './calls.ts'
import type { LaunchSettings } from './confinement.ts'
import { call, checked, messageOf, structOf } from './libc.ts'
import { outermost } from './write-rule.ts'

const [text = '', ...command] = process.argv.slice(2)
const { enforcement, rule, socket }: LaunchSettings = JSON.parse(text)

flushCompileCache()
try {
  const roots = outermost(rule.roots).filter(existsSync)
  if (enforcement === 'Landlock') restrictTo(roots)
  else mountReadOnlyExcept(roots)
  const listener = listenToCalls()
  const sent = socket === undefined ? 0 : call('sendmsg', socket, messageOf(Buffer.from(text), listener).header, 0)
  call('close', listener) // With a listener that is never read, each write of this process would wait for ever.
  checked('sendmsg', sent)
  if (socket !== undefined) execute(socket)
} catch (error) {
  writeSync(2, `faultline: ${error instanceof Error ? error.message : error}\n`)
  call('_exit', 127)
}
call('_exit', 0) // An orderly exit of Node.js calls io_uring, which fails under a filter without a listener.

/** See `landlock(7)`. The rights are all that change files, up to truncation, which Linux 6.2 has added. */
function restrictTo(roots: readonly string[]): void {
  const [createRuleset, addRule, restrictSelf] = [444, 445, 446]
  const [ofFolder, ofFile, pathOnly] = [0b111_1111_1111_0010, 0b100_0000_0000_0010, 0o10000000]
  const ruleset = checked('Landlock of Linux 6.2', call('syscall', createRuleset, structOf(ofFolder), 8, 0))
  for (const root of roots) {
    const beneath = structOf(statSync(root).isDirectory() ? ofFolder : ofFile, openSync(root, pathOnly))
    checked(`Landlock for ${root}`, call('syscall', addRule, ruleset, 1, beneath, 0))
  }
  checked(
    'Landlock',
    withRight(() => call('syscall', restrictSelf, ruleset, 0)),
  )
}

/** Must run in a new mount namespace. The copies of the roots are taken first, so they stay writable. */
function mountReadOnlyExcept(roots: readonly string[]): void {
  if (roots.includes('/')) return
  const [openTree, moveMount, setAttributes] = [428, 429, 442]
  const [here, recursive, clone, closeOnExec, fromDescriptor] = [-100, 0x8000, 1, 0o2000000, 4]
  const directory = process.cwd()
  const copies = roots.map((root) => call('syscall', openTree, here, root, recursive | clone | closeOnExec))
  checked('mount_setattr', call('syscall', setAttributes, here, '/', recursive, structOf(1, 0, 0, 0), 32))
  for (const [at, root] of roots.entries())
    checked(root, call('syscall', moveMount, checked(root, copies[at] ?? -1), '', here, root, fromDescriptor))
  process.chdir(directory)
}

/** Returns the descriptor on which the calls arrive. Since Linux 5.19, a signal interrupts a call only until the watcher has it. */
function listenToCalls(): number {
  const [setFilter, newListener, keepsSpeculation, waitsKillably] = [1, 8, 4, 32]
  const program = filterProgram()
  const filter = structOf(program.length, structOf(...program))
  const install = (flags: number): number =>
    withRight(() => call('syscall', seccompCall, setFilter, newListener | keepsSpeculation | flags, filter))
  const listener = install(waitsKillably)
  return checked('seccomp', listener < 0 ? install(0) : listener)
}

/** A process without administrative rights must first give up gaining any, which `sudo` needs. */
function withRight(confine: () => number): number {
  const result = confine()
  if (result >= 0) return result
  const noNewPrivileges = 38
  call('prctl', noNewPrivileges, 1)
  return confine()
}

/** Undoes what Node.js and `Confinement.command` have changed in this process. */
function execute(socket: number): void {
  call('close', socket)
  const own = JSON.parse(process.env.FAULTLINE_HIDDEN ?? '{}')
  delete process.env.FAULTLINE_HIDDEN
  delete process.env.NODE_COMPILE_CACHE
  Object.assign(process.env, own)
  for (const name of ['SIGPIPE', 'SIGXFSZ'] as const) call('signal', constants.signals[name], 0)
  const setDescriptorFlags = 2
  for (const fd of [0, 1, 2]) call('fcntl', fd, setDescriptorFlags, 0)
  const words = structOf(...command.map((word) => Buffer.from(`${word}\0`)), 0)
  checked(`failed to execute ${command[0]}`, call('execvp', command[0] ?? '', words))
}
