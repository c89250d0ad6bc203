/** Measures the tables of `docs/evidence.md` again, and prints them as Markdown: `npm run bench:evidence -- --help`. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Argument, Command } from 'commander'
import { execa } from 'execa'

interface Row {
  /** The cells before the figure, as the manual has them. */
  readonly title: string
  /** The arguments of `node`, separated by spaces. `RELEASE` stands for the folder of `--beside`. */
  readonly command: string
  /** Finds the figure in the command's output. The groups of the first match fill `$1` and `$2` of the text. */
  readonly figure: readonly [pattern: RegExp, text: string]
}

function simulatedBugs(title: string, set: string): Row {
  const command = `scripts/bench/library.ts --set ${set} --limit 120 --first-seeds v4-1001`
  return { title, command, figure: [/^median: (\d+ of \d+) found/m, '$1'] }
}

function knownBugs(title: string, options: string): Row {
  const command = `controller/launch.js zoo --blind --audit ${options}`
  return { title, command, figure: [/\*\*found\*\* \|[ |]*(\d+ of \d+)/, '$1'] }
}

function correctStore(set: string, runs: number): Row {
  const command = `scripts/bench/library.ts --set ${set} --correct ${runs} --first-seeds v4-20001`
  const title = `\`${set === 'tuned' ? 'library' : set}\`, simulated`
  return { title, command, figure: [/^\d+ runs without a bug: (.*)/m, '$1'] }
}

function simulationSpeed(title: string, options: string): Row {
  const command = `scripts/bench/node-simulation.ts --beside RELEASE ${options}`
  return { title, command, figure: [/this +(\S+) s per CPU s.*?(\S+) times the runs/s, '$1 | $2'] }
}

export const tables = {
  bugs: [
    simulatedBugs('`pipelined` | for 3 of its bugs', 'pipelined'),
    simulatedBugs('`library`, held-out bugs | **no**', 'held-out'),
    simulatedBugs('`library` | yes', 'tuned'),
    simulatedBugs('`streaming` | yes', 'streaming'),
    knownBugs('built-in, 20 simulated minutes | yes', '--real-for 0s --simulated-for 20m --first-seed v4-1'),
    knownBugs('built-in, 2 minutes on real processes | yes', '--real-for 2m --simulated-for 0s --first-seed v4-1'),
    knownBugs('the same with `v2` seeds | yes', '--real-for 2m --simulated-for 0s --first-seed v2-1'),
  ],
  'false-alarms': [
    correctStore('pipelined', 1000),
    correctStore('streaming', 1000),
    correctStore('tuned', 1000),
    {
      title: 'built-in, simulated',
      command: 'controller/launch.js simulate --first-seed v4-500000 --runs 1000 --keep-going',
      figure: [/^[\d,]+ runs: ([^;]*);/m, '$1'],
    },
  ],
  fixes: [
    {
      title: '20 bugs',
      command: 'scripts/bench/verify.ts --only late',
      figure: [/^true fixes confirmed: (.*); false fixes called fixed: (.*)/m, '$1 | $2'],
    },
  ],
  speed: [
    simulationSpeed(
      '`library`: simulated seconds per CPU second',
      '--first-seed v3-1 --seeds 40 RELEASE/calibration/library/kv.yaml',
    ),
    simulationSpeed(
      'the built-in store as a Node.js program: the same',
      '--first-seed v2-1 --seeds 20 scripts/bench/own-store.ts',
    ),
    {
      title: 'etcd 3.4.23: effective faults per minute of a campaign',
      command: 'scripts/bench/faults.ts etcd --campaign 3m --beside RELEASE',
      figure: [/(\d+)\.\d+ faults per minute.*?(\S+) times the figure/s, '$1 | $2'],
    },
  ],
} satisfies Record<string, readonly Row[]>

export function lineOf({ title, figure: [pattern, text] }: Row, output: string): string | undefined {
  const found = pattern.exec(output)?.[0]
  return found && `| ${title} | ${found.replace(pattern, text)} |`
}

if (import.meta.main) {
  const program = new Command('npm run bench:evidence --')
    .description('Measures one table of docs/evidence.md. It takes up to two hours, and needs an idle machine.')
    .addArgument(new Argument('<table>').choices(Object.keys(tables)))
    .option('--beside <folder>', 'for the table speed: an installed checkout of the release to compare with')
    .parse()
  const name = program.args[0] as keyof typeof tables
  const { beside = '' } = program.opts<{ beside?: string }>()
  if (name === 'speed' && !(beside && existsSync(join(beside, 'node_modules'))))
    program.error('speed needs --beside, with a checkout of faultline in which `npm ci` has run')
  const lines: string[] = []
  for (const row of tables[name]) {
    console.log(`\n$ node ${row.command}`)
    const words = row.command.split(' ').map((word) => word.replace('RELEASE', () => resolve(beside)))
    const { failed, stdout } = await execa(process.execPath, words, {
      cwd: join(import.meta.dirname, '../..'),
      stdout: ['pipe', 'inherit'],
      stderr: 'inherit',
      reject: false,
    })
    const line = lineOf(row, stdout)
    if (failed || line === undefined) process.exitCode = 1
    lines.push(line ?? `| ${row.title} | not in the output |`)
  }
  console.log(`\n${lines.join('\n')}`)
}
