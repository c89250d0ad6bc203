/**
 * The log of the small store. It is kept in two files with a checksum on each line, so it survives damage to one of them.
 * The node exits if a write fails. Format 2 has the checksum in hexadecimal, and also reads format 1.
 */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'

export interface Log<Entry> {
  readonly entries: readonly Entry[]
  /** Returns when the entries are durable. */
  append(entries: readonly Entry[]): void
  /** Rewrites the files at a shutdown. */
  close(): void
}

export function openLog<Entry>(bug: string, format: number): Log<Entry> {
  const readable = bug === 'misreads-old-log' ? [format] : [1, format]
  const names = bug === 'no-log' ? [] : bug === 'one-copy' ? ['log-a'] : ['log-a', 'log-b']
  const [entries = []] = names.map((name) => intactEntries<Entry>(name, readable)).sort((a, b) => b.length - a.length)
  // Rewriting removes damage, and syncs entries that the last process wrote but did not sync.
  const files = names.map((name) => replace(name, linesOf(entries, format)))
  return {
    entries,
    append(added) {
      try {
        for (const file of files) writeFileSync(file, linesOf(added, format))
        if (bug !== 'no-fsync') for (const file of files) fsyncSync(file)
      } catch (error) {
        console.error(error)
        if (bug !== 'ignores-errors') process.exit(1)
      }
      entries.push(...added)
    },
    close() {
      const kept = bug === 'lossy-shutdown' ? entries.slice(0, -20) : entries
      for (const name of names) replace(name, linesOf(kept, format))
    },
  }
}

function linesOf(entries: readonly unknown[], format: number): string {
  return entries.map((entry) => `${lineOf(JSON.stringify(entry), format)}\n`).join('')
}

function lineOf(text: string, format: number): string {
  return `${crc32(text).toString(format === 1 ? 10 : 16)} ${text}`
}

/** The entries before the first damaged line. */
function intactEntries<Entry>(name: string, formats: readonly number[]): Entry[] {
  const entries: Entry[] = []
  for (const line of existsSync(name) ? readFileSync(name, 'utf8').split('\n') : []) {
    const text = line.slice(line.indexOf(' ') + 1)
    if (!formats.some((format) => line === lineOf(text, format))) break
    entries.push(JSON.parse(text))
  }
  return entries
}

/** Replaces a file atomically, and returns it open at its end. */
function replace(name: string, text: string): number {
  const file = openSync(`${name}.new`, 'w')
  writeFileSync(file, text)
  fsyncSync(file)
  renameSync(`${name}.new`, name)
  const directory = openSync('.', 'r')
  fsyncSync(directory)
  closeSync(directory)
  return file
}
