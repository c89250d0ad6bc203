/** Writes to disk: errors, locks, and files that grow line by line. */

import { appendFileSync, type BigIntStats, closeSync, fstatSync, openSync, readSync, statSync } from 'node:fs'
import { tryLock } from '../../cluster/base/lock.ts'
import { openedFile } from '../../cluster/base/open-file.ts'

/** A run's directory could not be written. This is a failure of the environment, not of the system under test. */
export class StoreError extends Error {
  override readonly name = 'StoreError'
  readonly path: string
  readonly isDiskFull: boolean

  /** `cause` is the error of the operating system. It loses its code on the way to another process. */
  constructor(path: string, cause: unknown, isDiskFull = showsFullDisk(cause)) {
    super(`could not write ${path}`, { cause })
    this.path = path
    this.isDiskFull = isDiskFull
  }
}

export function showsFullDisk(error: unknown): boolean {
  if (error instanceof StoreError) return error.isDiskFull
  return error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
}

/** Returns the result of `write`. If it throws, throws a `StoreError` that names `path` instead. */
export function wrapStoreError<T>(path: string, write: () => T): T {
  try {
    return write()
  } catch (cause) {
    throw new StoreError(path, cause)
  }
}

/** A file of a run is missing or has been changed or damaged. */
export class DamagedRunError extends Error {
  override readonly name = 'DamagedRunError'
}

/** Joins an error's message with those of its causes: `could not write history.jsonl: no space left on device`. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause === undefined ? error.message : `${error.message}: ${reasonOf(error.cause)}`
}

/**
 * A lock on a directory, named after its inode. Returns a function that releases the lock and must be called only once,
 * or `undefined` if another process still has the lock after `waitMs`.
 */
export function lockDirectory(dir: string, waitMs = shortMs): (() => void) | undefined {
  // The directory stays open. If it is removed, a new one would otherwise get its inode, and with it the lock.
  const file = wrapStoreError(dir, () => openSync(dir, 'r'))
  const unlock = lockInode(fstatSync(file, { bigint: true }), waitMs)
  if (unlock === undefined) return void closeSync(file)
  return () => {
    unlock()
    closeSync(file)
  }
}

/** `isLocked` holds the lock for less than a millisecond, and a process that wants it then waits. */
const shortMs = 200
const pauseMs = 10

/** Whether a process has the lock. */
export function isLocked(dir: string): boolean {
  const stats = wrapStoreError(dir, () => statSync(dir, { bigint: true, throwIfNoEntry: false }))
  if (stats === undefined) return false // Another process has removed the directory.
  const unlock = lockInode(stats, 0)
  unlock?.()
  return unlock === undefined
}

function lockInode({ dev, ino }: BigIntStats, waitMs: number): (() => void) | undefined {
  const endMs = performance.now() + waitMs
  for (;;) {
    const unlock = tryLock(`${dev}-${ino}`)
    if (unlock !== undefined || performance.now() >= endMs) return unlock
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs)
  }
}

/** Whether the last line of a file has no line break. False if the file is empty or missing. */
export function endsWithinLine(path: string): boolean {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size === 0) return false
  const last = Buffer.alloc(1)
  using file = openedFile(path)
  readSync(file.fd, last, 0, 1, size - 1)
  return last.toString() !== '\n'
}

/** A file to which one line after another is added. Each is written at once, so a controller that is killed loses none. */
export class LineFile<Line> {
  /** The first failed write. Nothing is written after it. */
  error: StoreError | undefined
  /** How much was added to the file. */
  bytes = 0
  readonly #path: string
  readonly #file: number
  readonly #textOf: (line: Line) => string

  /** Throws a `StoreError` if the file cannot be opened. `textOf` ends with a line break. */
  constructor(path: string, textOf: (line: Line) => string) {
    this.#path = path
    this.#file = wrapStoreError(path, () => openSync(path, 'a'))
    this.#textOf = textOf
  }

  /** Does not throw if the write fails, as it is called in clients' callbacks. */
  add(line: Line): void {
    if (this.error !== undefined) return
    try {
      const text = this.#textOf(line)
      appendFileSync(this.#file, text)
      this.bytes += Buffer.byteLength(text)
    } catch (cause) {
      this.error = new StoreError(this.#path, cause)
    }
  }

  /** Throws the error of a failed write. */
  close(): void {
    closeSync(this.#file)
    if (this.error !== undefined) throw this.error
  }
}
