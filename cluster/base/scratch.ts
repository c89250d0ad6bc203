/**
 * A private directory that all processes of one faultline command share. The records of scripts are kept there, so a build
 * runs once, however many runs, nodes and child processes follow. The next command starts with an empty directory.
 */
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'

/** Child processes inherit the directory through this variable. */
export const scratchVariable = 'FAULTLINE_SCRATCH'

let ownDirectory: string | undefined
let isUsed = false
let activeCommands = 0

/** Calls of the library that overlap count as one command, because a second build would replace the files of running nodes. */
export async function asOneCommand<Result>(work: () => Promise<Result>): Promise<Result> {
  if (activeCommands++ === 0) {
    removeOwnDirectory()
    useOwnDirectory()
  }
  try {
    return await work()
  } finally {
    if (--activeCommands === 0) removeOwnDirectory()
  }
}

/** Returns the folder for this key, which is any JSON value. The folder exists afterwards. */
export function scratchFolder(key: unknown): string {
  const name = createHash('sha256').update(JSON.stringify(key)).digest('hex').slice(0, 24)
  const folder = join(process.env[scratchVariable] ?? useOwnDirectory(), name)
  if (!isUsed && dirname(folder) === ownDirectory) {
    isUsed = true
    process.once('exit', removeOwnDirectory)
  }
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  return folder
}

/** Computes a JSON value once for each key and command. */
export function remembered<Value>(key: unknown, compute: () => Value): Value {
  const file = join(scratchFolder(key), 'value.json')
  if (!existsSync(file)) writeWhole(file, JSON.stringify([compute()]))
  return JSON.parse(readFileSync(file, 'utf8'))[0]
}

/** Returns the path of an executable file with this name and content. */
export function scratchFile(name: string, content: string): string {
  const file = join(scratchFolder([name, content]), name)
  if (!existsSync(file)) writeWhole(file, content)
  return file
}

/** Another process never sees a part of the file. */
function writeWhole(file: string, content: string): void {
  const temporary = join(dirname(file), randomUUID())
  writeFileSync(temporary, content, { mode: 0o700 })
  renameSync(temporary, file)
}

function useOwnDirectory(): string {
  ownDirectory ??= resolve(tmpdir(), `faultline-scratch-${randomUUID()}`)
  process.env[scratchVariable] = ownDirectory
  return ownDirectory
}

/** A call of the library leaves no listener behind. */
function removeOwnDirectory(): void {
  if (ownDirectory !== undefined) rmSync(ownDirectory, { recursive: true, force: true })
  process.off('exit', removeOwnDirectory)
  isUsed = false
}
