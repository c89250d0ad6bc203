/** A failpoint is a disk call of a simulated store, the store's functions above it, and the role of its node. */
import * as v from 'valibot'
import { type Fields, names, object, oneOf, type Schema } from '../base/schema.ts'
import type { DiskImpairment } from './disk.ts'
import type { NodeId } from './operation.ts'
import type { Stack } from './stacks.ts'

/** `open` creates or empties a file. */
export const failpointCalls = ['open', 'read', 'write', 'truncate', 'sync', 'rename', 'remove'] as const

/** A role is what the node has last reported. `node`: the store does not report its leaders. */
export const failpointRoles = ['leader', 'non-leader', 'starting', 'node'] as const

const failpointFields = {
  call: oneOf(failpointCalls),
  /** Relative to the node's directory, which is `.` itself, or else to the project. A `*` stands for a counter or a random part, and alone for any file. */
  file: v.string(),
  /** The innermost one comes first. Empty if a library or a stream makes the call in a later callback. */
  functions: names,
  role: oneOf(failpointRoles),
}

/** A failpoint names no line, so a plan still finds it after an edit of the store. */
export interface Failpoint extends Fields<typeof failpointFields> {}
export const failpointSchema: Schema<Failpoint> = object(failpointFields)

/** The faults that can wait for a failpoint, and the calls that each can strike. */
export const struckCalls = {
  'disk:error': failpointCalls,
  'disk:sync': ['sync'],
  'disk:full': ['write'],
  'disk:stall': ['read', 'write', 'truncate', 'sync', 'rename'],
  'disk-step:kill': failpointCalls,
  'disk-step:power': failpointCalls,
} satisfies Record<string, readonly Failpoint['call'][]>

export type FailpointFaultName = keyof typeof struckCalls

/** A call on a file that a node has made or changed. */
export interface StoreCall {
  readonly node: NodeId
  readonly call: Failpoint['call']
  readonly file: string
  readonly stack: Stack | undefined
  /** The call holds up the whole process, and not only a promise or a goroutine. */
  readonly isBlocking: boolean
  readonly isOfDirectory: boolean
}

/** The death of a node has `crashPoint` as its name. */
export type Strike = DiskImpairment | { readonly dies: 'before' | 'after'; readonly crashPoint: string }

export interface OfferedStrike {
  /** An impairment aims at the next call of that kind, and lasts until `disk.heal`. */
  readonly strike: Strike
  /** Must be called right before the damage is done. Returns false if its fault has ended, or has struck another call. */
  take(): boolean
}

/** Called when a call begins. A call in the background takes effect later. */
export type CallObserver = (call: StoreCall) => OfferedStrike | undefined

export interface FailpointControl {
  /** `undefined` removes the observer. */
  watch(observer: CallObserver | undefined): void
}

export const anyFile = '*'

/** Equal for two failpoints that are the same. */
export function failpointKey({ call, file, functions, role }: Failpoint): string {
  return [role, call, file, ...functions].join('\n')
}

const roleTexts: Readonly<Record<Failpoint['role'], string>> = {
  leader: 'at a leader',
  'non-leader': 'at a non-leader',
  starting: 'at a starting node',
  node: 'at a node',
}

/** ``sync of `wal` in `save` ← `becomeFollower` ``, without the role. */
export function callText({ call, file, functions }: Failpoint, nth = 1): string {
  const callers = functions.map((name) => `\`${name}\``).join(' ← ')
  const what = `${call === 'remove' ? 'removal' : call}${nth > 1 ? ` number ${nth}` : ''}`
  return `${what} of ${file === '.' ? 'the directory' : file === anyFile ? 'a file' : `\`${file}\``}${callers && ` in ${callers}`}`
}

export function roleText({ role }: Failpoint): string {
  return roleTexts[role]
}
