/** The system calls that change a file by its path, and the seccomp filter that hands them to the watcher. */
import { constants } from 'node:fs'

/** `link` is the source of a hard link, and `replace` the target of a rename. The flags decide the effect of `open`. */
export type Effect = 'open' | 'write' | 'attributes' | 'create' | 'remove' | 'replace' | 'link'

/** The numbers are positions among the arguments of the call. */
export interface Operand {
  readonly effect: Effect
  /** The descriptor from which a relative path starts. Default: the working directory. */
  readonly from?: number
  /** Absent if the call changes the file of the descriptor. */
  readonly path?: number
  readonly flags?: number
  /** The flags of a call that has none. */
  readonly implied?: number
}

type Row = readonly [name: string, x64: number, arm64: number | undefined, ...operands: Operand[]]

const { O_CREAT, O_RDWR, O_TRUNC, O_WRONLY } = constants
export const writingFlags = O_WRONLY | O_RDWR | O_TRUNC
export const atNoFollow = 0x100

const plain = (effect: Effect, path = 0): Operand => ({ effect, path })
const at = (effect: Effect, from = 0): Operand => ({ effect, from, path: from + 1 })
const ofFile = plain('attributes')
const ofLink: Operand = { ...ofFile, implied: atNoFollow }
const ofDescriptor: Operand = { effect: 'attributes', from: 0 }

const rows: readonly Row[] = [
  ['open', 2, undefined, { ...plain('open'), flags: 1 }],
  ['creat', 85, undefined, { ...plain('open'), implied: O_CREAT | O_WRONLY }],
  ['openat', 257, 56, { ...at('open'), flags: 2 }],
  ['openat2', 437, 437, at('open')],
  ['truncate', 76, 45, plain('write')],
  ['bind', 49, 200, plain('create', 1)],
  ['mkdir', 83, undefined, plain('create')],
  ['mkdirat', 258, 34, at('create')],
  ['mknod', 133, undefined, plain('create')],
  ['mknodat', 259, 33, at('create')],
  ['symlink', 88, undefined, plain('create', 1)],
  ['symlinkat', 266, 36, at('create', 1)],
  ['link', 86, undefined, plain('link'), plain('create', 1)],
  ['linkat', 265, 37, { ...at('link'), flags: 4 }, at('create', 2)],
  ['rename', 82, undefined, plain('remove'), plain('replace', 1)],
  ['renameat', 264, 38, at('remove'), at('replace', 2)],
  ['renameat2', 316, 276, at('remove'), at('replace', 2)],
  ['rmdir', 84, undefined, plain('remove')],
  ['unlink', 87, undefined, plain('remove')],
  ['unlinkat', 263, 35, at('remove')],
  ['chmod', 90, undefined, ofFile],
  ['fchmod', 91, 52, ofDescriptor],
  ['fchmodat', 268, 53, at('attributes')],
  ['fchmodat2', 452, 452, { ...at('attributes'), flags: 3 }],
  ['chown', 92, undefined, ofFile],
  ['fchown', 93, 55, ofDescriptor],
  ['lchown', 94, undefined, ofLink],
  ['fchownat', 260, 54, { ...at('attributes'), flags: 4 }],
  ['utime', 132, undefined, ofFile],
  ['utimes', 235, undefined, ofFile],
  ['futimesat', 261, undefined, at('attributes')],
  ['utimensat', 280, 88, { ...at('attributes'), flags: 3 }],
  ['setxattr', 188, 5, ofFile],
  ['lsetxattr', 189, 6, ofLink],
  ['fsetxattr', 190, 7, ofDescriptor],
  ['removexattr', 197, 14, ofFile],
  ['lremovexattr', 198, 15, ofLink],
  ['fremovexattr', 199, 16, ofDescriptor],
  ['io_uring_setup', 425, 425],
  ['io_uring_enter', 426, 426],
]

const isArm = process.arch === 'arm64'
export const seccompCall = isArm ? 277 : 317

/** By their numbers on this processor. */
export const calls: ReadonlyMap<number, { readonly name: string; readonly operands: readonly Operand[] }> = new Map(
  rows.flatMap(([name, x64, arm64, ...operands]) => {
    const number = isArm ? arm64 : x64
    return number === undefined ? [] : [[number, { name, operands }] as const]
  }),
)

/** The instructions of a classic BPF program. It lets an `open` for reading pass. See `seccomp(2)`. */
export function filterProgram(): bigint[] {
  if (!isArm && process.arch !== 'x64') throw new Error(`the system calls of ${process.arch} are unknown`)
  const instruction = (code: number, value: number, skipsIfFalse = 0): bigint =>
    (BigInt(value) << 32n) | BigInt((skipsIfFalse << 24) | code)
  const load = (offset: number): bigint => instruction(0x20, offset)
  const ifEqual = (value: number, then: bigint[]): bigint[] => [instruction(0x15, value, then.length), ...then]
  const [allow, notify] = [instruction(0x06, 0x7fff_0000), instruction(0x06, 0x7fc0_0000)]
  const ifWriting = (flags: number) => [
    load(16 + 8 * flags),
    instruction(0x45, writingFlags | O_CREAT, 1),
    notify,
    allow,
  ]
  const tests = [...calls].flatMap(([number, { operands }]) => {
    const flags = operands.find(({ effect }) => effect === 'open')?.flags
    return ifEqual(number, flags === undefined ? [notify] : ifWriting(flags))
  })
  return [load(4), ...ifEqual(isArm ? 0xc000_00b7 : 0xc000_003e, [load(0), ...tests]), allow]
}
