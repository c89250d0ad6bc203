/** Replays the disk calls of one node, to learn what its files held at each step and what it read at a start. */
import type { DiskState, DiskStep, FileCall, Instant } from '../../../../cluster/interfaces/tape.ts'
import { File } from '../../../../cluster/runtimes/nodejs/machine/files.ts'
import type { CallRow } from '../../../store/trail.ts'
import { after, compare, isWithin, lastOfEach, type RunData } from './messages.ts'
import { callRow, type Placed, pathText } from './rows.ts'

/** What a fault did to one file. A size is absent if the file did not exist. */
export interface Damage extends Omit<DiskState, 'type' | 'files'> {
  readonly type: 'damage'
  readonly path: string
  readonly inode: number
  readonly sizeBefore?: number
  readonly size?: number
}

export type Change = FileCall | Damage

export class Files {
  readonly inodes = new Map<string, number>()
  readonly #files = new Map<number, File>()

  contentOf(inode: number): Buffer {
    return this.#fileOf(inode).content
  }

  /** Returns a call as it is, and a state as its differences from the files before it. */
  apply(step: DiskStep): Change[] {
    if (step.type === 'state') return this.#replace(step)
    const { inode, path } = step
    if (step.type === 'create') this.inodes.set(path, inode)
    if (step.type === 'write') this.#fileOf(inode).write(step.bytes, step.offset)
    if (step.type === 'truncate') this.#fileOf(inode).resize(step.size)
    if (step.type === 'rename' || step.type === 'remove') this.inodes.delete(path)
    if (step.type === 'rename') this.inodes.set(step.to, inode)
    return [step]
  }

  #replace({ files, ...state }: DiskState): Damage[] {
    const old = new Map([...this.inodes].map(([path, inode]) => [path, { inode, bytes: this.contentOf(inode) }]))
    const now = new Map(files.map((file) => [file.path, file]))
    this.inodes.clear()
    this.#files.clear()
    for (const { path, inode, bytes } of files) {
      this.inodes.set(path, inode)
      this.#fileOf(inode).write(bytes, 0)
    }
    return [...new Set([...old.keys(), ...now.keys()])].flatMap((path): Damage[] => {
      const [was, is] = [old.get(path), now.get(path)]
      if (was && is && was.bytes.equals(is.bytes)) return []
      const sizes = { ...(was && { sizeBefore: was.bytes.length }), ...(is && { size: is.bytes.length }) }
      return [{ ...state, type: 'damage', path, inode: (is ?? was)?.inode ?? 0, ...sizes }]
    })
  }

  #fileOf(inode: number): File {
    return this.#files.getOrInsertComputed(inode, () => new File())
  }
}

export function stepsOf({ messages }: RunData, node: string, to: Instant): DiskStep[] {
  return (messages.tape.disk ?? []).filter((step) => step.node === node && isWithin(step.at, { to }))
}

/** All that was done to the files of a node, without its reads and lookups. */
export function changesOf(data: RunData, node: string, to: Instant): Change[] {
  const files = new Files()
  return stepsOf(data, node, to)
    .flatMap((step) => files.apply(step))
    .filter((change) => change.type !== 'read' && !isMiss(change))
}

export function isMiss(step: Change | DiskStep): boolean {
  return step.type === 'error' && step.code === 'ENOENT'
}

export function changeRow(change: Change, extras: Pick<CallRow, 'removesValue'> = {}): Placed {
  if (change.type !== 'damage') return callRow(change, extras)
  const { at, inode: _inode, path, ...damage } = change
  return { at: after(at.timeUs), row: { ...damage, timeUs: at.timeUs, path: pathText(path), ...extras } }
}

export interface Start {
  readonly node: string
  readonly at: Instant
  /** The files of an earlier process that this one has read, in the order of their last reads. */
  readonly read: DiskState['files']
  readonly unread: DiskState['files']
}

/** The last start of a node, if its disk was recorded. */
export function lastStartOf(data: RunData, node: string, to: Instant): Start | undefined {
  const steps = stepsOf(data, node, to)
  const start = steps.filter((step) => step.type === 'state').findLast(({ cause }) => cause === 'start')
  if (start === undefined) return undefined
  const reads = steps.flatMap((step) => (step.type === 'read' && compare(start.at, step.at) < 0 ? step : []))
  const read = lastOfEach(reads, ({ inode }) => inode).flatMap(
    ({ inode }) => start.files.find((file) => file.inode === inode) ?? [],
  )
  return {
    node,
    at: start.at,
    read,
    unread: start.files.filter(({ inode }) => !read.some((file) => file.inode === inode)),
  }
}

export function startRow({ at, node, read, unread }: Start, countIn?: (bytes: Uint8Array) => number): Placed {
  const files = read.map(({ path, bytes }) => ({
    path: pathText(path),
    size: bytes.length,
    ...(countIn && { times: countIn(bytes) }),
  }))
  const others = unread.slice(-3).map(({ path }) => pathText(path))
  return { at, row: { type: 'start', timeUs: at.timeUs, node, files, ...(others.length > 0 && { unread: others }) } }
}

/** The changes of one file, under any of its names, and of the files that had its name before. */
export function changesOfFile(changes: readonly Change[], file: Pick<Change, 'inode' | 'path'>): Change[] {
  return changes.filter(({ inode, path }) => path === file.path || (inode !== 0 && inode === file.inode))
}
