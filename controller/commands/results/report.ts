import { Command } from 'commander'
import { withRates } from '../../../results/findings/reproducers.ts'
import { headedBy, resolveRunOrFinding, runOrFinding } from '../../../results/findings/resolve.ts'
import { readFindingsIfWhole } from '../../../results/findings/store.ts'
import { writeReport } from '../../../results/html/write-report.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { defaultRoot } from '../../../results/store/store.ts'
import { type RunSummary, summaryOf } from '../../../results/text/run/of-run.ts'
import { readJudged } from '../../run/judge/judge-interrupted.ts'
import { withCode } from '../../run/simulate/kept-code/excerpts.ts'
import { mayAddTrail } from '../../run/simulate/late-trail.ts'
import { coloured } from '../../terminal/display.ts'
import { withJson } from '../../terminal/json-output.ts'
import { replayForTrail } from '../investigate/replay.ts'
import { jsonOption } from '../options.ts'

export function reportCommand(): Command {
  return new Command('report')
    .description('Regenerate the report of a stored run. The exit code is that of its outcome.')
    .argument('[run]', runOrFinding, 'latest')
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .addOption(jsonOption('the summary of the run'))
    .action(async (given: string, { json, root }: { json: boolean; root: string }) => {
      const { exitCode } = await withJson(json, () => report(given, root))
      process.exitCode = exitCode
    })
}

async function report(given: string, root: string): Promise<RunSummary & { readonly dir: string }> {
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
  const { exitCode } = outcomes[run.outcome?.outcome ?? 'unknown']
  return { ...summaryOf(shown), exitCode, dir }
}
