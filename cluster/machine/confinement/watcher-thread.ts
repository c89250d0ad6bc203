/**
 * The thread that answers the waiting calls of all nodes of a cluster. See `seccomp_unotify(2)`. Each launcher sends its
 * settings and its listener over a socket. The thread ends when that socket is closed, and no confined process is left.
 */
import { constants } from 'node:os'
import { workerData } from 'node:worker_threads'
import type { LaunchSettings, WatcherSetup } from './confinement.ts'
import { decide } from './decide.ts'
import { call, checked, messageOf, structOf } from './libc.ts'

const { closing, port, socket }: WatcherSetup = workerData
const [receiveCall, sendResponse, isWaiting, setFlags] = [0xc050_2100, 0xc018_2101, 0x4008_2102, 0x4008_2104]
const [unixFamily, packets, closeOnExec, receivedCloseOnExec, readable] = [1, 5, 0o2000000, 0x4000_0000, 1]
/** The tester cannot exit while this thread is in a call. */
const pollMs = 50
/** A node may repeat a refused write without end. */
const mostObservations = 100

const ends = Buffer.alloc(8)
checked('socketpair', call('socketpair', unixFamily, packets | closeOnExec, 0, ends))
/** The listeners with the settings of their launchers, and the socket with none. */
const open = new Map<number, LaunchSettings | undefined>([[ends.readInt32LE(0), undefined]])
const reported = new Map<string, Set<string>>()
Atomics.store(socket, 0, ends.readInt32LE(4))
Atomics.notify(socket, 0)

while (open.size > 0) {
  if (Atomics.exchange(closing, 0, 0) === 1) call('close', ends.readInt32LE(4))
  const entries = [...open]
  const polled = structOf(...entries.map(([fd]) => (BigInt(readable) << 32n) | BigInt(fd)))
  if (call('poll', polled, entries.length, pollMs) <= 0) continue
  for (const [at, [fd, settings]] of entries.entries()) {
    const events = polled.readUInt16LE(8 * at + 6)
    if (events & readable && settings) answer(fd, settings)
    else if (events !== 0 && (settings || !accept(fd))) {
      call('close', fd)
      open.delete(fd)
    }
  }
}

/** Returns false at the end of the socket. */
function accept(fd: number): boolean {
  const payload = Buffer.allocUnsafe(1 << 17)
  const { control, header } = messageOf(payload)
  const length = checked('recvmsg', call('recvmsg', fd, header, receivedCloseOnExec))
  if (length === 0) return false
  const listener = control.readInt32LE(16)
  call('ioctl', listener, setFlags, 1) // Since Linux 6.6, the caller's processor switches to this thread at once.
  open.set(listener, JSON.parse(payload.toString('utf8', 0, length)))
  return true
}

/** Reports before it responds, so the tester knows of a refusal before any of its consequences. */
function answer(listener: number, settings: LaunchSettings): void {
  const notice = Buffer.alloc(80)
  if (call('ioctl', listener, receiveCall, notice) < 0) return // The caller was interrupted.
  const args = Array.from({ length: 6 }, (_none, at) => notice.readBigUInt64LE(32 + 8 * at))
  const decision = decide({ pid: notice.readUInt32LE(8), number: notice.readInt32LE(16), args }, settings.rule)
  const { error, observation } = settings.isTrusted && decision.observation?.type === 'unseen' ? {} : decision
  // The files in /proc of a process that has died meanwhile are hidden too.
  if (observation && call('ioctl', listener, isWaiting, notice) === 0) {
    const seen = reported.getOrInsert(observation.type, new Set())
    const { size } = seen
    if (size < mostObservations && seen.add(JSON.stringify(observation)).size > size)
      port.postMessage({ ...observation, node: settings.node })
  }
  const goesOn = 1n << 32n
  const result = error ? BigInt.asUintN(32, BigInt(-constants.errno[error])) : goesOn
  call('ioctl', listener, sendResponse, structOf(notice.readBigUInt64LE(0), 0, result))
}
