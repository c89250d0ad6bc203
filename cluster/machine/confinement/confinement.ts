/**
 * Runs commands that can write only where a rule allows it. Two layers do that:
 *
 * 1. The kernel limits all writes to the roots of the rule, with Landlock or else with read-only mounts (`launcher.ts`).
 * 2. Neither tells what it has refused. So a seccomp filter stops each call that changes a path (`calls.ts`), and a thread of
 *    the tester refuses and reports it (`decide.ts`). That thread also covers what Landlock cannot express: a project in
 *    `/tmp`, and the permissions and times of files. It uses no `ptrace`, so `strace` can attach to the same processes.
 */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { asBefore, newUser } from '../namespaces.ts'
import { compileCache, extraDescriptor } from '../processes/children.ts'
import type { Observation } from './decide.ts'
import type { WriteRule } from './write-rule.ts'

export type Enforcement = 'Landlock' | 'mounts'

export interface LaunchSettings {
  readonly enforcement: Enforcement
  readonly node: string
  readonly rule: WriteRule
  /** Whether a call whose path the watcher cannot see is left to the kernel. Otherwise it is refused. */
  readonly isTrusted?: boolean
  /** The descriptor that leads to the watcher. Without it, the launcher only tries whether it can confine itself. */
  readonly socket?: number
}

export interface WatcherSetup {
  readonly port: MessagePort
  /** Gets the tester's end of the socket. */
  readonly socket: Int32Array
  /** Set to 1 to make the thread close that end. A tester in a worker must not close a descriptor that it has not opened. */
  readonly closing: Int32Array
}

export type Seen = Observation & { readonly node: string }

export interface Command {
  readonly words: readonly string[]
  /** Added to the tester's environment. `null` removes a variable. */
  readonly env: Readonly<Record<string, string | null>>
  /** The process must get this descriptor as `extraDescriptor`. */
  readonly descriptor?: number
}

/** The launcher runs in Node.js, which must not act on the node's values of these variables. */
const ofLauncher = /^(NODE_\w+|LD_PRELOAD|OPENSSL_CONF)$/
const flags = [
  '--no-warnings',
  ...['--experimental-ffi'].filter((each) => process.allowedNodeEnvironmentFlags.has(each)),
]
const threadStartMs = 60_000

export class Confinement {
  readonly #closing = sharedInteger()
  readonly #enforcement: Enforcement
  readonly #port: MessagePort
  readonly #seen: Seen[] = []
  readonly #socket: number

  /** `onSeen` is called some time after an observation, unless `seen` has already returned it. */
  constructor(enforcement: Enforcement, events: { onSeen(): void; onError(error: unknown): void }) {
    this.#enforcement = enforcement
    const { port1, port2 } = new MessageChannel()
    const workerData: WatcherSetup = { port: port2, socket: sharedInteger(), closing: this.#closing }
    const options = { workerData, transferList: [port2], env: compileCache(), execArgv: flags }
    new Worker(new URL('./watcher-thread.ts', import.meta.url), options).on('error', events.onError).unref()
    if (Atomics.wait(workerData.socket, 0, 0, threadStartMs) === 'timed-out')
      throw new Error('the thread that watches the writes of the nodes did not start')
    this.#socket = Atomics.load(workerData.socket, 0)
    this.#port = port1.on('message', (seen: Seen) => {
      this.#seen.push(seen)
      events.onSeen()
    })
    port1.unref()
  }

  /** The confined command keeps the process id of the returned one. */
  command({ env, words }: Command, settings: Pick<LaunchSettings, 'isTrusted' | 'node' | 'rule'>): Command {
    const hidden = Object.entries({ ...process.env, ...env }).filter(
      ([name, value]) => value !== null && ofLauncher.test(name),
    )
    return {
      words: [...launcherWords({ ...settings, enforcement: this.#enforcement, socket: extraDescriptor }), ...words],
      env: {
        ...env,
        ...Object.fromEntries(hidden.map(([name]) => [name, null])),
        ...compileCache(),
        FAULTLINE_HIDDEN: JSON.stringify(Object.fromEntries(hidden)),
      },
      descriptor: this.#socket,
    }
  }

  /** Has each call that has returned to its process. Also works after `close`. */
  seen(): readonly Seen[] {
    for (let next = receiveMessageOnPort(this.#port); next; next = receiveMessageOnPort(this.#port))
      this.#seen.push(next.message)
    return this.#seen
  }

  /** No command may start afterwards. */
  close(): void {
    Atomics.store(this.#closing, 0, 1)
  }
}

function sharedInteger(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(4))
}

type Trial = { readonly enforcement: Enforcement } | { readonly problem: string }

let trial: Trial | undefined

/** The best way in which this machine can confine a process, or why it has none. */
export function availableEnforcement(): Trial {
  trial ??= tryEnforcements()
  return trial
}

function tryEnforcements(): Trial {
  const problems: string[] = []
  for (const enforcement of ['Landlock', 'mounts'] as const) {
    const rule = { named: [], temporary: [], kept: [], roots: ['/proc'] }
    const [program = '', ...args] = launcherWords({ enforcement, node: '', rule })
    const env = { PATH: process.env.PATH, LD_LIBRARY_PATH: process.env.LD_LIBRARY_PATH, ...compileCache() }
    const { error, status, stderr } = spawnSync(program, args, { encoding: 'utf8', env })
    if (status === 0) return { enforcement }
    problems.push(error?.message ?? /^(?:faultline|unshare|Error.*?): (.*)/m.exec(stderr)?.[1] ?? stderr.trim())
  }
  return { problem: [...new Set(problems)].join('; ') }
}

function launcherWords(settings: LaunchSettings): string[] {
  const entry = fileURLToPath(new URL('./launcher.ts', import.meta.url))
  const launcher = [process.execPath, ...flags, '--', entry, JSON.stringify(settings)]
  return settings.enforcement === 'Landlock' ? launcher : ['unshare', '--mount', ...newUser, ...launcher, ...asBefore]
}
