/** `faultline findings`: lists the open findings as they are stored. It loads no definition, and starts no node and no build. */
import { join } from 'node:path'
import { styleText } from 'node:util'
import { Command } from 'commander'
import { findingTitle, type NextStep, nextSteps } from '../../../results/findings/advice.ts'
import type { Finding } from '../../../results/findings/finding.ts'
import { byImportance, isSeen, statusOf } from '../../../results/findings/findings.ts'
import { readIssues } from '../../../results/findings/issues-file.ts'
import { withListedIssue } from '../../../results/findings/known-issues.ts'
import { type FindingRow, retestText, rowOf, seenText, shownDir, statusText } from '../../../results/findings/rows.ts'
import { storedRun } from '../../../results/findings/shown-run.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { campaignsRootOf, defaultRoot, files } from '../../../results/store/run.ts'
import { excludedText } from '../../../results/text/campaign/caveats.ts'
import { lastCampaignOf } from '../../../results/text/campaign/earlier.ts'
import { withJson } from '../../terminal/json-output.ts'
import { printStep } from '../next-step.ts'
import { jsonOption } from '../options.ts'

/** In the order of the list. The words are those of the earlier findings in `faultline test`. */
const standings = ['fails', 'same code', 'passes', 'known issue', 'set aside'] as const

export interface ListedFinding extends FindingRow {
  readonly standing: (typeof standings)[number]
  /** The faults that it needs, if it is set aside. */
  readonly excludedFaults?: readonly string[]
  /** The page of the run that describes it. */
  readonly report?: string
  readonly next: readonly NextStep[]
}

export function findingsCommand(): Command {
  return new Command('findings')
    .description('List the findings that have no confirmed fix, each with its latest result. It starts no run.')
    .addOption(jsonOption('the list'))
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action(async ({ json, root }: { json: boolean; root: string }) => {
      await withJson(json, async () => {
        const findings = openFindings(root)
        const next = findings[0]?.next.slice(0, 1) ?? []
        if (json) return { findings, next }
        for (const finding of findings) console.log(`${findingText(finding)}\n`)
        console.log(
          findings.length === 0 ? `No finding is open in ${root}.` : `${plural(findings.length, 'open finding')}.`,
        )
        next.forEach(printStep)
        return { findings, next }
      })
    })
}

export function openFindings(root: string): ListedFinding[] {
  const known = readFindings(root)
  const issues = readIssues()
  return known
    .filter((finding) => (outcomes[finding.outcome].exitCode === 1 ? statusOf(finding) !== 'gone' : isSeen(finding)))
    .sort(byImportance)
    .map((finding) => listed(withListedIssue(finding, { issues, known }), root))
    .sort((a, b) => standings.indexOf(a.standing) - standings.indexOf(b.standing))
}

function listed(finding: Finding, root: string): ListedFinding {
  const row = rowOf(finding, root)
  const dir = shownDir(row)
  const facts = { ...row, ...(dir !== undefined && storedRun(dir) && { report: join(dir, files.page) }) }
  if (row.issue !== undefined && row.unexplained === undefined) return { ...facts, standing: 'known issue', next: [] }
  const { setAside = [] } = lastCampaignOf(campaignsRootOf(root), failureNamed(finding).system) ?? {}
  const aside = setAside.find(({ signature }) => signature === finding.signature)
  if (aside) return { ...facts, standing: 'set aside', excludedFaults: aside.faults, next: [] }
  const standing = row.hits > 0 || row.status === 'known' ? 'fails' : row.hasSameCode ? 'same code' : 'passes'
  return { ...facts, standing, next: nextSteps(row, root) }
}

function findingText(finding: ListedFinding): string {
  const { excludedFaults, next, report, signature, standing } = finding
  const facts = {
    status: statusText(finding),
    latest: latestText(finding),
    'set aside': excludedFaults && `it ${excludedText(excludedFaults)}`,
    report,
    next: next[0]?.command,
  }
  const lines = Object.entries(facts).flatMap(([label, text]) => (text ? `${label.padEnd(10)} ${text}` : []))
  const colour = standing === 'fails' ? 'red' : 'yellow'
  return [
    styleText(colour, visible(signature)),
    ...[findingTitle(finding), ...lines].map((line) => `  ${visible(line)}`),
  ].join('\n')
}

function latestText(row: FindingRow): string {
  if (row.hits > 0) return row.isFromReruns ? 'failed in a rerun' : `fails in ${seenText(row)}`
  // `verify` or `shrink` has repeated the failure since the last campaign.
  if (row.status === 'known') return 'failed in a rerun'
  const retest = retestText(row) && `: ${retestText(row)}`
  return `${row.hasSameCode ? 'did not fail' : 'passes now, but verify has not confirmed that'}${retest}`
}
