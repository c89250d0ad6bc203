/** Reads the history at a path: a file, the standard input, the folder of a run, or one with a file for each client. */

import { closeSync, existsSync, openSync, readdirSync, statSync } from 'node:fs'
import { extname, join } from 'node:path'
import type { History, ReadOptions } from '../base/history/history.ts'
import { piecesOf, type ReportFile, readEtcdReport } from '../formats/etcd-report.ts'
import { type FormatName, guessFormat, readHistory } from '../formats/guess.ts'
import { MappingError } from '../formats/recorded/draft.ts'
import { FormatError, lineBreaksIn, piecesIn, startOf, type Text } from '../formats/text/text.ts'
import { isStoreName } from '../models/index.ts'
import { chunksIn, chunksOf, decoded } from './file-chunks.ts'
import { collectSooner, tuneForLongFile } from './memory.ts'
import { noteFile } from './short-check.ts'

/** Names of the history in the folder of a run: faultline's, Jepsen's, and the plain text of Jepsen and Maelstrom. */
const names = ['history.jsonl', 'history.edn', 'history.txt', 'jepsen.log']

export interface ReadHistory {
  readonly format: FormatName | 'reader'
  readonly history: History
}

interface Contents {
  readonly bytes: number
  /** With `fatal`, invalid bytes throw an `EncodingError`. */
  decode(fatal: boolean): Iterator<string>
}

/** Throws a `FormatError` or an `EncodingError` for invalid contents, and an error of the file system if the file cannot be read. */
export async function historyAt(
  path: string,
  format: FormatName | undefined,
  options: ReadOptions,
): Promise<ReadHistory> {
  noteFile(path)
  const isFolder = path !== '-' && statSync(path).isDirectory()
  const report = isFolder ? reportIn(path) : []
  if (report.length > 0)
    return { format: 'etcd-report', history: readEtcdReport(report, { ...options, keepsLines: true }) }
  const ofClients = isFolder ? clientFilesIn(path) : []
  if (ofClients.length > 1) return joinedHistory(path, ofClients, format, options)
  const name = isFolder ? historyNameIn(path) : undefined
  const file = path === '-' ? 0 : openSync(name === undefined ? path : join(path, name), 'r')
  try {
    const { all, bytes } = await chunksOf(file)
    return await historyIn({ bytes, decode: (fatal) => decoded(all, { fatal, name }) }, format, options)
  } finally {
    if (file !== 0) closeSync(file)
  }
}

/** Empty for the folder of a run, and for files of several types. Logs and texts count only if there are no tables or records. */
function clientFilesIn(folder: string): readonly string[] {
  const all = readdirSync(folder).sort(new Intl.Collator('en', { numeric: true }).compare)
  if (all.some((name) => names.includes(name))) return []
  const records = all.filter((name) => /^[^.].*\.(?:[ct]sv|jsonl?|ndjson|edn)(?:\.gz)?$/i.test(name))
  const files = records.length > 0 ? records : all.filter((name) => /\.(?:log|txt)$/.test(name))
  return new Set(files.map((name) => extname(name))).size === 1 ? files : []
}

/** Reads the files as one text, so that one mapping holds for all. Events and errors then get their own files and lines. */
async function joinedHistory(
  folder: string,
  all: readonly string[],
  format: FormatName | undefined,
  options: ReadOptions,
): Promise<ReadHistory> {
  const files: { name: string; firstLine: number; chunks: readonly Buffer[] }[] = []
  let [firstLine, bytes] = [1, 0]
  for (const name of all) {
    const file = openSync(join(folder, name), 'r')
    try {
      const chunks = [...(await chunksOf(file)).all, Buffer.from('\n')]
      files.push({ name, firstLine, chunks })
      for (const chunk of chunks) {
        firstLine += lineBreaksIn(chunk.toString('latin1'))
        bytes += chunk.length
      }
    } finally {
      closeSync(file)
    }
  }
  function* decode(fatal: boolean): Generator<string> {
    for (const { name, chunks } of files) yield* decoded(chunks, { fatal, name })
  }
  const placeOf = (line = 1) => {
    const { name = '', firstLine: first = 1 } = files.findLast((each) => each.firstLine <= line) ?? {}
    return { file: name, line: line - first + 1 }
  }
  try {
    const read = await historyIn({ bytes, decode }, format, { ...options, files })
    for (const event of read.history.events) Object.assign(event, placeOf(event.line))
    const note = `${all.length} files were joined, so their times must come from one clock: ${all.join(', ')}`
    return { ...read, history: { ...read.history, notes: [note, ...read.history.notes] } }
  } catch (cause) {
    if (!(cause instanceof FormatError)) throw cause
    const { file, line } = placeOf(cause.line)
    if (cause instanceof MappingError) throw new MappingError(`in ${file}, ${cause.problem}`, line, cause)
    throw new FormatError(`in ${file}, ${cause.problem}`, line, cause.column, { cause })
  }
}

async function historyIn(
  { bytes, decode }: Contents,
  format: FormatName | undefined,
  options: ReadOptions,
): Promise<ReadHistory> {
  const text: Text = { [Symbol.iterator]: () => decode(false) }
  const validText: Text = { [Symbol.iterator]: () => decode(true) }
  if (isBlank(text)) throw new FormatError('the file is empty', 1, 1)
  const known = format ?? guessFormat(text, options) ?? (options.reader && 'jepsen-text')
  if (known === undefined) {
    for (const _piece of validText); // Another encoding is the more likely cause, and throws here.
    throw new FormatError(unknownFormat, 1, 1)
  }
  // The other readers leave little garbage.
  const isGeneral = known !== 'faultline' && known !== 'etcd-report'
  const endTuning = isGeneral && bytes > longFileBytes && !hasLists(text) ? await tuneForLongFile() : undefined
  const lines = linesIn(text, bytes)
  const savesMemory = isGeneral && lines > manyLines && !hasLists(text)
  // Most of what a reader builds is needed until it ends, so collections free less than during the check.
  if (savesMemory && lines > 3 * manyLines) await collectSooner(60)
  // Jepsen writes its log in the code page of the machine, and most of its lines are not events.
  const isLog = (known === 'jepsen-text' || known === 'etcd-log') && options.reader === undefined
  const history = readHistory(isLog ? text : validText, known, { ...options, keepsLines: true })
  endTuning?.()
  if (isGeneral && hasLongKey(history)) await collectSooner(15)
  else if (savesMemory) await collectSooner(30)
  return { format: options.reader ? 'reader' : known, history }
}

/** One key cannot be checked in batches, so its operations leave little room for garbage. */
function hasLongKey({ events, model }: History): boolean {
  if (events.length < 3 * manyLines || !isStoreName(model)) return false
  const key = events[events.length >> 1]?.key
  return events.reduce((count, each) => count + Number(each.key === key), 0) >= 3 * manyLines
}

const longFileBytes = 1_000_000

/** With fewer lines, the memory stays below 1 GB anyway. */
const manyLines = 500_000

/** Estimates the number of lines from the beginning of a text. */
function linesIn(text: Text, bytes: number): number {
  const start = startOf(text, 50_000)
  return (lineBreaksIn(start) * bytes) / start.length
}

/** Whether a history seems to have transactions or polls. Collecting their many small lists sooner costs a third more time. */
function hasLists(text: Text): boolean {
  return /[":](?:txn|send|poll)\b/.test(startOf(text, 50_000))
}

const unknownFormat =
  'the format of this file is unknown. Any history can be written as one JSON object for each event: ' +
  '{"process":0,"type":"invoke","f":"write","key":"x","value":1}, and the same with the type ok, fail or info when the operation ends. A table (CSV) needs a header such as client,op,key,value,start,end'

/** The files of a report of etcd's robustness tests, up to two for each client. Empty if the folder is not such a report. */
function reportIn(folder: string): readonly ReportFile[] {
  const names = readdirSync(folder).flatMap((client) => [join(client, 'operations.json'), join(client, 'watch.json')])
  return names
    .filter((name) => existsSync(join(folder, name)))
    .map((name) => ({ name, pieces: () => piecesOf(textOf(folder, name)) }))
}

function* textOf(folder: string, name: string): Generator<string> {
  const file = openSync(join(folder, name), 'r')
  try {
    yield* decoded(chunksIn(file, 0), { name })
  } finally {
    closeSync(file)
  }
}

function historyNameIn(folder: string): string {
  const name = names.find((each) => existsSync(join(folder, each)))
  if (name !== undefined) return name
  const found = readdirSync(folder).slice(0, 5).join(', ')
  throw new FormatError(
    `this folder has no history (${names.join(', ')}), ${found === '' ? 'as it is empty' : `only ${found}`}`,
    1,
    1,
  )
}

function isBlank(text: Text): boolean {
  for (const piece of piecesIn(text)) if (/\S/.test(piece)) return false
  return true
}
