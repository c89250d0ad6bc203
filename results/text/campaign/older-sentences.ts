/** Adds the fields of a campaign's summary that releases up to 0.6.0 kept only in sentences. Fields that are present stay. */
import type { Coverage, CoverageRow } from '../../analysis/coverage/coverage.ts'
import type { CoveragePointRow } from '../../analysis/coverage/rows.ts'
import type { CampaignRun } from '../../findings/finding.ts'
import type { AuditLimit } from '../../store/outcome.ts'
import type { BlindSpotRow } from './blind-spots.ts'

interface Worded {
  readonly finished: number
  readonly runs: readonly CampaignRun[]
  readonly blindSpots?: readonly BlindSpotRow[]
  readonly coverage?: Coverage
  readonly situations?: readonly CoveragePointRow[]
}

/** Release 0.7.0 listed the rules that it had checked, but not how many it had. */
const formerRuleCount = 14

export function withFieldsOfSentences<Summary extends Worded>(summary: Summary): Summary {
  const { blindSpots, coverage, finished, situations: coveragePoints } = summary
  const isBlind = blindSpots?.some(({ note, runs }) => runs >= finished && note.includes('did not check any rule'))
  return {
    ...summary,
    runs: summary.runs.map(translatedRun),
    ...(blindSpots && { blindSpots: blindSpots.map((row) => (row.why ? row : { ...row, ...limitIn(row.note) })) }),
    ...(coverage && {
      coverage: {
        ...(isBlind && { checkedRules: [] }),
        ...(coverage.checkedRules && { ruleCount: formerRuleCount }),
        ...coverage,
        rows: coverage.rows.map(translatedRow),
      },
    }),
    ...(coveragePoints && { situations: coveragePoints.map(translatedMiss) }),
  }
}

/** A campaign that is resumed counts its runs again. */
function translatedRun(run: CampaignRun): CampaignRun {
  const { blindSpots = [], cause, outcome, situations: coveragePoints } = run
  const auditLimits = blindSpots.flatMap((note) => limitIn(note) ?? [])
  const points = Object.entries(coveragePoints ?? {}).map(([name, each]) => [
    name,
    typeof each === 'number' ? each : translatedMiss(each),
  ])
  return {
    ...(auditLimits.length > 0 && { auditLimits }),
    ...(outcome === 'harness' && /could not write .*: (ENOSPC|EDQUOT)\b/.test(cause) && { isDiskFull: true }),
    ...run,
    ...(coveragePoints && { situations: Object.fromEntries(points) }),
  }
}

function limitIn(note: string): AuditLimit | undefined {
  if (/^(for some time|from some moment)/.test(note)) return undefined
  const [, why, advice] =
    /because (.*?)(?:\. (.*))?$/s.exec(note.replace(/\. The audit (did not|checked) .*/s, '')) ?? []
  return why === undefined ? undefined : { note, why, ...(advice && { advice }) }
}

function translatedRow(row: CoverageRow): CoverageRow {
  const { advice = '' } = row
  if (/^(Excluded|Not in `vary)/.test(advice)) return { unavailable: 'excluded', ...row }
  return /^(Not supported|A cluster that already runs|The nodes sent)/.test(advice)
    ? { unavailable: 'unsupported', ...row }
    : row
}

function translatedMiss<Miss extends { readonly advice?: string }>(miss: Miss): Miss {
  const lack = /^(These nodes|The leader of this system|The fault \S+ is not supported) |has only one node\.$/
  return lack.test(miss.advice ?? '') ? { ...miss, hasNoRemedy: true } : miss
}
