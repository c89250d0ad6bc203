/**
 * The options of the `strace` that is attached to a node.
 *
 * `strace` has one filter of paths, `-P`, for what it prints and for what it changes. Only that filter tells a write to a
 * file from one to a socket. But it hides files that are created later, and calls without a path, such as `sync`. So it is
 * used only if a fault needs it.
 */

import type { CrashPoint } from '../../../interfaces/controls.ts'
import type { DiskHit } from '../../../interfaces/disk.ts'
import type { FileCall } from '../../../interfaces/disk-steps.ts'
import type { NodeEntry } from '../node-files.ts'

/** What a fault of the disk needs of `strace`. */
export interface Injection {
  readonly calls: readonly string[]
  readonly error?: 'eio' | 'enospc' | undefined
  /** Such as `delay_enter=1000`, in microseconds. */
  readonly delay?: string
  /** Calls that are only printed. */
  readonly seen?: readonly string[]
  readonly isFiltered: boolean
  /** Whether the filter leaves out this file. */
  spares?(file: NodeEntry): boolean
}

export interface TracerJob {
  readonly injection: Injection | undefined
  readonly point: CrashPoint | undefined
  /** The calls that power cuts must see; `undefined` in runs without them. */
  readonly watched: readonly string[] | undefined
  /** Whether the node may be killed at the steps of its disk work. Default: false. */
  readonly hasSteps?: boolean
}

/** `?`: the call does not exist on every kind of processor. */
const renames = ['?rename', '?renameat', 'renameat2']
const syncs = ['fsync', 'fdatasync']
/** These calls never write to a socket. */
export const fileWrites = ['pwrite64', 'pwritev', 'pwritev2']
const writes = ['write', 'writev', ...fileWrites]
const opens = ['?open', 'openat']

/** These calls copy from one descriptor to another, so the filter also matches if they send a file to a socket. */
export const streams = ['sendfile', 'splice']
/** Without the filter, a change of these calls would also hit messages. */
export const socketCalls = ['read', 'readv', 'write', 'writev', ...streams]
/** These calls need the disk as a write does, but no fault aims at them. */
export const otherChanges = ['fallocate', 'sync_file_range']

export const callsOf = {
  open: opens,
  read: ['read', 'readv', 'pread64', 'preadv', 'preadv2'],
  write: [...writes, 'copy_file_range'],
  truncate: ['truncate', 'ftruncate'],
  sync: [...syncs, 'msync'],
  rename: renames,
  remove: ['?unlink', 'unlinkat', '?rmdir'],
} satisfies Record<CallKind, readonly string[]>

type CallKind = NonNullable<DiskHit['call']>

const kinds = new Map(
  Object.entries(callsOf).flatMap(([kind, names]) => names.map((name) => [name.replace('?', ''), kind as CallKind])),
)

export function kindOf(name: string): CallKind | undefined {
  return kinds.get(name)
}

/** The calls that each crash point holds back. */
export const heldCalls: Partial<Record<CrashPoint, readonly string[]>> = {
  'before-write': writes,
  'before-sync': syncs,
  'after-sync': syncs,
  'before-rename': renames,
}

/**
 * The calls that are steps of disk work. Delaying `write` would also delay all messages. The moments around it are covered
 * by the end of the `open` before it and the beginning of the sync or rename after it.
 */
export const stepCalls: readonly { readonly kind: FileCall['kind']; readonly names: readonly string[] }[] = [
  { kind: 'open', names: opens },
  { kind: 'write', names: fileWrites },
  { kind: 'truncate', names: callsOf.truncate },
  { kind: 'sync', names: syncs },
  { kind: 'rename', names: renames },
  { kind: 'remove', names: callsOf.remove },
]

/**
 * `strace` cannot hold back a single call on request. Each step waits for a moment, in which the tester can kill
 * the node. Calls that programs make by the hundred wait least.
 */
const stepDelays: Readonly<Record<FileCall['kind'], string>> = {
  open: 'delay_exit=3000',
  write: 'delay_enter=3000',
  sync: 'delay_enter=10000',
  truncate: 'delay_enter=30000',
  rename: 'delay_enter=30000',
  remove: 'delay_enter=30000',
}

/** `strace` lets a held call continue after this time, so the node must be killed earlier. */
export const maxHoldUs = 1_000_000

/** Prints the path of each descriptor and no file contents. Paths are hexadecimal, so none can be mistaken for syntax. */
export const outputOptions = [
  '-f',
  '-qq',
  '-e',
  'signal=none',
  '-y',
  '-xx',
  '-s',
  '0',
  '-e',
  'abbrev=!io_submit,writev,pwritev,pwritev2',
]

/** For `../power/call-tape.ts`, after `outputOptions`: when each call began, how long it took, and the first bytes of a write. */
export const tapeOptions = ['-ttt', '-T', '-s', '4096']

/** Syncs through io_uring are invisible. Programs fall back to ordinary calls if the kernel seems to lack it. */
export const withoutIoUring = ['-e', 'inject=io_uring_setup:error=ENOSYS']

/** Whether the job needs `-P`. */
export function isFiltered({ injection, point }: TracerJob): boolean {
  return point === 'before-write' || injection?.isFiltered === true
}

/** All options but the paths and processes. Of two injections into one call, the later one applies. */
export function straceOptions(job: TracerJob): string[] {
  const { injection, point, watched = [] } = job
  const { calls: broken = [], delay = '', seen = [] } = injection ?? {}
  const held = (point && heldCalls[point]) ?? []
  const error = injection?.error && `error=${injection.error.toUpperCase()}`
  const hold = `${point === 'after-sync' ? 'delay_exit' : 'delay_enter'}=${maxHoldUs}`
  const inject = (calls: readonly string[], ...effects: readonly (string | undefined)[]): string[] =>
    calls.length === 0 ? [] : ['-e', `inject=${calls.join()}:${effects.filter(Boolean).join(':')}`]
  const brokenAndHeld = held.filter((call) => broken.includes(call))
  const steps = job.hasSteps ? stepCalls : []
  // A write after an `open` shows that a kill has come too late.
  const stepped = job.hasSteps ? [...steps.flatMap(({ names }) => names), ...writes] : []
  return [
    ...outputOptions,
    ...['-e', `trace=${[...new Set([...broken, ...seen, ...held, ...watched, ...stepped])].join()}`],
    ...(watched.length > 0 ? [...tapeOptions, ...withoutIoUring] : []),
    ...steps.flatMap(({ kind, names }) => inject(names, stepDelays[kind])),
    ...inject(broken, error, delay),
    ...inject(held, hold),
    ...inject(brokenAndHeld, error, delay.split('=')[0] === hold.split('=')[0] ? undefined : delay, hold),
  ]
}
