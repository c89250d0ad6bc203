/**
 * Lets the kernel cut a write short. `strace` can fail a call, but cannot change its length. So the limit on the size of
 * files, `RLIMIT_FSIZE`, is lowered while the write is held back. The node is frozen until the limit is lifted again, so no
 * other write meets it.
 */
import { readFileSync } from 'node:fs'
import { execaSync } from '../../../base/lazy-packages.ts'
import { type DiskAim, type DiskHit, keptBytes } from '../../../interfaces/disk.ts'
import { type HeldWrite, sizeOf } from './space.ts'
import { unlessGone } from './threads.ts'

export type ShortWrite = Pick<DiskHit, 'offset' | 'askedBytes' | 'keptBytes'>

/**
 * Must be called while the write is held back. Returns the function that lifts the limit after the call, and says whether the
 * write was short. The part within the file is always kept. A write that bypasses the page cache stays whole. So do
 * `sendfile` and `splice`, in which the kernel would try the rest, and kill the process with SIGXFSZ.
 */
export function shorten(write: HeldWrite, aim: DiskAim): (() => ShortWrite | undefined) | undefined {
  const { bytes, file, offset, path, thread } = write
  const limits = unlessGone(() => readFileSync(`/proc/${thread}/limits`, 'latin1')) ?? ''
  const [, oldLimit] = /^Max file size +(\w+)/m.exec(limits) ?? []
  const oldSize = sizeOf(path)
  if (bytes === undefined || oldLimit === undefined || oldSize === undefined || file.isDirect) return undefined
  const kept = Math.max(keptBytes(bytes, aim), oldSize - offset)
  if (kept === 0 || kept >= bytes) return undefined
  const setLimit = (limit: string): unknown =>
    execaSync('prlimit', ['--pid', thread, `--fsize=${limit}:`], { reject: false })
  setLimit(String(offset + kept))
  return () => {
    setLimit(oldLimit)
    return sizeOf(path) === offset + kept ? { offset, askedBytes: bytes, keptBytes: kept } : undefined
  }
}
