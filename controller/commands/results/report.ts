import { accessSync, constants, existsSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { warn } from '../../../cluster/base/warnings.ts'
import { failureIdOf } from '../../../results/findings/failures.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { withRates } from '../../../results/findings/reproducers.ts'
import { resolveShown, runOrFinding } from '../../../results/findings/resolve.ts'
import { readFindingsIfWhole } from '../../../results/findings/store.ts'
import { plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { writeReport } from '../../../results/html/write-report.ts'
import { cluesIn, failureIn } from '../../../results/store/failure.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { files, type LoadedRun } from '../../../results/store/run.ts'
import { defaultRoot } from '../../../results/store/store.ts'
import { type RunSummary, summaryOf } from '../../../results/text/run/of-run.ts'
import { textReportOf } from '../../../results/text/run/text.ts'
import { editedSince } from '../../run/edited-since.ts'
import { readJudged } from '../../run/judge/judge-interrupted.ts'
import { withCode } from '../../run/simulate/kept-code/excerpts.ts'
import { coloured } from '../../terminal/display.ts'
import { withJson } from '../../terminal/json-output.ts'
import { jsonOption } from '../options.ts'

export function reportCommand(): Command {
  return new Command('report')
    .description(
      'Regenerate the report of a stored run, or of the newest failure of a finding. The exit code is that of its outcome.',
    )
    .argument('[run]', runOrFinding, 'latest')
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .addOption(jsonOption('the summary of the run'))
    .action(async (given: string, { json, root }: { json: boolean; root: string }) => {
      const { exitCode } = await withJson(json, () => report(given, root))
      process.exitCode = exitCode
    })
}

async function report(given: string, root: string): Promise<RunSummary & { readonly dir: string }> {
  const { dir, finding, isListed, named } = resolveShown(root, given)
  const stored = readJudged(dir)
  const mayWrite = isWritable(dir)
  if (!mayWrite) warn(`${dir} is read-only, so the files of its report stay as they are`)
  const owner = (finding ? [finding] : readFindingsIfWhole(root)).find(({ example }) => example.run === stored.name)
  const run = owner ? withRates(stored, owner.example) : finding && !isListed ? withoutRates(stored) : stored
  const id = failureIdOf(named, run)
  const { text, paragraphs } = mayWrite ? writeReport(dir, run, named) : textReportOf(run, id)
  console.log(
    run.outcome === undefined
      ? text
      : coloured(
          withCode({ dir, paragraphs }, cluesIn(run.outcome, id)),
          (failureIn(run.outcome, id) ?? run.outcome).outcome,
        ),
  )
  if (finding && !isListed) for (const note of notesOn(finding, run, root)) console.log(visible(note))
  const { exitCode } = outcomes[run.outcome?.outcome ?? 'unknown']
  return { ...summaryOf(run, id), exitCode, dir }
}

function isWritable(dir: string): boolean {
  try {
    accessSync(dir, constants.W_OK)
    return true
  } catch {
    return false
  }
}

/** The newest failure may once have been the reproducer. Its rate from that time would contradict that of the finding. */
function withoutRates(run: LoadedRun): LoadedRun {
  if (run.outcome === undefined) return run
  const { reproducer: _outdated, ...outcome } = run.outcome
  return { ...run, outcome }
}

/** Names the reproducer if another run is shown, and an edit that the shown run does not have. */
function notesOn({ example, sightings }: Finding, { environment, name, plan }: LoadedRun, root: string): string[] {
  const { rate, run = name } = example
  const place =
    [join(root, run, files.page), join(root, run)].find((path) => existsSync(path)) ?? `${run}, which is removed`
  const measured = rate?.tries ? ` Its plan failed in ${rate.hits} of ${plural(rate.tries, 'try', 'tries')}.` : ''
  // `verify` can make a run with the kept code after an edit. The campaign that ran this code came earlier.
  const seen = sightings.findLast(({ failedCode }) => failedCode && failedCode === environment.codeFingerprint)
  const [since = ''] = [environment.startedAt, seen?.startedAt ?? environment.startedAt].sort()
  const edited = editedSince(plan.system.name, since)
  return [
    run !== name && `This is the newest stored failure. The reproducer is ${place}.${measured}`,
    edited && `This run was made before your last edit, of ${edited}. Its failures and line numbers may be outdated.`,
  ].flatMap((note) => note || [])
}
