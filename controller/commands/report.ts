import { Command } from 'commander'
import { resolveRunOrFinding, runOrFinding } from '../../results/findings/resolve.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { defaultRoot } from '../../results/store/store.ts'
import { writeReport } from '../../results/summaries/of-run.ts'
import { readJudged } from '../judge/judge-interrupted.ts'
import { coloured } from '../terminal/display.ts'

export function reportCommand(): Command {
  return new Command('report')
    .description('Regenerate the report of a stored run. The exit code is that of its outcome.')
    .argument('[run]', runOrFinding, 'latest')
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action((given: string, { root }: { root: string }) => {
      const dir = resolveRunOrFinding(root, given).dir
      const run = readJudged(dir)
      const text = writeReport(dir, run)
      console.log(run.outcome === undefined ? text : coloured(text, run.outcome.outcome))
      process.exitCode = run.outcome ? outcomes[run.outcome.outcome].exitCode : outcomes.unknown.exitCode
    })
}
