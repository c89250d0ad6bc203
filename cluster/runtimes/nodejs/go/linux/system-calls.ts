/** The system calls of Linux that a Go program can make. Any other one ends the simulation, and is named. */
import { constants } from 'node:os'
import { hostnameOf } from '../../guest/dns.ts'
import { exited, type Process } from '../../guest/process.ts'
import { refuse } from '../../guest/refusals.ts'
import { StackTaker } from '../../guest/stack-taker.ts'
import { bootedUs, wallUs } from '../../guest/time.ts'
import { descriptorCalls } from './descriptor-calls.ts'
import { fileCalls } from './file-calls.ts'
import { type Arguments, failure, type Kernel, pending, resultOf, type SystemCall, succeed } from './kernel.ts'
import { mappingCalls } from './mappings.ts'
import { nameCalls } from './name-calls.ts'
import { type CallName, callNumbers } from './numbers.ts'
import { socketCalls } from './socket-calls.ts'

const { SIGHUP, SIGINT, SIGKILL, SIGTERM, SIGQUIT, SIGABRT, SIGSTOP, SIGTSTP } = constants.signals
const openFilesLimit = 1 << 20
const succeeds: SystemCall = () => 0
const pid: SystemCall = ({ self }) => self.options.pid
const refused =
  (what: string): SystemCall =>
  ({ self }) =>
    refuse(self, what)
/** Go and its libraries try these calls first, and have a complete fallback for older kernels. */
const missing: SystemCall = () => failure('ENOSYS')

const processCalls = {
  getpid: pid,
  gettid: pid,
  getppid: () => 1,
  getpgid: pid,
  getuid: succeeds,
  geteuid: succeeds,
  getgid: succeeds,
  getegid: succeeds,
  getgroups: succeeds,
  sched_yield: succeeds,
  mlockall: succeeds,
  setrlimit: succeeds,
  getrlimit: ({ memory }, [, limits]) => succeed(memory.setFields(limits, [openFilesLimit, openFilesLimit])),
  prlimit64: ({ memory }, [, , , limits]) =>
    succeed(limits > 0 && memory.setFields(limits, [openFilesLimit, openFilesLimit])),
  getrusage: ({ memory }, [, usage]) => succeed(memory.view(usage, 144).fill(0)),
  sysinfo({ memory }, [info]) {
    memory.setFields(info, [bootedUs / 1e6, 0, 0, 0, 2 ** 33, 2 ** 32, 0, 0, 0, 0, 1, 0, 0, 1])
    return 0
  },
  umask({ self }, [mask]) {
    const before = self.umask
    self.umask = mask & 0o777
    return before
  },
  uname({ memory, self }, [address]) {
    const fields = ['Linux', hostnameOf(self), '6.1.0', '#1', 'x86_64', '(none)']
    memory.view(address, 65 * fields.length).fill(0)
    for (const [at, text] of fields.entries()) memory.bytes.write(text, address + 65 * at, 64)
    return 0
  },
  getrandom: ({ memory, self }, [address, length]) => fillRandom(self, memory.view(address, length)),
  clock_gettime({ memory, self }, [clock, address]) {
    const isWall = clock === 0 || clock === 5
    const us = Math.floor(isWall ? wallUs(self) : bootedUs + self.uptimeUs)
    return succeed(memory.setFields(address, [Math.floor(us / 1e6), (us % 1e6) * 1000]))
  },
  nanosleep(kernel, [time]) {
    const { caller, memory, self } = kernel
    self.at(self.uptimeUs + memory.int64(time) * 1e6 + Math.ceil(memory.int64(time + 8) / 1000), () =>
      kernel.complete(caller, 0),
    )
    return pending
  },
  kill(kernel, [target, signal]) {
    const { self } = kernel
    if (signal === 0) return self.options.host.pids.has(target) ? 0 : failure('ESRCH')
    if (target !== self.options.pid || signal === SIGSTOP || signal === SIGTSTP) refuse(self, 'sends a signal')
    if (signal === SIGKILL) dieOfSignal(self, signal)
    else kernel.raise(signal)
    return 0
  },
  respond: ({ caller, responders }) => succeed(StackTaker.active && responders.set(caller, StackTaker.active.stack())),
  clone: refused('starts a child process'),
  clone3: refused('starts a child process'),
  execve: refused('starts a child process'),
  inotify_init1: refused('watches a file'),
  epoll_create1: refused('uses its own epoll'),
  copy_file_range: missing,
  sendfile: missing,
  splice: () => failure('EINVAL'),
  pidfd_open: missing,
  statx: missing,
  faccessat2: missing,
  openat2: missing,
} satisfies Partial<Record<CallName, SystemCall>>

const byName: Record<CallName, SystemCall> = {
  ...processCalls,
  ...descriptorCalls,
  ...fileCalls,
  ...nameCalls,
  ...mappingCalls,
  ...socketCalls,
}
const byNumber = new Map<number, SystemCall>(
  Object.entries(byName).map(([name, call]) => [callNumbers[name as CallName], call]),
)

export function systemCall(kernel: Kernel, number: number, given: Arguments): number {
  const call = byNumber.get(number) ?? refuse(kernel.self, `makes the system call of ${kernel.callingFunction()}`)
  return resultOf(() => call(kernel, given))
}

/** The action of Go's runtime for a signal that the program has not asked for. It ignores most. */
export function dieOfSignal(self: Process, signal: number): void {
  const [name] = Object.entries(constants.signals).find(([, number]) => number === signal) ?? []
  if (signal === SIGQUIT || signal === SIGABRT) self.exit(2)
  else if ([SIGHUP, SIGINT, SIGKILL, SIGTERM].includes(signal)) self.dieOf(name as NodeJS.Signals)
  if (self.isDead) throw exited
}

export function fillRandom({ random }: Process, bytes: Buffer): number {
  for (let at = 0; at < bytes.length; at++) bytes[at] = random.uint32()
  return bytes.length
}
