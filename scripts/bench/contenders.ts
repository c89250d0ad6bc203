/** The checkers that the benchmark compares, and how one of their processes is measured. */
import { readFileSync, writeFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join, resolve } from 'node:path'
import { InvalidArgumentError } from 'commander'
import { $ } from 'zx'
import { packChecker } from '../pack-checker.ts'
import type { Job } from './rows.ts'

export interface Contender {
  readonly name: string
  /** Returns `undefined` if this checker has no model for the history. */
  commandOf(job: Job): readonly string[] | undefined
}

/** The checker of this clone, packed as for the registry. */
export async function thisChecker(scratch: string): Promise<Contender> {
  await $`tar -xzf ${await packChecker(scratch)} -C ${scratch}`
  return packageIn(join(scratch, 'package'), { name: 'porcupine-ts', scratch })
}

/** The package `porcupine-ts` in a folder, installed or as source. */
export function packageIn(folder: string, { name, scratch }: { name: string; scratch: string }): Contender {
  const { bin, exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const exported = (name: string) => resolve(folder, exports[name].default ?? exports[name])
  // Loading TypeScript would add to the time of the short rows.
  const ownModels = join(scratch, 'own-models.mjs')
  writeFileSync(ownModels, stripTypeScriptTypes(readFileSync(join(import.meta.dirname, 'own-models.ts'), 'utf8')))
  const programs = {
    command: [resolve(folder, bin['porcupine-ts']), '--brief'],
    explained: [resolve(folder, bin['porcupine-ts'])],
    'own-models': [ownModels, exported('.')],
    random: [join(import.meta.dirname, 'random.ts'), exported('.'), exported('./models')],
    'log-speed': [join(import.meta.dirname, 'log-speed.ts'), exported('.'), exported('./formats')],
  }
  return { name, commandOf: (job) => [process.execPath, ...programs[job.program], ...job.arguments] }
}

/** `faultline check` in a clone of faultline. */
export function cloneIn(folder: string, name: string): Contender {
  const command = [process.execPath, resolve(folder, 'controller/launch.js'), 'check', '--brief']
  return { name, commandOf: (job) => (job.program === 'command' ? [...command, ...job.arguments] : undefined) }
}

/** Another checker, as a shell command that gets `MODEL FILE...`. "Performance" in `checker/README.md` has its interface. */
export function peer(command: string): Contender {
  return { name: 'peer', commandOf: (job) => job.peer && ['sh', '-c', `exec ${command} "$@"`, 'sh', ...job.peer] }
}

export interface Measurement {
  /** User and system time of all threads. */
  readonly seconds: number
  readonly peakMegabytes: number
  readonly stdout: string
  readonly stderr: string
  readonly exitCode: number | undefined
}

export interface Limits {
  /** Processor time. */
  readonly seconds: number
  readonly megabytes: number
}

const tried = $({ nothrow: true, quiet: true })

/** Runs a command under GNU time. `command` avoids the shell's own `time`. The kernel ends it at a limit. */
export async function measure(command: readonly string[], limits: Limits, scratch: string): Promise<Measurement> {
  const report = join(scratch, 'usage')
  const limited = `ulimit -c 0 && ulimit -t ${limits.seconds} && ulimit -d ${1024 * limits.megabytes} && exec "$@"`
  const timed = ['sh', '-c', limited, 'sh', ...command]
  const { stdout, stderr, exitCode } = await tried`command time -q -o ${report} -f '%U %S %M' ${timed}`
  const [user = 0, system = 0, kilobytes = 0] = readFileSync(report, 'utf8').split(' ').map(Number)
  return { seconds: user + system, peakMegabytes: kilobytes / 1024, stdout, stderr, exitCode: exitCode ?? undefined }
}

export async function hasGnuTime(): Promise<boolean> {
  return (await tried`command time --version`).stdall.includes('GNU')
}

/** Parses an option of a benchmark. */
export function wholeNumber(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Expected a whole number above 0.')
  return Number(text)
}
