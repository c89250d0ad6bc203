/**
 * A node's files on the real disk, in one flat directory. Operations run strictly in the order of their calls. The tester
 * can make them slow or let them fail.
 */
import { existsSync } from 'node:fs'
import { appendFile, open, readdir, readFile, rename, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { makeDirectory } from '../../base/make-directory.ts'
import type { Disk, Done } from '../../interfaces/program/env.ts'
import { SyncRecord } from './sync-record.ts'

export interface RealDiskOptions {
  /** Whether to record which bytes were synced, so that the tester can cut the power. Default: false. */
  readonly recordsSyncs?: boolean
  /** The present fault of the disk. */
  fault?(): DiskState
  /** Called when the fault hits an operation. */
  onFault?(effect: DiskEffect): void
}

/** `slowUs`: every operation takes longer. `eio`: every operation fails. `enospc`: appends fail, after a part was written. */
export interface DiskState {
  readonly slowUs?: number
  readonly fails?: 'eio' | 'enospc'
}

export type DiskEffect = 'slowed' | 'failed'

/** Opens the disk in `directory`, which is created if it is absent. */
export function realDisk(directory: string, options: RealDiskOptions = {}): Disk {
  const { recordsSyncs = false, fault = (): DiskState => ({}), onFault = () => {} } = options
  makeDirectory(directory)
  const record = recordsSyncs ? new SyncRecord(directory) : undefined
  let last: Promise<void> = Promise.resolve()

  /** Runs the operation after all earlier ones. Its callback does not delay the next one, and may throw an exception. */
  function enqueue<Result>(
    run: () => Promise<Result>,
    done: (result: Result) => void,
    fail: (error: Error) => void,
  ): void {
    last = last
      .then(async () => {
        const { slowUs = 0, fails } = fault()
        if (fails === 'eio') {
          onFault('failed')
          await nextTurn() // Otherwise a node that tries again at once would do nothing else.
          throw diskError('EIO', 'input/output error')
        }
        if (slowUs > 0) {
          onFault('slowed')
          await sleep(slowUs / 1000)
        }
        return run()
      })
      .then(
        (result) => process.nextTick(done, result),
        (error: Error) => process.nextTick(fail, error),
      )
  }

  function change(run: () => Promise<void>, done: Done): void {
    enqueue(run, () => done(), done)
  }

  const pathOf = (file: string): string => join(directory, file)

  return {
    list: (done) =>
      enqueue(
        () => readdir(directory),
        (names) => done(undefined, names.sort()),
        (error) => done(error, []),
      ),

    size: (file, done) =>
      enqueue(
        () => sizeOf(pathOf(file)),
        (size) => done(undefined, size),
        (error) => done(error, 0),
      ),

    read: (file, offset, length, done) =>
      enqueue(
        () => unlessAbsent(readFile(pathOf(file))),
        (content = Buffer.alloc(0)) => done(undefined, content.subarray(offset, offset + length)),
        (error) => done(error, new Uint8Array(0)),
      ),

    append: (file, bytes, done) =>
      change(async () => {
        const path = pathOf(file)
        if (record && !existsSync(path)) {
          await writeFile(path, '')
          record.truncated(path)
        }
        const isFull = fault().fails === 'enospc'
        if (isFull) onFault('failed')
        await appendFile(path, isFull ? bytes.subarray(0, bytes.length / 2) : bytes)
        if (isFull) throw diskError('ENOSPC', 'no space left on device')
      }, done),

    truncate: (file, length, done) =>
      change(async () => {
        const path = pathOf(file)
        if ((await sizeOf(path)) <= length) return
        await truncate(path, length)
        record?.truncated(path)
      }, done),

    rename: (from, to, done) => change(() => rename(pathOf(from), pathOf(to)), done),

    remove: (file, done) => change(() => rm(pathOf(file), { force: true }), done),

    sync: (what, done) =>
      change(async () => {
        const path = what === 'directory' ? directory : pathOf(what.file)
        const file = await open(path)
        await (what === 'directory' ? file.sync() : file.datasync()).finally(() => file.close())
        if (what !== 'directory') record?.synced(path)
      }, done),
  }
}

function diskError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code })
}

async function sizeOf(path: string): Promise<number> {
  return (await unlessAbsent(stat(path)))?.size ?? 0
}

/** Resolves with `undefined` if the file is absent. */
function unlessAbsent<Result>(result: Promise<Result>): Promise<Result | undefined> {
  return result.catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
    return undefined
  })
}
