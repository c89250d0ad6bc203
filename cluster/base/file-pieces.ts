/** Reads files that may be too long for one string (512 MB): histories, traces and logs. */
import { constants } from 'node:buffer'
import { closeSync, openSync, readSync } from 'node:fs'
import { StringDecoder } from 'node:string_decoder'

const chunkBytes = 1 << 16
/** The length of a longer line is measured before more of it is kept. */
const longLineLength = 1 << 24

/**
 * Returns the text of a file in pieces. Each but the last ends with a line break; the last has none and may be empty.
 * Throws a `RangeError` at a line that is too long for one string. With a small `maxLength`, a longer line instead
 * loses some of its text after that length.
 */
export function* filePieces(path: string, maxLength = Number.POSITIVE_INFINITY): Generator<string> {
  const file = openSync(path, 'r')
  try {
    const buffer = Buffer.allocUnsafe(chunkBytes)
    const decoder = new StringDecoder()
    let unfinished = ''
    let offset = 0
    for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer)) {
      const text = decoder.write(buffer.subarray(0, length))
      const end = text.lastIndexOf('\n') + 1
      if (end > 0) yield unfinished + text.slice(0, end)
      const wasShort = unfinished.length < longLineLength
      if (end > 0) unfinished = text.slice(end)
      else if (unfinished.length < maxLength) unfinished += text
      offset += length
      const room = constants.MAX_STRING_LENGTH - unfinished.length - chunkBytes
      if (wasShort && unfinished.length >= longLineLength && !endsWithin(file, { offset, room })) {
        throw new RangeError(`${path} has a line of more than 512 MB`)
      }
    }
    yield unfinished + decoder.end()
  } finally {
    closeSync(file)
  }
}

/** Returns the lines of a file, as `split('\n')` would. Of a line that is longer than `maxLength`, only the beginning. */
export function* fileLines(path: string, maxLength = Number.POSITIVE_INFINITY): Generator<string> {
  for (const piece of filePieces(path, maxLength)) {
    for (const line of (piece.endsWith('\n') ? piece.slice(0, -1) : piece).split('\n')) yield line.slice(0, maxLength)
  }
}

/** Whether the line at this offset ends within `room` bytes. */
function endsWithin(file: number, { offset, room }: { readonly offset: number; readonly room: number }): boolean {
  const buffer = Buffer.allocUnsafe(chunkBytes)
  for (let read = 0; read < room; ) {
    const length = readSync(file, buffer, 0, chunkBytes, offset + read)
    if (length === 0 || buffer.subarray(0, length).includes('\n')) return true
    read += length
  }
  return false
}
