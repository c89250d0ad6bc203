/** `faultline prune`: removes old runs, so that the directory of runs stays below a size. */
import { Command, InvalidArgumentError, Option } from 'commander'
import { readFindings } from '../../results/findings/store.ts'
import { plural } from '../../results/report/figures.ts'
import { type Pruned, prune } from '../../results/store/list/prune.ts'
import { defaultRoot } from '../../results/store/store.ts'

interface PruneCommandOptions {
  readonly limit: number
  readonly dryRun: boolean
  readonly root: string
}

const defaultLimit = 10e9

export function pruneCommand(): Command {
  return new Command('prune')
    .description(
      'Delete stored runs until the rest fit into --limit, starting with the oldest valid runs. The newest run and the best reproducer of each finding are kept.',
    )
    .addOption(limitOption())
    .option('--dry-run', 'show what would be removed, without removing it', false)
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action(({ limit, dryRun, root }: PruneCommandOptions) => {
      const pruned = pruneRoot(root, limit, dryRun)
      for (const { row, bytes } of pruned.removed)
        console.log(`${size(bytes).padStart(9)}  ${(row.outcome ?? '').padEnd(10)}  ${row.name}`)
      console.log(prunedText(pruned, dryRun))
    })
}

export function limitOption(): Option {
  return new Option('--limit <size>', 'maximum total size of stored runs, in MB or GB')
    .argParser(bytes)
    .default(defaultLimit, size(defaultLimit))
}

/** Keeps the reproducers of all findings, and the real runs that confirm them. */
export function pruneRoot(root: string, maxBytes: number, isDryRun = false): Pruned {
  const keep = new Set(
    readFindings(root).flatMap(({ example, confirmation }) => [example.run ?? [], confirmation?.run ?? []].flat()),
  )
  return prune(root, { maxBytes, keep, isDryRun })
}

export function prunedText({ removed, beforeBytes, afterBytes }: Pruned, isDryRun = false): string {
  const [verb, left] = isDryRun ? ['would be removed', 'would be left'] : ['removed', 'left']
  return `${plural(removed.length, 'run')} ${verb}, ${size(afterBytes)} of ${size(beforeBytes)} ${left}`
}

function size(bytes: number): string {
  return bytes < 1e9 ? `${(bytes / 1e6).toFixed(1)} MB` : `${(bytes / 1e9).toFixed(1)} GB`
}

function bytes(text: string): number {
  const [, number, unit] = /^(\d+(?:\.\d+)?)(MB|GB)$/.exec(text) ?? []
  if (number === undefined) throw new InvalidArgumentError('expected a number with MB or GB, e.g. 500MB.')
  return Number(number) * (unit === 'MB' ? 1e6 : 1e9)
}
