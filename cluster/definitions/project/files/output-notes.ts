/** Remembers which files a run, a build or faultline has written. Each such file has a note in the user's cache. */
import { constants, lstatSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeDirectory } from '../../../base/make-directory.ts'
import { nameFor, writeWhole } from '../../../base/scratch.ts'
import { userDirectory } from '../../../base/user-directories.ts'
import { entriesOf, isUnchanged, listProjectFiles, realPathOf, statsOf } from './list-files.ts'

export interface OutputNote {
  readonly path: string
  /** The hash with which the file had counted before. It keeps this hash, so the note itself changes no fingerprint. */
  readonly hash?: string | undefined
  /** If present, the note holds only while the file has this time of modification. */
  readonly mtimeMs?: number | undefined
  /** The user may have saved this source during the run, so it still counts as an edit. */
  readonly isDoubted?: boolean
}

export function writeNote(note: OutputNote): void {
  for (const folder of noteFolders()) {
    try {
      makeDirectory(folder, 0o700)
      writeWhole(join(folder, nameFor(note.path)), JSON.stringify(note))
      return
    } catch {
      // Without a note, the next command takes the output for an edit.
    }
  }
}

export function removeNote(path: string): void {
  for (const folder of noteFolders()) ifPossible(() => rmSync(join(folder, nameFor(path))))
}

/** The last note of a file, whether or not it still holds. */
export function noteOf(path: string): OutputNote | undefined {
  return noteFolders()
    .map((folder) => noteIn(join(folder, nameFor(path))))
    .find(Boolean)
}

/** The notes that hold, by path. Removes those of deleted files. */
export function readNotes(): Map<string, OutputNote> {
  const notes = new Map<string, OutputNote>()
  const files = noteFolders().flatMap((folder) => entriesOf(folder).map(({ name }) => join(folder, name)))
  for (const note of files.flatMap((file) => noteIn(file) ?? [])) {
    const stats = statsOf(note.path)
    if (stats === undefined) removeNote(note.path)
    else if ((note.mtimeMs ?? stats.mtimeMs) === stats.mtimeMs) notes.set(note.path, note)
  }
  return notes
}

/** Runs a build, and notes the files of the project that it writes. */
export function notingOutput<Result>(project: string, build: () => Result): Result {
  const before = listProjectFiles(project)
  const result = build()
  for (const [path, facts] of listProjectFiles(project))
    if (!isUnchanged(before.get(path), facts)) writeNote({ path, mtimeMs: facts.mtimeMs })
  return result
}

/** Notes the files in these folders that get the output of this process, as with `> night.txt` or `| tee night.txt`. */
export function noteRedirections(folders: readonly string[]): void {
  const targets = new Set([1, 2].map((fd) => targetOf('self', fd)))
  // With `--json`, the launcher has the standard output.
  if (process.connected) targets.add(targetOf(String(process.ppid), 1))
  let inputs: (readonly [pid: string, input: string])[] | undefined
  for (const target of targets) {
    if (folders.some((folder) => target.startsWith(`${realPathOf(folder)}/`))) writeNote({ path: target })
    if (!target.startsWith('pipe:')) continue
    inputs ??= entriesOf('/proc').flatMap(({ name }) => (/^\d/.test(name) ? [[name, targetOf(name, 0)] as const] : []))
    for (const [pid, input] of inputs) if (input === target) for (const next of writtenBy(pid)) targets.add(next)
  }
}

function noteIn(file: string): OutputNote | undefined {
  return ifPossible(() => JSON.parse(readFileSync(file, 'utf8')))
}

function writtenBy(pid: string): string[] {
  return entriesOf(`/proc/${pid}/fd`)
    .filter(({ name }) => ifPossible(() => lstatSync(`/proc/${pid}/fd/${name}`).mode & constants.S_IWUSR))
    .map(({ name }) => targetOf(pid, Number(name)))
}

function targetOf(pid: string, fd: number): string {
  return ifPossible(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? ''
}

/** The second folder is for a user without a writable home. */
function noteFolders(): string[] {
  const places = [userDirectory('XDG_CACHE_HOME') ?? [], join(tmpdir(), `faultline-${process.getuid?.()}`)].flat()
  return places.map((place) => join(place, 'output'))
}

/** Processes and notes may disappear at any time, or belong to another user. */
function ifPossible<Value>(work: () => Value): Value | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
