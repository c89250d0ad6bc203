/** Disk space that a running campaign sets aside, so that its summaries can still say that the disk is full. */
import { randomBytes } from 'node:crypto'
import { appendFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { summaryFiles } from '../../results/text/run/of-run.ts'

const reserveFile = '.reserve'

/** For the pages, and for the growth of the summaries between two writes. */
const spareBytes = 128 << 10

/** Files are replaced one at a time, so the reserve holds a second copy of the largest. */
export function growReserve(dir: string): void {
  const sizeOf = (file: string): number => statSync(join(dir, file), { throwIfNoEntry: false })?.size ?? 0
  try {
    const missing = sizeOf(summaryFiles.json) + spareBytes - sizeOf(reserveFile)
    // A file system may compress zeros.
    if (missing > 0) appendFileSync(join(dir, reserveFile), randomBytes(missing))
  } catch {
    // A smaller reserve may still suffice, and no result is lost yet.
  }
}

export function freeReserve(dir: string): void {
  try {
    rmSync(join(dir, reserveFile))
  } catch {
    // There is no reserve, or the next write reports what is wrong with the directory.
  }
}
