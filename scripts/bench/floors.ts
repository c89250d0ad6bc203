/**
 * Guards the tuned constants of detection, grouping, shrinking and `verify`: `npm run bench:floors -- --help`. Each
 * benchmark ends after a number of runs or of simulated seconds, so its figures do not depend on the machine's speed.
 *
 * A harmless change can give a seed another run. Most floors therefore lie a little below the measured figures.
 * False alarms and wrong proofs get no such margin.
 */
import { join } from 'node:path'
import { Argument, Command } from 'commander'
import { execa } from 'execa'

export interface Benchmark {
  /** The arguments of `node`, separated by spaces. The command must exit with 0. */
  readonly command: string
  readonly floors: readonly Floor[]
}

/** The figure is the first group of the pattern in the command's output, added up over all matches. */
type Floor = { readonly what: string; readonly pattern: RegExp } & (
  | { readonly atLeast: number }
  | { readonly atMost: number }
)

interface Checked {
  readonly holds: boolean
  readonly text: string
}

const blindZoo = 'controller/launch.js zoo --blind --real-for 0s --simulated-for 20m --first-seed v3-1'
const foundInZoo = /\*\*found\*\* \| (\d+) of/

export const benchmarks = {
  detection: {
    command: blindZoo,
    floors: [{ what: 'bugs that clients alone find', pattern: foundInZoo, atLeast: 25 }],
  },
  'detection-audit': {
    command: `${blindZoo} --audit`,
    floors: [{ what: 'bugs found with the audit', pattern: foundInZoo, atLeast: 27 }],
  },
  'detection-library': {
    command: 'scripts/bench/library.ts --first-seeds v3-1001 --runs 30',
    floors: [{ what: 'bugs of real libraries found', pattern: /^median: (\d+) of/, atLeast: 22 }],
  },
  'false-alarms': {
    command: 'scripts/bench/library.ts --first-seeds v3-5001 --correct 100',
    floors: [{ what: 'valid runs of the correct store', pattern: /without a bug: .*?(\d+) valid/, atLeast: 100 }],
  },
  grouping: {
    command: 'scripts/bench/findings.ts --first-seed v2-1001',
    floors: [
      { what: 'bugs with one finding', pattern: /^bugs with one finding: (\d+)/, atLeast: 20 },
      { what: 'unrelated pairs with two findings', pattern: /^unrelated pairs .*: (\d+)/, atLeast: 4 },
      { what: 'pairs with two findings', pattern: /^all pairs .*: (\d+)/, atLeast: 138 },
    ],
  },
  shrinking: {
    command: 'scripts/bench/shrink.ts',
    floors: [
      { what: 'failures that shrank', pattern: /^(\d+) of \d+ failures shrank/, atLeast: 17 },
      { what: 'new tries that failed', pattern: /^All results fail in (\d+)/, atLeast: 160 },
      { what: 'median faults of a reproducer', pattern: /faults before, (\d+) after/, atMost: 4 },
      { what: 'median seconds per failure', pattern: /after, (\d+) s per failure/, atMost: 18 },
    ],
  },
  verify: {
    command: 'scripts/bench/verify.ts --only bugs',
    floors: [
      { what: 'unfixed bugs called fixed', pattern: /^\| all \| \d+ \| (\d+)/, atMost: 0 },
      { what: 'fixes confirmed', pattern: /^\| all \|.* (\d+) \|$/, atLeast: 103 },
    ],
  },
  'verify-edits': {
    command: 'scripts/bench/verify.ts --only edits',
    floors: [
      { what: 'other edits called a fix', pattern: /^\| (?!fixes the bug).* \| (?:no|yes) \| (\d+)/, atMost: 0 },
      { what: 'fixes confirmed', pattern: /^\| fixes the bug \| (?:no|yes) \| (\d+)/, atLeast: 31 },
    ],
  },
} satisfies Record<string, Benchmark>

/** Runs a benchmark, and shows its output while it runs. */
export async function measure({ command, floors }: Benchmark): Promise<Checked[]> {
  console.log(`\n$ node ${command}`)
  const { failed, shortMessage, stdout } = await execa(process.execPath, command.split(' '), {
    cwd: join(import.meta.dirname, '../..'),
    stdout: ['pipe', 'inherit'],
    stderr: 'inherit',
    reject: false,
  })
  const checked = floors.map((floor) => compare(floor, stdout))
  return failed ? [...checked, { holds: false, text: String(shortMessage) }] : checked
}

export function compare(floor: Floor, output: string): Checked {
  const numbers = output.split('\n').flatMap((line) => floor.pattern.exec(line)?.[1] ?? [])
  if (numbers.length === 0) return { holds: false, text: `${floor.what}: not in the output` }
  const figure = numbers.reduce((sum, each) => sum + Number(each), 0)
  return 'atLeast' in floor
    ? { holds: figure >= floor.atLeast, text: `${floor.what}: ${figure}, expected at least ${floor.atLeast}` }
    : { holds: figure <= floor.atMost, text: `${floor.what}: ${figure}, expected at most ${floor.atMost}` }
}

if (import.meta.main) {
  const { args } = new Command('npm run bench:floors --')
    .description('Runs the deterministic benchmarks, and exits with 1 if a figure is worse than its floor.')
    .addArgument(new Argument('[benchmarks...]', 'run only these').choices(Object.keys(benchmarks)))
    .parse()
  const lines: string[] = []
  for (const [name, benchmark] of Object.entries(benchmarks)) {
    if (args.length > 0 && !args.includes(name)) continue
    for (const { holds, text } of await measure(benchmark)) {
      lines.push(`${holds ? 'passed' : 'FAILED'}  ${name.padEnd(18)} ${text}`)
      if (!holds) process.exitCode = 1
    }
  }
  console.log(`\n${lines.join('\n')}`)
}
