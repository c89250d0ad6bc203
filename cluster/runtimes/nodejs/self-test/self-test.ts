/**
 * Tells a Node.js or a Go that breaks the simulation from a program that does. The simulation depends on internals, which
 * any release may change. The self-test simulates a program of ours in two new processes, which must print the same.
 */
import { execFile } from 'node:child_process'
import module from 'node:module'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Obstacle, unsupportedNode } from '../../../base/platform.ts'
import type { GoBuild } from '../../../definitions/project/go/go-run.ts'
import { SimulationRefused } from '../../../interfaces/runtime.ts'
import { simulatedProgramOf } from '../go/build/build.ts'
import { goFile } from '../go/build/edits.ts'
import { guestFlags } from '../guest/flags.ts'
import type { Program } from '../guest/process.ts'

interface Output {
  readonly lines: readonly string[]
  readonly error?: string
}

const timeoutMs = 60_000

/** By the program and `NODE_OPTIONS`, which can change Node.js too. */
const problems = new Map<string, string | undefined>()

/** Returns an obstacle if the self-test fails. A test that was stopped proves nothing against Node.js. */
export async function whyNodeIsUnsupported(signal?: AbortSignal): Promise<Obstacle | undefined> {
  const problem = await selfTest({ script: fileURLToPath(new URL('./program.ts', import.meta.url)) }, signal)
  return problem === undefined ? undefined : unsupportedNode(`its own test program ${problem}`)
}

/** The same for the Go of this build. */
export async function whyGoIsUnsupported(build: GoBuild, signal?: AbortSignal): Promise<Obstacle | undefined> {
  let problem: string | undefined
  try {
    const go = simulatedProgramOf({ ...build, flags: [], targets: [goFile('self-test/main.go')] })
    problem = await selfTest({ go }, signal)
  } catch (error) {
    if (!(error instanceof SimulationRefused)) throw error
    problem = `is refused, because ${error.message}`
  }
  if (problem === undefined) return undefined
  return {
    why: `the simulation fails with this Go: its own test program ${problem}`,
    remedy: 'upgrade faultline, or install another release of Go',
  }
}

async function selfTest(program: Partial<Program>, signal: AbortSignal | undefined): Promise<string | undefined> {
  const key = JSON.stringify([program, process.env.NODE_OPTIONS])
  if (problems.has(key) || signal?.aborted) return problems.get(key)
  const [first, second] = await Promise.all([simulateOnce(program, signal), simulateOnce(program, signal)])
  if (first && second) problems.set(key, problemOf(first, second))
  return problems.get(key)
}

function problemOf(first: Output, second: Output): string | undefined {
  const error = first.error ?? second.error
  if (error !== undefined) return `fails in the simulation (${error})`
  const line = first.lines.find((each, at) => each !== second.lines[at])
  return line === undefined ? undefined : `gives another run each time (in its test of ${line.split(':')[0]})`
}

/** Returns `undefined` if the process did not start, or was stopped from outside. */
function simulateOnce(program: Partial<Program>, signal: AbortSignal | undefined): Promise<Output | undefined> {
  const script = fileURLToPath(new URL('./simulate-program.ts', import.meta.url))
  const words = [...guestFlags, '--no-warnings', script, JSON.stringify(program)]
  const cache = module.getCompileCacheDir?.()
  const env = { ...(cache && { NODE_COMPILE_CACHE: dirname(cache) }), ...process.env }
  return new Promise((resolve) => {
    execFile(process.execPath, words, { env, signal, timeout: timeoutMs }, (exit, stdout, stderr) => {
      const lines = stdout.split('\n')
      if (exit === null) return resolve({ lines })
      const hasFailed = typeof exit.code === 'number' || exit.signal === 'SIGABRT' || exit.signal === 'SIGSEGV'
      const printed = /^\w*(Error|Refused)\b.{0,200}/m.exec(stdout + stderr)?.[0]
      const error = printed ?? exit.signal ?? `exit ${exit.code}`
      resolve(hasFailed ? { lines, error } : undefined)
    })
  })
}
