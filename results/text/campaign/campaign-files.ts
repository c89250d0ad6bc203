/** Writes the summaries of a campaign: `summary.json`, `junit.xml` and `summary.md`. */
import { dirname, relative, sep } from 'node:path'
import type { FindingRow } from '../../findings/rows.ts'
import { writeSummaries } from '../run/of-run.ts'
import { campaignJunit } from './campaign-junit.ts'
import { campaignMarkdown } from './campaign-markdown.ts'
import { type CampaignFacts, type CampaignSummary, campaignSummary } from './of-campaign.ts'

/** Writes the three files into `dir`, with the paths of runs relative to it. Throws a `StoreError` if that fails. */
export function writeCampaignSummaries(
  dir: string,
  facts: CampaignFacts,
  maxListed = Number.POSITIVE_INFINITY,
): CampaignSummary {
  const { findings = [] } = facts
  const summary = campaignSummary({
    ...facts,
    findings: findings.map((row) => ({
      ...relativeTo(dir, row),
      ...(row.newestDir && { newestDir: relativeTo(dir, { dir: row.newestDir }).dir }),
    })),
    ...(facts.hints && { hints: facts.hints.map((row) => relativeTo(dir, row)) }),
    ...(facts.passedRuns && { passedRuns: facts.passedRuns.map((run) => relativeTo(dir, run)) }),
    runs: facts.runs.map((run) => relativeTo(dir, run)),
  })
  writeSummaries(dir, {
    json: withFewerRuns(summary, maxListed),
    junit: campaignJunit(summary),
    markdown: campaignMarkdown(summary, rootOf(findings), artifactsPage()),
  })
  return summary
}

/** Real and stored runs all stay. Of the others, failed ones come first. */
function withFewerRuns(summary: CampaignSummary, maxListed: number): CampaignSummary {
  const simulated = summary.runs.filter(({ mode, dir }) => mode === 'sim' && dir === undefined)
  const omitted = new Set(simulated.sort((a, b) => Number(!a.signature) - Number(!b.signature)).slice(maxListed))
  if (omitted.size === 0) return summary
  return { ...summary, runs: summary.runs.filter((run) => !omitted.has(run)), unlisted: omitted.size }
}

/** On GitHub, the page where the artifacts of this build are. Its summaries cannot link to files. */
function artifactsPage(): string | undefined {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository, GITHUB_RUN_ID: run } = process.env
  return run === undefined ? undefined : `${server}/${repository}/actions/runs/${run}#artifacts`
}

/** Makes the path relative to `dir`, with slashes on every operating system, as links use it. */
function relativeTo<Row extends { readonly dir?: string }>(dir: string, row: Row): Row {
  return row.dir === undefined ? row : { ...row, dir: relative(dir, row.dir).split(sep).join('/') }
}

function rootOf(findings: readonly FindingRow[]): string | undefined {
  const dir = findings.find((row) => row.dir !== undefined)?.dir
  return dir === undefined ? undefined : dirname(dir)
}
