/** Measures the space of stored files, and compresses those that would grow in an archive. */
import { createReadStream, createWriteStream, existsSync, lstatSync, readdirSync, rmSync, type Stats } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { constants, createGzip } from 'node:zlib'

const blockBytes = 512
const chunkBytes = 1 << 20

/** The space below a path, on disk or after an archive has filled the holes of its files, whichever is more. */
export function bytesOf(path: string): number {
  return entriesBelow(path).reduce((sum, { stats }) => sum + Math.max(stats.size, stats.blocks * blockBytes), 0)
}

/** `2.5 MB`, `10.0 GB`. */
export function sizeText(bytes: number): string {
  return bytes < 1e9 ? `${(bytes / 1e6).toFixed(1)} MB` : `${(bytes / 1e9).toFixed(1)} GB`
}

/**
 * Replaces each file of a run's stopped nodes that is mostly holes by `NAME.gz`. Three nodes of etcd take 1 MB on disk, but
 * 384 MB after `tar`. A file that cannot be replaced stays, and counts with its whole length.
 */
export async function compressSparseFiles(run: string): Promise<void> {
  for (const { path, stats } of entriesBelow(join(run, 'nodes'))) {
    const packed = `${path}.gz`
    const isSparse = stats.isFile() && stats.size > chunkBytes + 2 * stats.blocks * blockBytes
    if (!isSparse || existsSync(packed)) continue
    try {
      await pipeline(
        createReadStream(path, { highWaterMark: chunkBytes }),
        createGzip({ strategy: constants.Z_RLE }),
        createWriteStream(packed, { mode: stats.mode }),
      )
      rmSync(path)
    } catch {
      if (existsSync(packed)) rmSync(packed)
    }
  }
}

/** Follows no links. Leaves out what has just been removed or cannot be read. */
function entriesBelow(path: string): { readonly path: string; readonly stats: Stats }[] {
  try {
    const stats = lstatSync(path)
    const names = stats.isDirectory() ? readdirSync(path) : []
    return [{ path, stats }, ...names.flatMap((name) => entriesBelow(join(path, name)))]
  } catch {
    return []
  }
}
