/** Describes the environment of a run: versions, git repository, and the commands that started it and repeat it. */
import { existsSync, readFileSync } from 'node:fs'
import { relative } from 'node:path'
import { execaSync } from '../../cluster/base/lazy-packages.ts'
import { masked, storedOption, storedOptions } from '../../cluster/base/secrets.ts'
import type { Plan } from '../../nemesis/plan.ts'
import type { Environment } from '../../results/store/run.ts'
import { quoted } from '../../results/summaries/markdown.ts'
import type { PlanOptions } from '../plan/options.ts'
import { parseSeed, withVariation } from '../plan/seed.ts'

/** The version of faultline. */
export const { version }: { readonly version: string } = JSON.parse(
  readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
)

export function describeEnvironment(mode: Environment['mode'], repeat = ''): Environment {
  const git = gitState()
  return {
    startedAt: new Date().toISOString(),
    mode,
    faultline: version,
    node: process.version,
    platform: `${process.platform}-${process.arch}`,
    ...(git ? { git } : {}),
    command: typedCommand(),
    repeat,
  }
}

/** The version with the commit of a clone. Two machines simulate a seed in the same way only if this is equal. */
export function exactVersion(): string {
  const git = gitState()
  return git === undefined ? version : `${version} (${git.commit.slice(0, 12)}${git.dirty ? ', changed' : ''})`
}

/** The npm package contains the state of the clone in which it was made. */
export const packedGitState = new URL('../../dist/git.json', import.meta.url)

export function gitState(): Environment['git'] | undefined {
  const root = new URL('../..', import.meta.url)
  // An installed package may be inside its user's repository.
  if (!existsSync(new URL('.git', root)))
    return existsSync(packedGitState) ? JSON.parse(readFileSync(packedGitState, 'utf8')) : undefined
  const options = { cwd: root, reject: false } as const
  const commit = execaSync('git', ['rev-parse', 'HEAD'], options)
  if (commit.failed) return undefined // The command git is missing.
  const status = execaSync('git', ['--no-optional-locks', 'status', '--porcelain', '--untracked-files=no'], options)
  return { commit: commit.stdout, dirty: status.stdout !== '' }
}

/** The current command line, stored with each run. Reports are shared, so they must not contain passwords. */
export function typedCommand(words: readonly string[] = process.argv.slice(2)): string {
  const shown = words.map((word, at) => {
    const [, flag, name, value] = /^(--set=|)([^=]+)=(.*)$/s.exec(word) ?? []
    const isOption = name !== undefined && (flag !== '' || words[at - 1] === '--set')
    if (isOption) return `${flag}${name}=${storedOption(name, value)}`
    return word.includes('://') ? masked(word.replace(/(:\/\/[^:/]*:).*@/, '$1PASSWORD@')) : word
  })
  return ['npx faultline', ...shown.map(quoted)].join(' ')
}

/** The command with these options. Without a seed, it draws a random plan. */
export function repeatCommand(options: Partial<PlanOptions>): string {
  const { before, after } = switchesOf(options)
  const { isSimulated, isVaried, seed, worldSeed } = options
  return [
    ...[isSimulated ? simulatedRun : realRun, ...before, ...setupWords(options), ...after],
    ...(seed === undefined ? [] : ['--seed', quoted(withVariation(seed, isVaried))]),
    ...(worldSeed === undefined ? [] : ['--world', quoted(worldSeed)]),
  ].join(' ')
}

/** The command that runs the plan in a file. Its path is relative if possible, so that it works on other machines. */
export function repeatPlan(mode: 'real' | 'sim', file: string): string {
  return `${mode === 'sim' ? simulatedRun : realRun} --plan ${quoted(portable(file))}`
}

/** The call that repeats the run in `dir`, whose plan was made from objects. */
export function repeatInline({ inline = [] }: Plan, dir: string): string {
  return `await run({ plan: ${JSON.stringify(portable(`${dir}/plan.json`))}, ${inline.join(', ')} })`
}

function portable(file: string): string {
  const path = relative('', file)
  return path.startsWith('..') ? file : path
}

const realRun = 'npx faultline run'
const simulatedRun = 'npx faultline simulate'

/** The switches that stand before and after the settings. */
function switchesOf(options: Partial<PlanOptions>): { readonly before: string[]; readonly after: string[] } {
  const { seed, hasScenarios, hasChanges } = options
  if (seed !== undefined && parseSeed(seed) === undefined) return flagsOfV1(options)
  const given = Object.entries({ scenarios: hasScenarios, changes: hasChanges }).filter(([, is]) => is !== undefined)
  return { before: [], after: given.map(([name, isOn]) => `--${isOn ? '' : 'no-'}${name}`) }
}

/** The flags that a repeat command needs beside a seed of version 1. */
function flagsOfV1(options: Partial<PlanOptions>): { readonly before: string[]; readonly after: string[] } {
  const { hasChanges, hasScenarios, isSimulated, isVaried } = options
  const flags = { '--vary': !isSimulated && isVaried, '--scenarios': hasScenarios, '--changes': hasChanges }
  return {
    before: isSimulated && !isVaried ? ['--plain'] : [],
    after: Object.entries(flags).flatMap(([flag, isOn]) => (isOn ? flag : [])),
  }
}

function setupWords(options: Partial<PlanOptions>): string[] {
  const words: string[] = []
  const add = (flag: string, value: unknown): void => {
    if (value !== undefined) words.push(flag, quoted(String(value)))
  }
  add('--system', options.system)
  add('--bug', options.bug)
  add('--nodes', options.nodes)
  add('--workload', options.workload)
  add('--faults', options.faults && (options.faults.join(',') || 'none'))
  add('--without', options.without?.join(',') || undefined)
  add('--scenario', options.scenarios?.join(',') || undefined)
  add('--start-with', options.startsWith?.join(',') || undefined)
  add('--clients', options.clients)
  add('--time', options.durationMs === undefined ? undefined : options.durationMs / 1000)
  add('--fault-length', options.faultLengthMs === undefined ? undefined : options.faultLengthMs / 1000)
  add('--calm', options.calmMs === undefined ? undefined : options.calmMs / 1000)
  add('--op-timeout', options.opTimeoutMs)
  add('--sessions', options.sessionTtl)
  add('--availability', options.availability)
  add('--recovery', options.recoveryMs)
  if (options.prefersLeader) words.push('--prefer-leader')
  if (options.isAudited !== undefined) words.push(options.isAudited ? '--audit' : '--no-audit')
  for (const [name, value] of Object.entries(storedOptions(options.systemOptions ?? {})))
    add('--set', `${name}=${value}`)
  for (const [name, value] of Object.entries(options.workloadOptions ?? {})) add('--with', `${name}=${value}`)
  return words
}
