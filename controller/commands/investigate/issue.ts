/** `faultline issue FINDING|RUN`: prints a finding or a failed run as the text of an issue. */

import { isDeepStrictEqual } from 'node:util'
import { Command, Option } from 'commander'
import { masked, storedOptions } from '../../../cluster/base/secrets.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { findingNamed } from '../../../results/findings/causes.ts'
import { failureIdOf, failuresOf, type RunFailure } from '../../../results/findings/failures.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { findingOf } from '../../../results/findings/grouping.ts'
import { issuesFile } from '../../../results/findings/issues-file.ts'
import { workloadsOf } from '../../../results/findings/known-issues.ts'
import { completed, findingGiven, resolveShown, runOrFinding } from '../../../results/findings/resolve.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { readFindings, record } from '../../../results/findings/store.ts'
import type { Wanted } from '../../../results/findings/wanted.ts'
import type { LoadedRun } from '../../../results/store/run.ts'
import { defaultRoot, readRun } from '../../../results/store/store.ts'
import { issueText } from '../../../results/text/issue.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { readJudged } from '../../run/judge/judge-interrupted.ts'
import { safeJson } from '../../terminal/safe-output.ts'

export function issueCommand(): Command {
  return new Command('issue')
    .description('Print a bug report in Markdown for a finding or a failed run.')
    .argument('<finding>', runOrFinding)
    .option(
      '--known <issue>',
      'mark the finding as a known issue with this number or URL, so that it no longer fails campaigns; none removes the mark',
    )
    .addOption(
      new Option('--delete', 'forget the finding, such as one that a wrong definition caused; its runs stay')
        .default(false)
        .conflicts('known'),
    )
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action((given: string, options: { root: string; known?: string; delete: boolean }) => {
      const { root, known } = options
      if (options.delete) return forget(root, given)
      const { dir, finding: stored, isListed, named } = resolveShown(root, given)
      if (stored !== undefined && known !== undefined) return remember(root, stored, known)
      if (named !== undefined) return print(isListed ? undefined : stored, readRun(dir), named)
      const run = readJudged(dir)
      const finding = findingOf(firstFailureOf(run), readFindings(root))
      // The figures of a finding are about its own reproducer, not about this run.
      if (known === undefined) return print(finding?.example.run === run.name ? finding : undefined, run)
      if (finding !== undefined) return remember(root, finding, known)
      throw new UsageError({
        given: `--known for the run ${run.name}, whose failure no campaign has found`,
        expected: 'a finding of a campaign',
        type: 'npx faultline campaign',
      })
    })
}

function firstFailureOf({ name, outcome, plan }: LoadedRun): RunFailure {
  const [failure] = outcome === undefined ? [] : failuresOf(labelOf(plan), outcome)
  if (failure !== undefined) return failure
  throw new UsageError({
    given: `the run ${name}, which has no ${outcome === undefined ? 'outcome' : 'failure'}`,
    expected: 'a run that failed',
    type: 'npx faultline runs',
  })
}

function remember(root: string, { signature, sightings }: Finding, known: string): void {
  const name = known.trim() === 'none' ? undefined : known.trim()
  if (name === '') throw new UsageError({ given: "--known ''", expected: 'an issue, or none', type: '--known 123' })
  record(root, { type: 'filed', signature, issue: name })
  const unless = sightings.at(-1)?.listedIssue ? `, unless ${issuesFile} still lists it` : ''
  console.log(
    name === undefined
      ? `${signature} is open again. A campaign now fails if it sees this finding${unless}.`
      : `${signature} has the known issue ${name}, and no longer fails a campaign. A campaign fails again if the finding comes back after a confirmed fix, or appears with another cause, another known bug, or a workload other than ${workloadsOf(sightings).join(', ')}.`,
  )
}

/** Takes only the finding's own name, or a prefix. A symptom or a run could delete another finding than the user means. */
function forget(root: string, given: string): void {
  const findings = readFindings(root)
  const whole = completed(given, findings)
  const prefixed = findingGiven(root, given)?.named.signature === whole ? whole : undefined
  const { signature } = findingNamed(findings, given) ?? findingNamed(findings, prefixed) ?? {}
  if (signature === undefined) {
    const names = findings.map((finding) => finding.signature)
    throw new UsageError({
      given: `--delete for ${JSON.stringify(given)}, which is no finding in ${root}`,
      expected: names.length === 0 ? 'a --root with findings' : `one of ${names.join(', ')}`,
    })
  }
  record(root, { type: 'deleted', signature })
  console.log(`${signature} is deleted. A campaign that sees it again reports it as new.`)
}

function print(finding: Finding | undefined, run: LoadedRun, named?: Wanted): void {
  const { name, options } = run.plan.system
  // Loading a definition would execute it, so only a built-in system has its options explained.
  const text = issueText(
    finding,
    run,
    Object.hasOwn(systems, name) ? systemNamed(name).options : {},
    failureIdOf(named, run),
  )
  // A stored plan may have a password in plain text.
  const hasPasswords = !isDeepStrictEqual(storedOptions(options), options)
  process.stdout.write(safeJson(hasPasswords ? masked(text) : text))
}
