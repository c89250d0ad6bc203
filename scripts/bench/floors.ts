/**
 * Guards the tuned constants of detection, grouping, shrinking and `verify`: `npm run bench:floors -- --help`. Each
 * benchmark ends after a number of runs or of simulated seconds, so its figures do not depend on the machine's speed.
 *
 * A harmless change can give a seed another run. Most floors therefore lie a little below the measured figures.
 * False alarms and wrong confirmations get no such margin. CONTRIBUTING.md has those figures, also without each mechanism.
 */
import { join } from 'node:path'
import { Argument, Command } from 'commander'
import { execa } from 'execa'
import { firstSeed, seedAfter } from '../../controller/planning/inputs/seed.ts'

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

const seed = seedAfter(firstSeed, 1000)

const blindZoo = `controller/launch.js zoo --blind --real-for 0s --simulated-for 20m --first-seed ${seed}`
const foundInZoo = /\*\*found\*\* \| (\d+) of/

/** The bugs that fail in at least three of 20 runs, and two more for the unrelated pairs. */
const frequentBugs = [
  ...['rpc-failure-counts-as-vote', 'append-no-prev-check', 'vote-no-log-check', 'slow-backtrack-no-snapshot'],
  ...['leader-local-read', 'double-vote', 'commit-minority', 'ack-before-commit', 'ack-before-fsync'],
  ...['commit-beyond-verified', 'ack-last-index', 'follower-local-read', 'snapshot-index-behind-state'],
  'snapshot-forgets-members',
]

export const benchmarks = {
  detection: {
    command: blindZoo,
    floors: [{ what: 'bugs that clients alone find', pattern: foundInZoo, atLeast: 21 }],
  },
  'detection-audit': {
    command: `${blindZoo} --audit`,
    floors: [{ what: 'bugs found with the audit', pattern: foundInZoo, atLeast: 25 }],
  },
  'detection-library': {
    command: `scripts/bench/library.ts --first-seeds ${seed} --runs 9`,
    floors: [{ what: 'bugs of real libraries found', pattern: /^median: (\d+) of/, atLeast: 11 }],
  },
  'false-alarms': {
    command: `scripts/bench/library.ts --set members --first-seeds ${seed} --correct 60 --jobs 2`,
    floors: [{ what: 'valid runs of the correct store', pattern: /without a bug: .*?(\d+) valid/, atLeast: 60 }],
  },
  grouping: {
    command: `scripts/bench/findings.ts --first-seed ${seed} --runs 20 ${frequentBugs.join(' ')}`,
    floors: [
      { what: 'bugs with one finding', pattern: /^bugs with one finding: (\d+)/, atLeast: 11 },
      { what: 'unrelated pairs with two findings', pattern: /^unrelated pairs .*: (\d+)/, atLeast: 2 },
      { what: 'pairs with two findings', pattern: /^all pairs .*: (\d+)/, atLeast: 35 },
    ],
  },
  shrinking: {
    command: `scripts/bench/shrink.ts --first-seed ${seed}`,
    floors: [
      { what: 'failures that shrank', pattern: /^(\d+) of \d+ failures shrank/, atLeast: 17 },
      { what: 'new tries that failed', pattern: /^All results fail in (\d+)/, atLeast: 160 },
      { what: 'median faults of a reproducer', pattern: /faults before, (\d+) after/, atMost: 10 },
      { what: 'median seconds per failure', pattern: /after, (\d+) s per failure/, atMost: 20 },
    ],
  },
  verify: {
    command: 'scripts/bench/verify.ts --only bugs --cases 1',
    floors: [
      { what: 'unfixed bugs called fixed', pattern: /^\| all \| \d+ \| (\d+)/, atMost: 0 },
      { what: 'fixes confirmed', pattern: /^\| all \|.* (\d+) \|$/, atLeast: 22 },
    ],
  },
  'verify-edits': {
    command: 'scripts/bench/verify.ts --only edits --cases 1',
    floors: [
      { what: 'other edits called a fix', pattern: /^\| (?!fixes the bug).* \| (?:no|yes) \| (\d+)/, atMost: 0 },
      { what: 'fixes of the only bug confirmed', pattern: /^\| fixes the bug \| no \| (\d+)/, atLeast: 2 },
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
