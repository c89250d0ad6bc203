/** Decides one waiting system call of a node. Its paths are resolved as that process sees them. */

import { accessSync, constants, existsSync, lstatSync, readFileSync, readlinkSync, readSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { openedFile } from '../../base/open-file.ts'
import { atNoFollow, calls, type Effect, type Operand, writingFlags } from './calls.ts'
import { mayChange, type WriteRule } from './write-rule.ts'

export interface Request {
  readonly pid: number
  readonly number: number
  readonly args: readonly bigint[]
}

export type Observation =
  /** `folder` is the path itself for a new folder, and otherwise the one above it. */
  | { readonly type: 'refused'; readonly path: string; readonly folder: string }
  /** A rename or link fails, because only the node sees the two paths on different mounts. */
  | { readonly type: 'crossing'; readonly from: string; readonly to: string }
  /** The path is unknown, because the kernel hides the memory of the process, or because the call is in a ring. */
  | { readonly type: 'unseen'; readonly why: 'memory' | 'io_uring' }

/** Without an error, the kernel performs the call. */
export interface Decision {
  readonly error?: 'EACCES' | 'EINVAL' | 'ENOENT'
  readonly observation?: Observation
}

/** `path` has one character for each byte, because a name need not be UTF-8. */
interface Target {
  readonly effect: Exclude<Effect, 'open'>
  readonly path: string
  readonly exists: boolean
}

const { O_CREAT, O_EXCL, O_NOFOLLOW, W_OK } = constants
const [atWorkingDirectory, atFollow, unixFamily, pathOnly, mostLinks] = [-100, 0x400, 1, 0o10000000, 40]

/** Python and npm do without these caches if they cannot write them. */
const optionalCache = /\/(__pycache__|\.npm)(\/|$)/

const unseen = (why: 'memory' | 'io_uring'): Decision => ({ error: 'EACCES', observation: { type: 'unseen', why } })

/** An invalid address or path is left to the kernel, which fails on it too. */
export function decide(request: Request, rule: WriteRule): Decision {
  try {
    return decideByPaths(request, rule)
  } catch {
    return isHidden(request.pid) ? unseen('memory') : {}
  }
}

function isHidden(pid: number): boolean {
  try {
    return withOpen(`/proc/${pid}/mem`, 0, () => false)
  } catch (error) {
    return ['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')
  }
}

/**
 * A ring may read, write and sync open files. The kernel lists the waiting entries only of a ring with an array of indexes.
 * Linux before 6.6 refuses any other ring too, so liburing and libuv have a fallback.
 */
function decideOnRing({ args: [ring, parameters = 0n, , flags = 0n], pid }: Request, name: string): Decision {
  const [hasPollingThread, hasNoArray, isRegistered] = [2, 1 << 16, 16n]
  if (name === 'io_uring_setup') {
    const kind = memoryAt(pid, parameters).readUInt32LE(8)
    if (kind & hasNoArray) return { error: 'EINVAL' }
    return kind & hasPollingThread ? unseen('io_uring') : {}
  }
  const usesPath = /opcode:(OPENAT|RENAMEAT|UNLINKAT|MKDIRAT|SYMLINKAT|LINKAT|F?SETXATTR)/
  return flags & isRegistered || usesPath.test(readFileSync(`/proc/${pid}/fdinfo/${ring}`, 'utf8'))
    ? unseen('io_uring')
    : {}
}

function decideByPaths(request: Request, rule: WriteRule): Decision {
  const { name = '', operands = [] } = calls.get(request.number) ?? {}
  if (name.startsWith('io_uring')) return decideOnRing(request, name)
  const targets = operands.flatMap((operand) => targetOf(request, name, operand) ?? [])
  if (targets.some(({ effect, exists }) => effect === 'create' && exists)) return {}
  const refused = targets.find(
    ({ effect, path }) => !mayChange(rule, { path: textOf(path), isOfName: isOfName(effect) }),
  )
  if (refused === undefined) return crossingOf(request.pid, targets)
  const isMissing = ({ effect, exists, path }: Target): boolean =>
    effect === 'create' || effect === 'replace' ? !existsSync(viewOf(request.pid, dirname(path))) : !exists
  if (targets.some(isMissing)) return { error: 'ENOENT' }
  const path = textOf(refused.path)
  if (optionalCache.test(path) || !isPermitted(refused)) return { error: 'EACCES' }
  const folder = name.startsWith('mkdir') ? path : dirname(path)
  return { error: 'EACCES', observation: { type: 'refused', path, folder } }
}

/** Returns `undefined` if the call changes no file. */
function targetOf({ args, pid }: Request, name: string, operand: Operand): Target | undefined {
  const numberAt = (at?: number) => (at === undefined ? undefined : Number(BigInt.asIntN(32, args[at] ?? 0n)))
  const address = operand.path === undefined ? 0n : (args[operand.path] ?? 0n)
  let bytes = address === 0n ? Buffer.alloc(0) : memoryAt(pid, address)
  if (name === 'bind') {
    if (bytes.readUInt16LE() !== unixFamily || bytes[2] === 0) return undefined
    bytes = bytes.subarray(2, numberAt(2))
  }
  const [given = ''] = bytes.toString('latin1').split('\0', 1)
  const from = numberAt(operand.from) ?? atWorkingDirectory
  if (given === '' && (from === atWorkingDirectory || operand.effect === 'open')) return undefined
  const base = from === atWorkingDirectory ? '/proc/self/cwd' : `/proc/self/fd/${from}`
  const flags =
    name === 'openat2' ? memoryAt(pid, args[2] ?? 0n).readInt32LE() : (numberAt(operand.flags) ?? operand.implied ?? 0)
  const followsLast = given === '' || (given.endsWith('/') && !isOfName(operand.effect)) || follows(operand, flags)
  const path = resolved(pid, given.startsWith('/') ? given : `${base}/${given}`, followsLast)
  const exists = lstatSync(viewOf(pid, path), { throwIfNoEntry: false }) !== undefined
  if (operand.effect !== 'open') return { effect: operand.effect, path, exists }
  if (flags & O_CREAT && (flags & O_EXCL || !exists)) return { effect: 'create', path, exists }
  return flags & writingFlags ? { effect: 'write', path, exists } : undefined
}

/** Whether the call follows a link at the end of its path. */
function follows({ effect }: Operand, flags: number): boolean {
  if (effect === 'open') return !(flags & (O_EXCL | O_NOFOLLOW))
  if (effect === 'link') return (flags & atFollow) !== 0
  return !isOfName(effect) && !(flags & atNoFollow)
}

function isOfName(effect: Effect): boolean {
  return !['open', 'write', 'attributes'].includes(effect)
}

/** Replaces the links in a path. A descriptor of a deleted file leads nowhere, so its path stays in `/proc`. */
function resolved(pid: number, given: string, followsLast: boolean): string {
  const names = given.split('/').filter(Boolean)
  let [path, links] = ['/', 0]
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    path = join(path, name).replace(/^\/proc\/thread-self$/, '/proc/self')
    if (path === '/proc/self' || (names.length === 0 && !followsLast)) continue
    if (!lstatSync(viewOf(pid, path), { throwIfNoEntry: false })?.isSymbolicLink() || ++links > mostLinks) continue
    const target = readlinkSync(viewOf(pid, path), 'latin1')
    if (names.length === 0 && path.startsWith('/proc/') && target.endsWith(' (deleted)')) break
    names.unshift(...target.split('/').filter(Boolean))
    path = target.startsWith('/') ? '/' : dirname(path)
  }
  return path
}

function crossingOf(pid: number, targets: readonly Target[]): Decision {
  const [from = '', to = from] = targets.map(({ path }) => path)
  const [source, target] = [dirname(from), dirname(to)]
  if (source === target || mountOf(viewOf(pid, source)) === mountOf(viewOf(pid, target))) return {}
  if (!targets[0]?.exists || realMountOf(source) !== realMountOf(target)) return {}
  return { observation: { type: 'crossing', from: textOf(from), to: textOf(to) } }
}

function realMountOf(path: string): string | undefined {
  return existsSync(bytesOf(path)) ? mountOf(bytesOf(path)) : realMountOf(dirname(path))
}

function mountOf(path: Buffer): string | undefined {
  return withOpen(path, pathOnly, (fd) => /mnt_id:.*/.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8'))?.[0])
}

/** A write that the file's permissions forbid fails without faultline too. */
function isPermitted({ effect, path }: Target): boolean {
  try {
    if (effect !== 'attributes') accessSync(bytesOf(isOfName(effect) ? dirname(path) : path), W_OK)
    return true
  } catch {
    return false
  }
}

/** The bytes at an address, as many as the longest path has. */
function memoryAt(pid: number, address: bigint): Buffer {
  const bytes = Buffer.allocUnsafe(4096)
  return bytes.subarray(
    0,
    withOpen(`/proc/${pid}/mem`, 0, (fd) => readSync(fd, bytes, 0, bytes.length, address)),
  )
}

function withOpen<Result>(path: string | Buffer, flags: number, use: (fd: number) => Result): Result {
  using file = openedFile(path, flags)
  return use(file.fd)
}

/** The path under which this process reaches a file of another one. */
function viewOf(pid: number, path: string): Buffer {
  return bytesOf(`/proc/${pid}${path.startsWith('/proc/self/') ? path.slice('/proc/self'.length) : `/root${path}`}`)
}

function bytesOf(path: string): Buffer {
  return Buffer.from(path, 'latin1')
}

function textOf(path: string): string {
  return bytesOf(path).toString()
}
