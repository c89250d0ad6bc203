/** Measures the wall time from `simulate` to `fixed`, beside another checkout: `npm run bench:loop -- --help`. */
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { applyEdits } from '../../calibration/edits.ts'
import { bugs } from '../../calibration/false-fixes/bugs.ts'
import { applyTrueFix, type Bug, definition, writeProject } from '../../calibration/false-fixes/project.ts'
import { advised, answerOf, type Finished, faultline, shrinkTarget } from './verify-user.ts'

interface Case {
  readonly name: string
  readonly flags: readonly string[]
  /** Writes the unfixed store, also over an edited one. */
  write(project: string): void
  fix(project: string): void
  fixFalsely?(project: string): void
}

interface Result {
  readonly name: string
  readonly release: string
  readonly isFixed: boolean
  readonly wallS: number
}

interface Options {
  readonly release?: string
  readonly onlyRelease: boolean
  readonly afterFalseFix: boolean
  readonly for?: string
}

const checkout = resolve(import.meta.dirname, '../..')

const readme: Case = {
  name: 'readme',
  flags: [],
  write(project) {
    const [, yaml] =
      /^```yaml\n([^`]*node raft\.mjs[^`]*)```/m.exec(readFileSync(join(checkout, 'README.md'), 'utf8')) ?? []
    assert(yaml, 'the README has no definition for raft.mjs')
    writeFileSync(join(project, definition), yaml)
    cpSync(join(checkout, 'docs/example/raft.mjs'), join(project, 'raft.mjs'))
  },
  fix: (project) => applyEdits(project, [{ file: 'raft.mjs', from: "command.f === 'read'", to: 'false' }], 'the fix'),
}

/** The first two bugs of each of the five layers. */
const ten = [...Map.groupBy(bugs, ({ layer }) => layer).values()].flatMap((same) => same.slice(0, 2))
const cases = [readme, ...bugs.map(caseOf)]

const program = new Command('npm run bench:loop --')
  .description('Runs simulate, shrink, a true fix and verify, with their default jobs and limits. Use an idle machine.')
  .argument('[cases...]', `of ${cases.map(({ name }) => name).join(', ')} (default: readme and ten bugs)`)
  .option('--release <dir>', 'another checkout, which runs each case after this one')
  .option('--only-release', 'leave out this checkout', false)
  .option('--after-false-fix', 'also verify the true fix after a false one, in a copy of the shrunk project', false)
  .option('--for <duration>', 'the limit of shrink and verify (default: their own)')
  .parse()
const options = program.opts<Options>()
const names = program.args.length > 0 ? program.args : [readme, ...ten].map(({ name }) => name)
const chosen = names.map((name) => cases.find((each) => each.name === name) ?? program.error(`${name} names no case`))
const releases = [...(options.onlyRelease ? [] : [checkout]), ...(options.release ? [resolve(options.release)] : [])]
const limit = options.for === undefined ? [] : ['--for', options.for]

const folder = mkdtempSync(join(tmpdir(), 'faultline-loop-'))
console.log(`The projects and the output of their commands stay in ${folder}.`)
const loops: Result[] = []
const secondAttempts: Result[] = []
for (const each of chosen) for (const release of releases) await measure(each, release)
for (const release of releases) console.log(summaryOf(release))

function caseOf(bug: Bug): Case {
  return {
    name: bug.name,
    flags: ['--set', `bug=${bug.name}`],
    write: (project) => writeProject(bug, project),
    fix: (project) => applyTrueFix(bug, project),
    fixFalsely: (project) => applyEdits(project, bug.falseFixes[0]?.edits ?? [], `${bug.name}/1`),
  }
}

async function measure({ name, flags, write, fix, fixFalsely }: Case, release: string): Promise<void> {
  const projects = join(folder, release === checkout ? 'checkout' : 'release')
  const [project, copy] = [join(projects, name), join(projects, `${name}.false-fix`)]
  const typed = (cwd: string, ...words: string[]): Promise<Finished> => faultline(words, cwd, { release, projects })
  const report = (results: Result[], steps: Readonly<Record<string, Finished>>): void => {
    const answer = (steps.verify && answerOf(steps.verify)) ?? 'no answer'
    const wallS = Object.values(steps).reduce((sum, step) => sum + step.wallS, 0)
    const times = Object.entries(steps).map(
      ([label, step]) => `${label} ${Math.round(step.wallS)} s (${Math.round(step.cpuS)} CPU s)`,
    )
    console.log(`${name}, ${release}: ${answer} after ${Math.round(wallS)} s; ${times.join(', ')}`)
    results.push({ name, release, isFixed: answer === 'fixed', wallS })
  }
  mkdirSync(project, { recursive: true })
  write(project)
  const simulate = await typed(project, 'simulate', '--system', definition, ...flags)
  const target = shrinkTarget([simulate], project)
  if (target === undefined) return report(loops, { simulate })
  const shrink = await typed(project, 'shrink', target, ...limit)
  const verify = (cwd: string): Promise<Finished> =>
    typed(cwd, 'verify', advised('verify', [simulate, shrink], project) ?? target, ...limit)
  const hasSecondAttempt = options.afterFalseFix && fixFalsely !== undefined
  if (hasSecondAttempt) cpSync(project, copy, { recursive: true, verbatimSymlinks: true })
  fix(project)
  report(loops, { simulate, shrink, verify: await verify(project) })
  if (!hasSecondAttempt) return
  fixFalsely(copy)
  const first = await verify(copy)
  write(copy)
  fix(copy)
  report(secondAttempts, { [`false fix (${answerOf(first) ?? 'no answer'})`]: first, verify: await verify(copy) })
}

function summaryOf(release: string): string {
  const rows = Object.entries({
    "the README's bug": loops.filter(({ name }) => name === readme.name),
    'other bugs': loops.filter(({ name }) => name !== readme.name),
    'after a false fix': secondAttempts,
  }).flatMap(([label, all]) => {
    const own = all.filter((each) => each.release === release)
    if (own.length === 0) return []
    const times = own.map(({ wallS }) => wallS).sort((a, b) => a - b)
    const median = ((times[(times.length - 1) >> 1] ?? 0) + (times[times.length >> 1] ?? 0)) / 2
    return `  ${label}: ${own.filter(({ isFixed }) => isFixed).length} of ${own.length} fixed, median ${Math.round(median)} s`
  })
  return ['', release, ...rows].join('\n')
}
