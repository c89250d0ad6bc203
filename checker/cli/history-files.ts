/** Reads the history at a path: a file, the standard input, or the folder of a run. */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { piecesOf, type ReportFile, readEtcdReport } from '../formats/etcd-report.ts'
import type { History, ReadOptions } from '../formats/events/history.ts'
import { type FormatName, guessFormat, readHistory } from '../formats/guess.ts'
import { decodeChunks, FormatError, piecesIn, type Text } from '../formats/text/text.ts'

/** Names of the history in the folder of a run: faultline's, Jepsen's, and the plain text of Jepsen and Maelstrom. */
const names = ['history.jsonl', 'history.edn', 'history.txt', 'jepsen.log']

export interface ReadHistory {
  readonly format: FormatName
  readonly history: History
}

/** Throws a `FormatError` for invalid contents, and an error of the file system if the file cannot be read. */
export function historyAt(path: string, format: FormatName | undefined, options: ReadOptions): ReadHistory {
  const isFolder = path !== '-' && statSync(path).isDirectory()
  const report = isFolder ? reportIn(path) : []
  if (report.length > 0)
    return { format: 'etcd-report', history: withNoteOfWatches(readEtcdReport(report, options), path) }
  const file = path === '-' ? 0 : openSync(isFolder ? fileIn(path) : path, 'r')
  try {
    return historyIn(textIn(file), format, options)
  } finally {
    if (file !== 0) closeSync(file)
  }
}

function historyIn(text: Text, format: FormatName | undefined, options: ReadOptions): ReadHistory {
  if (isBlank(text)) throw new FormatError('the file is empty', 1, 1)
  const known = format ?? guessFormat(text, options)
  if (known === undefined) throw new FormatError(unknownFormat, 1, 1)
  return { format: known, history: readHistory(text, known, options) }
}

const unknownFormat =
  'the format of this file is unknown. Any history can be written as one JSON object for each event: ' +
  '{"process":0,"type":"invoke","f":"write","key":"x","value":1}, and the same with the type ok, fail or info when the operation ends. A table (CSV) needs a header such as client,op,key,value,start,end'

/** The files of a report of etcd's robustness tests, one for each client. Empty if the folder is not such a report. */
function reportIn(folder: string): readonly ReportFile[] {
  const names = readdirSync(folder).map((client) => join(client, 'operations.json'))
  return names
    .filter((name) => existsSync(join(folder, name)))
    .map((name) => ({ name, pieces: () => piecesOf(readFileSync(join(folder, name))) }))
}

function withNoteOfWatches(history: History, folder: string): History {
  const hasWatches = readdirSync(folder).some((client) => existsSync(join(folder, client, 'watch.json')))
  return hasWatches ? { ...history, notes: [...history.notes, 'watches (watch.json) are not checked'] } : history
}

function fileIn(folder: string): string {
  const name = names.find((each) => existsSync(join(folder, each)))
  if (name !== undefined) return join(folder, name)
  const found = readdirSync(folder).slice(0, 5).join(', ')
  throw new FormatError(
    `this folder has no history (${names.join(', ')}), ${found === '' ? 'as it is empty' : `only ${found}`}`,
    1,
    1,
  )
}

function isBlank(text: Text): boolean {
  for (const piece of piecesIn(text)) if (/[^\s\ufeff]/.test(piece)) return false
  return true
}

/** Small enough for the young generation of the heap, where a piece costs nothing to free. */
const chunkBytes = 1 << 16

/** The text in pieces. A regular file is read whenever they are needed; the bytes of a pipe or an archive are kept. */
function textIn(file: number): Text {
  // The standard input is read from its current position.
  const isFile = file !== 0 && fstatSync(file).isFile()
  const stored = isFile ? { [Symbol.iterator]: () => chunksIn(file, 0) } : [...chunksIn(file, null)]
  const [first] = stored
  const isCompressed = first?.[0] === 0x1f && first[1] === 0x8b
  const chunks = isCompressed ? [...chunksOf(unpacked(Buffer.concat([...stored])))] : stored
  return { [Symbol.iterator]: () => decodeChunks(chunks)[Symbol.iterator]() }
}

function unpacked(archive: Uint8Array): Uint8Array {
  try {
    return gunzipSync(archive)
  } catch (cause) {
    throw new FormatError(
      `this gzip file cannot be unpacked: ${cause instanceof Error ? cause.message : cause}`,
      1,
      1,
      { cause },
    )
  }
}

/** Reads from the offset `start`, or from the current position if that is `null`. */
function* chunksIn(file: number, start: number | null): Generator<Uint8Array> {
  const buffer = new Uint8Array(chunkBytes)
  for (let read = 0; ; ) {
    const length = readSync(file, buffer, 0, chunkBytes, start === null ? null : start + read)
    if (length === 0) return
    read += length
    yield buffer.slice(0, length)
  }
}

function* chunksOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
}
