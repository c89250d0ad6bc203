/**
 * Child processes that end with their controller: their stdin closes when it dies. If setpriv is available, the kernel
 * also kills them, even paused ones. Each child has its own session, so that Ctrl-C stops only the controller.
 */

import { closeSync, openSync, readSync, statSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { execa, execaSync } from '../../base/lazy-packages.ts'
import { openedFile } from '../../base/open-file.ts'
import { masked } from '../../base/secrets.ts'
import { isStopped, processTree } from './process-tree.ts'
import { lineSplitter, readable } from './program-output.ts'

/** How a process ended. It has neither a code nor a signal if it could not be started. */
export interface Exit {
  /** For readers: `exit 70`, `SIGKILL`, or why the process could not be started. */
  readonly how: string
  readonly exitCode?: number
  readonly signal?: string
}

/** Where the output of a process goes, and the callbacks for its lines and its end. */
export interface ProcessOptions {
  /** The file to which stderr is appended, and stdout as well if there is no `onLine`. */
  readonly log: string
  /** Called for each line of stdout. */
  readonly onLine?: (line: string) => void
  /** Called for each line of stderr, which then is not in the log. The last line may be incomplete. */
  readonly onErrorLine?: (line: string) => void
  /** Called once, after the last line. */
  onExit(exit: Exit): void
  /** The process notices the controller's death by itself, and cleans up before it ends. Default: false. */
  readonly cleansUp?: boolean
}

export interface ChildOptions extends ProcessOptions {
  /** The script that Node runs. */
  readonly entry: string
  /** An argument that shows the child's purpose in a list of processes. The child ignores it. */
  readonly name: string
  /** The words before its command, such as those that enter a namespace. Default: none. */
  readonly prefix?: readonly string[] | undefined
}

export interface Child {
  /** `undefined` if the child could not be started. */
  readonly pid: number | undefined
  /** The child and its descendants, as far as they are alive. */
  pids(): readonly number[]
  /** Whether the child is stopped by SIGSTOP. */
  isStopped(): boolean
  /** Writes a line to the child's stdin, unless it is dead. Calls `done` when the line has left this process or is lost. */
  write(line: string, done?: () => void): void
  /** Sends a signal to the child, unless it is dead. */
  signal(name: NodeJS.Signals): void
}

/** Starts a script of this project with Node.js. */
export function startChild({ entry, name, prefix = [], ...options }: ChildOptions): Child {
  return startProcess([...prefix, process.execPath, entry, name], { ...options, env: compileCache() })
}

/** The number under which a process gets the `descriptor` of its options. The scripts of hosts use 3. */
export const extraDescriptor = 4

interface CommandOptions extends ProcessOptions {
  readonly directory?: string
  readonly env?: Readonly<Record<string, string | null>>
  readonly descriptor?: number | undefined
}

/** Starts any command as the leader of a new session. */
export function startProcess(command: readonly string[], options: CommandOptions): Child {
  const log = openSync(options.log, 'a')
  if (!hasSetpriv()) writeSync(log, 'setpriv is missing: a paused node may outlive its controller\n')
  const [file = '', ...args] = [...(options.cleansUp ? [] : orphanGuard()), ...command]
  const subprocess = execa(file, args, {
    detached: true,
    buffer: false,
    reject: false,
    stdio: [
      'pipe',
      options.onLine ? 'pipe' : (log as 9), // execa's types allow only low descriptors, but any open one works.
      options.onErrorLine ? 'pipe' : (log as 9),
      'ignore',
      options.descriptor === undefined ? 'ignore' : (options.descriptor as 9),
    ],
    ...(options.directory === undefined ? {} : { cwd: options.directory }),
    ...(options.env === undefined ? {} : { env: withoutNull(options.env) }),
  })
  closeSync(log) // The child has its own copy of the descriptor.
  if (options.onLine) subprocess.stdout?.on('data', lineSplitter(options.onLine))
  if (options.onErrorLine && subprocess.stderr) readAllLines(subprocess.stderr, options.onErrorLine)
  subprocess.stdin.on('error', ignoreClosedPipe)
  void subprocess.then(({ exitCode, signal, originalMessage }) => {
    if (signal !== undefined) options.onExit({ how: signal, signal })
    else if (exitCode !== undefined) options.onExit({ how: `exit ${exitCode}`, exitCode })
    else options.onExit({ how: `not started: ${originalMessage}` })
  })
  return {
    pid: subprocess.pid,
    pids: () => (subprocess.pid === undefined ? [] : processTree([subprocess.pid])),
    isStopped: () => subprocess.pid !== undefined && isStopped(subprocess.pid),
    write: (line, done) => void subprocess.stdin.write(`${line}\n`, done),
    signal: (name) => void subprocess.kill(name),
  }
}

/** `undefined` removes an inherited variable. */
function withoutNull(env: Readonly<Record<string, string | null>>): Record<string, string | undefined> {
  return Object.fromEntries(Object.entries(env).map(([name, value]) => [name, value ?? undefined]))
}

/** Also passes on a last line that has no line break. */
function readAllLines(stream: Readable, onLine: (line: string) => void): void {
  const split = lineSplitter(onLine)
  const lineBreak = Buffer.from('\n')
  let isWithinLine = false
  stream.on('data', (chunk: Buffer) => {
    isWithinLine = chunk.at(-1) !== lineBreak[0]
    split(chunk)
  })
  stream.on('end', () => isWithinLine && split(lineBreak))
}

/** The last lines of a log, for an error message. */
export function tailOf(file: string, bytes = 2000): string {
  using log = openedFile(file, 'a+')
  const buffer = Buffer.alloc(bytes + 65_536) // A secret that is cut in two would not be masked.
  const count = readSync(log.fd, buffer, 0, buffer.length, Math.max(0, statSync(file).size - buffer.length))
  return readable(
    masked(buffer.toString('utf8', 0, count))
      .slice(-bytes)
      .trim(),
    bytes,
  )
}

let setprivWorks: boolean | undefined

function hasSetpriv(): boolean {
  setprivWorks ??= execaSync('setpriv', ['--pdeathsig', 'KILL', 'true'], { reject: false }).exitCode === 0
  return setprivWorks
}

/** The words before a command that let the kernel kill it when this process ends. */
export function orphanGuard(): string[] {
  return hasSetpriv() ? ['setpriv', '--pdeathsig', 'KILL'] : []
}

/**
 * The variable for Node's cache of compiled code, which cuts the start-up time to a third. There is one directory per user,
 * as it holds code. Node.js writes the cache only at a normal exit, so a script that ends by SIGKILL must flush it.
 */
export function compileCache(): { readonly NODE_COMPILE_CACHE: string } {
  const { NODE_COMPILE_CACHE = join(tmpdir(), `faultline-compile-cache-${process.getuid?.()}`) } = process.env
  return { NODE_COMPILE_CACHE }
}

/** The pipe breaks when the child dies, which `onExit` reports. */
function ignoreClosedPipe(): void {}
