/** Follows a value through the files of one node. */
import type { DiskStep, FileCall, Instant } from '../../../../cluster/interfaces/tape.ts'
import type { Holding } from '../../../store/trail.ts'
import { type Change, Files } from '../evidence/files.ts'
import type { Finder } from '../evidence/finder.ts'
import { compare } from '../evidence/messages.ts'
import { pathText } from '../evidence/rows.ts'

export interface OnDisk {
  /** The first write that put the value into each file. */
  readonly writes: readonly FileCall[]
  readonly synced: Instant | undefined
  /** The change that removed its last copy, if no file has it at the end. */
  readonly removal: Change | undefined
  readonly files: readonly Holding[]
}

/** A write may complete a value that an earlier one began. */
const marginBytes = 200

/** `from` is the call of the operation that wrote the value. */
export function onDisk(steps: readonly DiskStep[], from: Instant, { countIn }: Finder): OnDisk {
  const files = new Files()
  /** By inode: the files that have the value, and since when. */
  const holders = new Map<number, Instant>()
  const named = (): [string, number][] => [...files.inodes].filter(([, inode]) => holders.has(inode))
  const writes: FileCall[] = []
  let synced: Instant | undefined
  let removal: Change | undefined
  for (const step of steps) {
    const held = holders.size === 0 ? [] : named()
    const isAppend = step.type === 'write' && step.offset >= files.contentOf(step.inode).length
    const changes = files.apply(step)
    if (compare(step.at, from) < 0) continue
    for (const change of changes) {
      const { at, inode } = change
      const since = holders.get(inode)
      if (change.type === 'sync' && since && compare(since, change.began) < 0) synced ??= at
      if (!['write', 'truncate', 'damage'].includes(change.type) || (isAppend && since)) continue
      const content = files.contentOf(inode)
      const changed =
        change.type === 'write' && !since
          ? content.subarray(
              Math.max(0, change.offset - marginBytes),
              change.offset + change.bytes.length + marginBytes,
            )
          : content
      // The margin may cut a command, so the whole file decides.
      if (countIn(changed) === 0 || (changed.length < content.length && countIn(content) === 0)) holders.delete(inode)
      else if (since === undefined) {
        holders.set(inode, at)
        if (change.type === 'write') writes.push(change)
      }
    }
    if (held.length > 0 && named().length === 0)
      removal = changes.find(({ path }) => held.some(([name]) => name === path)) ?? changes[0]
  }
  const holdings = named().map(([path, inode]) => ({ path: pathText(path), times: countIn(files.contentOf(inode)) }))
  return { writes, synced, removal: holdings.length === 0 ? removal : undefined, files: holdings }
}
