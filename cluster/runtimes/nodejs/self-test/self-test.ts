/**
 * Tells a Node.js that breaks the simulation from a program that does. The simulation depends on internals, which any
 * release may change. The self-test simulates `program.ts` in two new processes, which must print the same.
 */
import { execFile } from 'node:child_process'
import module from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Obstacle, unsupportedNode } from '../../../base/platform.ts'
import { guestFlags } from '../guest/flags.ts'

interface Play {
  readonly lines: readonly string[]
  readonly error?: string
}

const timeoutMs = 60_000

/** The results by `NODE_OPTIONS`, which can change Node.js too. */
const results = new Map<string | undefined, Obstacle | undefined>()

/** Returns an obstacle if the self-test fails. A test that was stopped proves nothing against Node.js. */
export async function whyNodeIsUnsupported(signal?: AbortSignal): Promise<Obstacle | undefined> {
  const key = process.env.NODE_OPTIONS
  if (results.has(key) || signal?.aborted) return results.get(key)
  const [first, second] = await Promise.all([play(signal), play(signal)])
  if (first === undefined || second === undefined) return undefined
  const problem = problemOf(first, second)
  results.set(key, problem === undefined ? undefined : unsupportedNode(`its own test program ${problem}`))
  return results.get(key)
}

function problemOf(first: Play, second: Play): string | undefined {
  const error = first.error ?? second.error
  if (error !== undefined) return `fails in the simulation (${error})`
  const line = first.lines.find((each, at) => each !== second.lines[at])
  return line === undefined ? undefined : `gives another run each time (in its test of ${line.split(':')[0]})`
}

/** Returns `undefined` if the process did not start, or was stopped from outside. */
function play(signal: AbortSignal | undefined): Promise<Play | undefined> {
  const files = [new URL('./simulate-script.ts', import.meta.url), new URL('./program.ts', import.meta.url)]
  const words = [...guestFlags, '--no-warnings', ...files.map((file) => fileURLToPath(file))]
  const cache = module.getCompileCacheDir?.()
  const env = { ...(cache && { NODE_COMPILE_CACHE: dirname(cache) }), ...process.env }
  return new Promise((resolve) => {
    execFile(process.execPath, words, { env, signal, timeout: timeoutMs }, (exit, stdout, stderr) => {
      const lines = stdout.split('\n')
      if (exit === null) return resolve({ lines })
      const hasFailed = typeof exit.code === 'number' || exit.signal === 'SIGABRT' || exit.signal === 'SIGSEGV'
      const [error = exit.signal ?? `exit ${exit.code}`] = /^\w*(Error|Refused)\b.{0,200}/m.exec(stdout + stderr) ?? []
      resolve(hasFailed ? { lines, error } : undefined)
    })
  })
}
