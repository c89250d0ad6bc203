import { Command } from 'commander'
import { withRates } from '../../../results/findings/reproducers.ts'
import { headedBy, resolveRunOrFinding, runOrFinding } from '../../../results/findings/resolve.ts'
import { readFindingsIfWhole } from '../../../results/findings/store.ts'
import { writeReport } from '../../../results/html/write-report.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { defaultRoot } from '../../../results/store/store.ts'
import { readJudged } from '../../run/judge/judge-interrupted.ts'
import { withCode } from '../../run/simulate/kept-code/excerpts.ts'
import { mayAddTrail } from '../../run/simulate/late-trail.ts'
import { coloured } from '../../terminal/display.ts'
import { replayForTrail } from '../investigate/replay.ts'

export function reportCommand(): Command {
  return new Command('report')
    .description('Regenerate the report of a stored run. The exit code is that of its outcome.')
    .argument('[run]', runOrFinding, 'latest')
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action(async (given: string, { root }: { root: string }) => {
      const { dir, finding, named } = resolveRunOrFinding(root, given)
      const loaded = readJudged(dir)
      const stored = mayAddTrail(loaded) ? await replayForTrail(loaded) : loaded
      const owner = (finding ? [finding] : readFindingsIfWhole(root)).find(({ example }) => example.run === stored.name)
      const run = owner ? withRates(stored, owner.example) : stored
      const { text, paragraphs } = writeReport(dir, run, named)
      const shown = named ? headedBy(named, run) : run
      console.log(
        shown.outcome === undefined
          ? text
          : coloured(withCode({ dir, paragraphs }, shown.outcome.clues), shown.outcome.outcome),
      )
      process.exitCode = run.outcome ? outcomes[run.outcome.outcome].exitCode : outcomes.unknown.exitCode
    })
}
