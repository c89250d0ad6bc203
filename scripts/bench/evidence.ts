/** Measures the tables of `docs/evidence.md` again, and prints them as Markdown: `npm run bench:evidence -- --help`. */
import { join } from 'node:path'
import { Argument, Command } from 'commander'
import { execa } from 'execa'

const root = join(import.meta.dirname, '../..')

interface Row {
  /** The cells before the figure, as the manual has them. */
  readonly title: string
  /** The arguments of `node`, separated by spaces. */
  readonly command: string
  /** Finds the figure in the command's output. The groups of the first match fill `$1` and `$2` of the text. */
  readonly figure: readonly [pattern: RegExp, text: string]
}

function simulatedBugs(title: string, set: string): Row {
  const command = `scripts/bench/library.ts --set ${set} --limit 120 --first-seeds v5-1001`
  return { title, command, figure: [/^median: (\d+ of \d+) found/m, '$1'] }
}

function knownBugs(title: string, options: string): Row {
  const command = `controller/launch.js zoo --blind --audit ${options}`
  return { title, command, figure: [/\*\*found\*\* \|[ |]*(\d+ of \d+)/, '$1'] }
}

function realCampaigns(firstSeed: string): Row {
  const command = `scripts/bench/real.ts --first-seed ${firstSeed}`
  return { title: `\`${firstSeed}\``, command, figure: [/^found: (.*)/m, '$1'] }
}

function correctStore(title: string, options: string): Row {
  const command = `scripts/bench/library.ts --correct 1000 ${options}`
  return { title, command, figure: [/^\d+ runs without a bug: (.*)/m, '$1'] }
}

function proofs(title: string, set: string): Row {
  const command = `scripts/bench/verify.ts --only late ${set}`
  return { title, command, figure: [/^true fixes confirmed: (.*); false fixes called fixed: (.*)/m, '$1 | $2'] }
}

function simulationSpeed(title: string, options: string): Row {
  const command = `scripts/bench/simulation.ts --first-seed v5-1 ${options}`
  return { title, command, figure: [/^median: (\d+) simulated seconds/m, '$1'] }
}

export const tables = {
  bugs: [
    simulatedBugs('`pipelined` | `v5`', 'pipelined'),
    simulatedBugs('`library` | `v5`', 'tuned'),
    simulatedBugs('`streaming` | `v5`', 'streaming'),
    knownBugs('built-in, 20 simulated minutes | `v5`', '--real-for 0s --simulated-for 20m --first-seed v5-1'),
  ],
  real: [realCampaigns('v5-2001'), realCampaigns('v5-3001')],
  'false-alarms': [
    correctStore('`pipelined` | `v5`', '--set pipelined --first-seeds v5-20001'),
    correctStore('`streaming` | `v5`', '--set streaming --first-seeds v5-20001'),
    correctStore('`library` | `v5`', '--set members --first-seeds v5-20001'),
    correctStore(
      '`library`, with changes of members | `v4`',
      '--set members --first-seeds v4-1001 --flags=--faults=membership,move-leader,restart,wipe,partition,kill,pause,power,hold',
    ),
    {
      title: 'built-in | `v5`',
      command: 'controller/launch.js simulate --first-seed v5-500000 --runs 1000 --keep-going',
      figure: [/^[\d,]+ runs: ([^;]*);/m, '$1'],
    },
  ],
  fixes: [
    proofs('the first 20 bugs', 'tuned'),
    proofs('20 further bugs', 'others'),
    {
      title: '8 stores with three to five bugs at once',
      command: 'scripts/bench/verify.ts --only many',
      figure: [/^fixes beside other bugs confirmed: (.*)/m, '$1 | –'],
    },
  ],
  speed: [
    simulationSpeed('`library`: simulated seconds per CPU second', '--system calibration/library/kv.yaml --runs 30'),
    simulationSpeed('built-in store: the same', '--runs 100'),
    {
      title: 'etcd 3.4.23: effective faults per minute',
      command: 'scripts/bench/faults.ts etcd --campaign 3m',
      figure: [/: (\d+)\.\d+ faults per minute/, '$1'],
    },
  ],
} satisfies Record<string, readonly Row[]>

export function lineOf({ title, figure: [pattern, text] }: Row, output: string): string | undefined {
  const found = pattern.exec(output)?.[0]
  return found && `| ${title} | ${found.replace(pattern, text)} |`
}

/** Shows the output of the row's command while it runs, and returns the row's line. */
async function measure(row: Row): Promise<string> {
  console.log(`\n$ node ${row.command}`)
  const { failed, stdout } = await execa(process.execPath, row.command.split(' '), {
    cwd: root,
    stdout: ['pipe', 'inherit'],
    stderr: 'inherit',
    reject: false,
  })
  const line = lineOf(row, stdout)
  if (failed || line === undefined) process.exitCode = 1
  return line ?? `| ${row.title} | not in the output |`
}

if (import.meta.main) {
  const { args } = new Command('npm run bench:evidence --')
    .description('Measures one table of docs/evidence.md. It takes up to three hours, and needs an idle machine.')
    .addArgument(new Argument('<table>').choices(Object.keys(tables)))
    .parse()
  const lines: string[] = []
  for (const row of tables[args[0] as keyof typeof tables]) lines.push(await measure(row))
  console.log(`\n${lines.join('\n')}`)
}
