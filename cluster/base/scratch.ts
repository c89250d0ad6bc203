/**
 * A private directory that all processes of one faultline command share. The records of scripts are kept there, so a build
 * runs once, however many runs, nodes and child processes follow. The next command starts with an empty directory.
 */
import { spawn, spawnSync } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { accessSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { makeDirectory } from './make-directory.ts'
import { programDirectory } from './program-directory.ts'
import { userDirectory } from './user-directories.ts'

/** Only the child processes of a command have this variable. */
export const scratchVariable = 'FAULTLINE_SCRATCH'

let inherited = process.env[scratchVariable]
let ownDirectory: string | undefined
/** Exists as long as the own directory does. */
let dismissRemover: (() => void) | undefined
let activeCommands = 0
let removals = 0
const leftovers = new Set<string>()

/** Calls of the library that overlap count as one command, because a second build would replace the files of running nodes. */
export async function asOneCommand<Result>(work: () => Promise<Result>): Promise<Result> {
  if (activeCommands++ === 0) {
    removeOwnDirectory()
    inherited = undefined
  }
  try {
    return await work()
  } finally {
    if (--activeCommands === 0) removeOwnDirectory()
  }
}

/** The variables that make a child process a part of this command. */
export function scratchVariables(): Record<string, string> {
  return hasScratch() ? { [scratchVariable]: scratchPath() } : {}
}

export function isChildOfCommand(): boolean {
  return inherited !== undefined
}

/** Creates the directory if possible. Most commands also work without a writable temporary directory. */
export function hasScratch(): boolean {
  try {
    createOwnDirectory()
    return true
  } catch {
    return false
  }
}

/** The path of the directory, which may not exist yet. It identifies the command. */
export function scratchPath(): string {
  ownDirectory ??= resolve(tmpdir(), `faultline-scratch-${randomUUID()}`)
  return inherited ?? ownDirectory
}

/** Changes whenever the remembered values are forgotten. */
export function commandId(): string {
  return `${scratchPath()} ${removals}`
}

/** Returns the folder for this key, which is any JSON value. The folder exists afterwards. */
export function scratchFolder(key: unknown): string {
  createOwnDirectory()
  // A child that outlives a killed command must not create the directory again.
  accessSync(scratchPath())
  const folder = join(scratchPath(), nameFor(key))
  makeDirectory(folder, 0o700)
  return folder
}

/** The same for files that are executed. Returns `undefined` if neither the temporary directory nor the cache allows that. */
export function programFolder(key: unknown): string | undefined {
  const parent = remembered('programs', programDirectory)
  if (!parent) return undefined
  const folder = join(resolve(parent), basename(scratchPath()), nameFor(key))
  makeDirectory(dirname(folder), 0o700)
  makeDirectory(folder, 0o700)
  return folder
}

/** A short hash of a JSON value. */
export function nameFor(key: unknown): string {
  return createHash('sha256').update(JSON.stringify(key)).digest('hex').slice(0, 24)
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
export function writeWhole(file: string, content: string): void {
  const temporary = join(dirname(file), randomUUID())
  writeFileSync(temporary, content, { mode: 0o700 })
  renameSync(temporary, file)
}

/** A shell removes the folders when this process has ended, also by a kill. Returns a function that cancels that. */
export function removeAfterExit(...folders: string[]): () => void {
  const script = 'trap "" HUP INT TERM; read -r _; command -p rm -rf "$@"; command -p sleep 1; command -p rm -rf "$@"'
  const remover = spawn('/bin/sh', ['-c', script, 'faultline-remover', ...folders], {
    cwd: '/',
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  remover.on('error', () => undefined).unref() // This process usually removes the folders itself.
  for (const folder of folders) leftovers.add(folder)
  return () => {
    for (const folder of folders) leftovers.delete(folder)
    remover.kill('SIGKILL')
    remover.stdin?.destroy()
  }
}

/** For the exit of the command line, as the shell may be slower than the next command. The library adds no listener. */
export function removeLeftovers(): void {
  if (leftovers.size > 0)
    spawnSync('/bin/sh', ['-c', 'command -p rm -rf "$@"', 'sh', ...leftovers], { stdio: 'ignore' })
}

/** The directory holds secrets of `.env` and of scripts, so it must not outlive this process. */
function createOwnDirectory(): void {
  if (inherited !== undefined) return
  makeDirectory(scratchPath(), 0o700)
  dismissRemover ??= removeAfterExit(...ownDirectories())
}

/** The second one exists only if `programFolder` cannot use the first. */
function ownDirectories(): string[] {
  const cache = userDirectory('XDG_CACHE_HOME')
  return [scratchPath(), ...(cache === undefined ? [] : [join(cache, basename(scratchPath()))])]
}

/** A call of the library leaves no process behind. */
function removeOwnDirectory(): void {
  if (dismissRemover === undefined) return
  removals++
  for (const each of ownDirectories().filter(existsSync)) rmSync(each, { recursive: true, force: true })
  dismissRemover()
  dismissRemover = undefined
}
