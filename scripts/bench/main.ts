/**
 * Measures the checker from file to verdict, and prints the table of `checker/README.md`: `npm run bench -- --help`.
 * Each figure is the processor time and the peak memory of a whole process.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { data } from '../recorded-data.ts'
import {
  type Contender,
  cloneIn,
  hasGnuTime,
  type Limits,
  type Measurement,
  measure,
  packageIn,
  peer,
  thisChecker,
  wholeNumber,
} from './contenders.ts'
import { type Job, rows } from './rows.ts'

interface Options extends Limits {
  readonly release?: string
  readonly clone?: string
  readonly porcupine?: string
  readonly peer?: string
  readonly repeat: number
  readonly keep?: string
}

/** The kernel kills a process at the limit of its processor time. */
const exitCodes = { killed: 137, refused: 254 }

const program = new Command('npm run bench --')
  .description(
    'Measures the checker from file to verdict. Exits with 1 if it misses a verdict or a target, or gives a wrong verdict.',
  )
  .argument('[rows...]', 'names of rows, or their beginnings, such as own- (default: all)')
  .option('--release <folder>', 'also measure the package porcupine-ts in this folder')
  .option('--clone <folder>', 'also measure faultline check, in this clone and in the one in this folder')
  .option('--peer <command>', 'also measure this command, which gets MODEL FILE... and prints FILE: VERDICT for each')
  .option('--porcupine <folder>', "add the rows of Porcupine's logs, from the test_data in this folder")
  .option('--seconds <n>', 'limit of the processor time of each process', wholeNumber, 120)
  .option('--megabytes <n>', 'limit of the memory of each process', wholeNumber, 4096)
  .option('--repeat <n>', 'measure the checkers in turns, and print the median', wholeNumber, 1)
  .option('--keep <folder>', 'write the histories into this folder and keep them')
  .addHelpText('after', `\nRows:\n${rows.map(({ name, title }) => `  ${name.padEnd(38)}${title}`).join('\n')}`)
  .parse()
const options = program.opts<Options>()

const selected = program.args.length === 0 ? rows : program.args.flatMap(rowsNamed)
requireFile('--release', options.release, 'package.json')
requireFile('--clone', options.clone, 'controller/launch.js')
requireFile('--porcupine', options.porcupine, 'test_data')
if (!(await hasGnuTime())) program.error('The benchmark needs GNU time. On Debian, run: apt-get install time')

/** From file to explanation may take this many times as long as `--brief`. */
const maxRatio = 2

const scratch = mkdtempSync(join(tmpdir(), 'bench-'))
try {
  const { release, porcupine } = options
  const contenders = [await thisChecker(scratch)]
  if (release !== undefined) contenders.push(packageIn(release, { name: 'earlier release', scratch }))
  if (options.clone !== undefined)
    contenders.push(cloneIn(join(import.meta.dirname, '../..'), 'this clone'), cloneIn(options.clone, 'other clone'))
  if (options.peer !== undefined) contenders.push(peer(options.peer))
  const folder = resolve(options.keep ?? scratch)
  mkdirSync(folder, { recursive: true })
  printRow(['row', 'history', ...contenders.map(({ name }) => name)])
  console.log(`|${'---|'.repeat(2 + contenders.length)}`)
  for (const { name, title, prepare } of selected) {
    const job = prepare(join(folder, name), { porcupine, data })
    const cells = job === undefined ? ['skipped: the recorded histories are absent'] : await cellsOf(job, contenders)
    printRow([`\`${name}\``, title, ...cells])
  }
} finally {
  rmSync(scratch, { recursive: true })
}

function rowsNamed(start: string): typeof rows {
  const exact = rows.filter(({ name }) => name === start)
  const found = exact.length > 0 ? exact : rows.filter(({ name }) => name.startsWith(start))
  return found.length > 0 ? found : program.error(`No row is named ${start}. --help lists the rows.`)
}

function requireFile(option: string, folder: string | undefined, name: string): void {
  if (folder === undefined || existsSync(join(folder, name))) return
  program.error(`${option} expects a folder that contains ${name}, but ${folder} does not.`)
}

function printRow(cells: readonly string[]): void {
  console.log(`| ${cells.join(' | ')} |`)
}

/** The checkers take turns, so that other load on the machine affects them alike. A failure is not repeated. */
async function cellsOf(job: Job, contenders: readonly Contender[]): Promise<readonly string[]> {
  const measured = contenders.map((each) => ({
    command: each.commandOf(job),
    brief: job.program === 'explained' ? each.commandOf({ ...job, program: 'command' }) : undefined,
    runs: [] as Measurement[],
    briefRuns: [] as Measurement[],
  }))
  const failureIn = (runs: readonly Measurement[]) => runs.map((run) => failureOf(run, job)).find(Boolean)
  for (let round = 0; round < options.repeat; round++) {
    for (const { command, brief, runs, briefRuns } of measured) {
      if (command === undefined || failureIn(runs)) continue
      runs.push(await measure(command, options, scratch))
      if (brief !== undefined) briefRuns.push(await measure(brief, options, scratch))
    }
  }
  if (failureIn(measured[0]?.runs ?? [])) process.exitCode = 1
  return measured.map(({ runs, briefRuns }, place) => {
    const [median, brief] = [medianOf(runs), medianOf(briefRuns)]
    if (median === undefined) return ''
    const figures = `${median.seconds.toFixed(median.seconds < 10 ? 2 : 0)} s, ${median.peakMegabytes.toFixed(0)} MB`
    if (brief !== undefined) {
      const ratio = median.seconds / brief.seconds
      const isMissed = ratio > maxRatio
      if (place === 0 && isMissed) process.exitCode = 1
      const miss = isMissed ? `, **above the target of ${maxRatio}**` : ''
      // Rounding up keeps a narrow miss visible.
      return failureIn(runs) ?? `${(Math.ceil(100 * ratio) / 100).toFixed(2)} × \`--brief\`${miss}, ${figures}`
    }
    const remark =
      job.program === 'random'
        ? median.stdout.trim()
        : /\((.*)\)/.exec(job.program === 'log-speed' ? median.stdout : '')?.[1]
    return failureIn(runs) ?? (remark === undefined ? figures : `${remark}, ${figures}`)
  })
}

function medianOf(runs: readonly Measurement[]): Measurement | undefined {
  return runs.toSorted((a, b) => a.seconds - b.seconds)[runs.length >> 1]
}

/** Says why a process did not give the expected verdicts; `undefined` if it did. */
function failureOf({ stdout, stderr, seconds, exitCode }: Measurement, { program, expected }: Job): string | undefined {
  const verdicts = Array.from(stdout.matchAll(/^\S.*?: (valid|illegal|unknown)\b/gm), ([, verdict]) => verdict)
  const count = (verdict: string) => verdicts.filter((each) => each === verdict).length
  const { valid = 0, illegal = 0 } = expected
  if (program === 'log-speed' && stdout.includes('too slow')) return `**${stdout.trim()}**`
  if (program === 'explained' && exitCode === 1 && !stdout.includes('stale read: ')) return '**anomaly not named**'
  if (program === 'explained' && exitCode === exitCodes.killed) return `no explanation after ${seconds.toFixed(0)} s`
  if (program === 'random' ? exitCode === 0 : count('valid') === valid && count('illegal') === illegal) return undefined
  if (count('valid') > valid || count('illegal') > illegal) return '**wrong verdict**'
  const after = `after ${seconds.toFixed(0)} s`
  if (count('unknown') > 0) return `unknown ${after}`
  if (exitCode === exitCodes.killed) return `no verdict ${after}`
  if (/out of memory|memory ran out|cannot allocate|bad_alloc|allocation failed/i.test(stderr))
    return `out of memory ${after}`
  if (exitCode === exitCodes.refused) return 'refused'
  console.error(stderr.slice(0, 2000))
  return `failed with exit code ${exitCode}`
}
