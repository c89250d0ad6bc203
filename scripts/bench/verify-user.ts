/** The steps of a user, through the command line of any checkout: find a failure, shrink it, edit the store, and verify. */
import assert from 'node:assert/strict'
import { appendFileSync, cpSync, existsSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { type Bug, definition, writeProject } from '../../calibration/false-fixes/project.ts'
import { readLedger } from '../../controller/investigate/ledger/ledger.ts'
import { defaultRoot } from '../../results/store/run.ts'
import { cpuSecondsOfTree } from './cpu-time.ts'

export interface User {
  /** The checkout whose command line runs. */
  readonly release: string
  /** The folder of the prepared projects, and of the output of each command. */
  readonly projects: string
  readonly isReal: boolean
  /** Replaces the default limit of `shrink`. */
  readonly shrinkFor?: string | undefined
  /** Replaces that of `verify`. */
  readonly verifyFor?: string | undefined
}

export interface Cost {
  readonly wallS: number
  readonly cpuS: number
}

/** A project with a shrunk finding, before any edit. */
export interface Prepared extends Cost {
  /** The argument of `verify`: the one that the output has advised, or else that of `shrink`. */
  readonly finding: string
  readonly release: string
}

export interface Verified extends Cost {
  readonly answer: Answer
  /** The nearby plans that ran before the answer. For a false fix, this shows how many a fix must pass. */
  readonly nearbyPlans: number
}

export const answers = ['fixed', 'still failing', 'undecided'] as const
export type Answer = (typeof answers)[number]

export interface Finished extends Cost {
  readonly exitCode: number | undefined
  readonly output: string
  readonly stdout: string
}

const mostRealRuns = 10
/** `verify` has seen the failure again, and only prepares the next call. The benchmark ends the call there. */
const afterFailure = /^(It still fails|Measuring how often the current code fails|The stored run still fails)/m

/** Finds and shrinks the failure, unless an earlier call has left the project in the folder. */
export async function prepared(bug: Bug, user: User): Promise<Prepared> {
  const project = projectOf(bug, user)
  const record = `${project}.json`
  if (existsSync(record)) return JSON.parse(readFileSync(record, 'utf8'))
  for (const path of [project, `${project}.log`]) rmSync(path, { recursive: true, force: true })
  writeProject(bug, project)
  const steps = await untilFailure(bug, user)
  const limit = user.shrinkFor === undefined ? [] : ['--for', user.shrinkFor]
  const target = shrinkTarget(steps, project)
  assert(target, `the output names nothing to shrink; see ${project}.log`)
  steps.push(await faultline(['shrink', target, '--jobs', '1', ...limit], project, user))
  const sum = (field: keyof Cost): number => steps.reduce((total, step) => total + step[field], 0)
  const finding = advised('verify', steps, project) ?? target
  const result = { finding, release: user.release, wallS: sum('wallS'), cpuS: sum('cpuS') }
  writeFileSync(record, JSON.stringify(result))
  return result
}

/** Edits a copy of the prepared project, so that no case sees the tries of another. */
export async function verifiedAfter(
  edit: (directory: string) => void,
  { bug, label }: { readonly bug: Bug; readonly label: string },
  user: User,
): Promise<Verified> {
  const { finding } = await prepared(bug, user)
  const copy = `${projectOf(bug, user)}.${label}`
  for (const path of [copy, `${copy}.log`]) rmSync(path, { recursive: true, force: true })
  cpSync(projectOf(bug, user), copy, { recursive: true, verbatimSymlinks: true })
  try {
    edit(copy)
    const limit = user.verifyFor === undefined ? [] : ['--for', user.verifyFor]
    const words = ['verify', finding, '--jobs', '1', ...limit]
    const { exitCode, output, ...cost } = await faultline(words, copy, { ...user, endsAt: afterFailure })
    const answer = afterFailure.test(output) ? 'still failing' : answerOf({ exitCode, output })
    assert(answer, `verify gave no answer; see ${copy}.log`)
    const tries = readLedger(join(copy, defaultRoot)).filter((entry) => entry.type === 'try')
    return { answer, nearbyPlans: tries.filter(({ seed }) => seed.startsWith('nearby')).length, ...cost }
  } finally {
    rmSync(copy, { recursive: true })
  }
}

export function answerOf({ exitCode = -1, output }: Pick<Finished, 'exitCode' | 'output'>): Answer | undefined {
  const answer = answers[exitCode]
  return output.includes(`${answer}: `) ? answer : undefined
}

function projectOf({ name }: Bug, { projects, isReal }: User): string {
  return join(projects, isReal ? 'real' : 'simulated', name)
}

async function untilFailure(bug: Bug, user: User): Promise<Finished[]> {
  const project = projectOf(bug, user)
  const system = ['--system', definition, '--set', `bug=${bug.name}`]
  const commands = user.isReal
    ? Array.from({ length: mostRealRuns }, (_, at) => `run --seed plain-${at + 1} ${bug.realFlags}`)
    : ['simulate --first-seed 1 --jobs 1']
  const steps: Finished[] = []
  for (const command of commands) {
    steps.push(await faultline([...command.split(' '), ...system], project, user))
    if (steps.at(-1)?.exitCode === 1) return steps
  }
  assert.fail(`no run shows ${bug.name}; see ${project}.log`)
}

/** A single run advises `shrink`. A campaign lists the finding that it describes first. */
export function shrinkTarget(steps: readonly Finished[], project: string): string | undefined {
  return (
    advised('shrink', steps, project) ?? /^new +(\S+\/\S+)/m.exec(steps.at(-1)?.output ?? '')?.[1]?.replace(/,$/, '')
  )
}

/** The argument in the latest advice to run this command. A path becomes relative, so that it also fits a copy. */
export function advised(command: string, steps: readonly Finished[], project: string): string | undefined {
  const output = steps.map((step) => step.output).join('\n')
  const argument = [...output.matchAll(new RegExp(`npx faultline ${command} (\\S+)`, 'g'))].at(-1)?.[1]
  return argument?.replace(`${realpathSync(project)}/`, '')
}

/** The cache of kept code is in the folder of the projects, so that it lasts as long as they do. */
export async function faultline(
  words: readonly string[],
  cwd: string,
  { release, projects, endsAt }: Pick<User, 'release' | 'projects'> & { readonly endsAt?: RegExp },
): Promise<Finished> {
  const child = execa(process.execPath, [join(release, 'controller/launch.js'), ...words], {
    cwd,
    env: { XDG_CACHE_HOME: join(projects, 'cache'), NO_COLOR: '1' },
    stdin: 'ignore',
    all: true,
    reject: false,
  })
  assert(child.pid, 'Node.js did not start')
  child.stdout.on('data', (text) => endsAt?.test(String(text)) && child.kill('SIGKILL'))
  const cpuS = await cpuSecondsOfTree(child.pid, child)
  const { exitCode, all: output, durationMs, stdout } = await child
  appendFileSync(`${cwd}.log`, `$ faultline ${words.join(' ')}\n${output}\n`)
  return { exitCode, output, stdout, cpuS, wallS: durationMs / 1000 }
}
