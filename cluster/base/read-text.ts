/** Reads the small files that users write: definitions, plans, reproducers and known issues. */

import { readSync } from 'node:fs'
import { openedFile } from './open-file.ts'

export interface TextOptions {
  /** The class of the errors. */
  readonly Refusal?: new (
    message: string,
  ) => Error
  readonly maxMegabytes?: number
}

/** Throws a `Refusal` if the file is unreadable, too large or not UTF-8. The caller's message names the file. */
export function readText(path: string, { Refusal = Error, maxMegabytes = 64 }: TextOptions = {}): string {
  const maxBytes = maxMegabytes * 1e6
  let bytes: Buffer
  try {
    bytes = firstBytes(path, maxBytes + 1)
  } catch (error) {
    throw new Refusal(error instanceof Error ? error.message : String(error))
  }
  if (bytes.length > maxBytes) throw new Refusal(`this file has more than ${maxMegabytes} MB, which is the limit`)
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    throw new Refusal('this file is not UTF-8; save it as UTF-8')
  }
}

/** A pipe or a device has no size, and may never end. */
function firstBytes(path: string, count: number): Buffer {
  using file = openedFile(path)
  const chunks: Buffer[] = []
  for (let length = 0; length < count;) {
    const chunk = Buffer.allocUnsafe(1 << 16)
    const read = readSync(file.fd, chunk)
    if (read === 0) break
    chunks.push(chunk.subarray(0, read))
    length += read
  }
  return Buffer.concat(chunks)
}
