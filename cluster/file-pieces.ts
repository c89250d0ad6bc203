/** Reads files that may be too long for one string (512 MB): histories, traces and logs. */
import { closeSync, openSync, readSync } from 'node:fs'
import { StringDecoder } from 'node:string_decoder'

const chunkBytes = 1 << 16

/** Returns the text of a file in pieces. Each but the last ends with a line break; the last has none and may be empty. */
export function* filePieces(path: string): Generator<string> {
  const file = openSync(path, 'r')
  try {
    const buffer = Buffer.allocUnsafe(chunkBytes)
    const decoder = new StringDecoder()
    let unfinished = ''
    for (let length = readSync(file, buffer); length > 0; length = readSync(file, buffer)) {
      const text = decoder.write(buffer.subarray(0, length))
      const end = text.lastIndexOf('\n') + 1
      if (end > 0) yield unfinished + text.slice(0, end)
      unfinished = end > 0 ? text.slice(end) : unfinished + text
    }
    yield unfinished + decoder.end()
  } finally {
    closeSync(file)
  }
}

/** Returns the lines of a file, as `split('\n')` would. */
export function* fileLines(path: string): Generator<string> {
  for (const piece of filePieces(path)) yield* (piece.endsWith('\n') ? piece.slice(0, -1) : piece).split('\n')
}
