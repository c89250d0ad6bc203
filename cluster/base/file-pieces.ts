/** Reads files that may be too long for one string (512 MB): histories, traces and logs. */

import { constants } from 'node:buffer'
import { readSync } from 'node:fs'
import { openedFile } from './open-file.ts'

const chunkBytes = 1 << 16

/**
 * Returns the text of a file in pieces. Each but the last ends with a line break; the last has none and may be empty.
 * Bytes that are not UTF-8 become U+FFFD, because a log with a few of them must stay readable.
 * Throws a `RangeError` at a line that is too long for one string. With a small `maxLength`, a longer line instead
 * loses some of its text after that length.
 */
export function* filePieces(path: string, maxLength = Number.POSITIVE_INFINITY): Generator<string> {
  using file = openedFile(path)
  const buffer = Buffer.allocUnsafe(chunkBytes)
  const decoder = new TextDecoder()
  let unfinished = ''
  for (let length = readSync(file.fd, buffer); length > 0; length = readSync(file.fd, buffer)) {
    const text = decoder.decode(buffer.subarray(0, length), { stream: true })
    if (unfinished.length + text.length > constants.MAX_STRING_LENGTH)
      throw new RangeError(`${path} has a line of more than 512 MB`)
    const end = text.lastIndexOf('\n') + 1
    if (end > 0) yield unfinished + text.slice(0, end)
    if (end > 0) unfinished = text.slice(end)
    else if (unfinished.length < maxLength) unfinished += text
  }
  yield unfinished + decoder.decode()
}

/** Returns the lines of a file, as `split('\n')` would. Of a line that is longer than `maxLength`, only the beginning. */
export function* fileLines(path: string, maxLength = Number.POSITIVE_INFINITY): Generator<string> {
  for (const piece of filePieces(path, maxLength)) {
    for (const line of (piece.endsWith('\n') ? piece.slice(0, -1) : piece).split('\n')) yield line.slice(0, maxLength)
  }
}
