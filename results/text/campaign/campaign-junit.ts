/** Renders the summary of a campaign as `junit.xml`. */

import { findingTitle } from '../../findings/advice.ts'
import { idOf } from '../../findings/finding.ts'
import {
  confirmationText,
  detailsOf,
  isOpen,
  otherTexts,
  seenText,
  statusText,
  symptomsText,
  titleOf,
} from '../../findings/rows.ts'
import { plural } from '../../format/figures.ts'
import { outcomes } from '../../store/outcome.ts'
import { type Case, junitXml, resultOf } from '../formats/junit.ts'
import { blindSpotLines } from './blind-spots.ts'
import { caveatsOf } from './caveats.ts'
import { missingText } from './coverage-table.ts'
import { type CampaignSummary, noFailoverText, setupWarningLines } from './of-campaign.ts'

/**
 * One test case for each finding, which is skipped if a known issue explains it, and one for the other runs of each group.
 * In a campaign that passed, vacuous runs do not count, as they did not make the campaign fail.
 */
export function campaignJunit(summary: CampaignSummary): string {
  const { name, passed, findings = [], runs, planned, finished } = summary
  const found = findings.map((row) => ({
    name: row.signature,
    group: 'faultline.findings',
    outcome: isOpen(row) ? row.outcome : row.status === 'gone' ? ('valid' as const) : ('not-run' as const),
    title: row.hits > 0 ? findingTitle(row) : `seen in ${seenText(row)}`,
    details: [
      ...detailsOf(row).split('\n'),
      `${statusText(row)}: ${seenText(row)}`,
      ...(row.symptoms === undefined ? [] : [`symptoms: ${symptomsText(row)}`]),
      ...otherTexts(row).map((text) => `also: ${text}`),
      ...(row.confirmation === undefined ? [] : [confirmationText(row.confirmation)]),
      ...(row.repeat === undefined ? [] : [`repeat: ${row.repeat}`]),
      ...(row.dir === undefined ? [] : [`run: ${row.dir}`]),
    ],
  }))
  const withoutFinding = runs.filter(({ signature }) => signature === undefined)
  const others = [...Map.groupBy(withoutFinding, ({ group }) => group)].map(([group, members]) => {
    const bad = passed ? [] : members.filter(({ outcome }) => outcome !== 'valid')
    const [first] = bad
    return {
      name: group,
      group: 'faultline.runs',
      outcome: first?.outcome ?? 'valid',
      title: first === undefined ? '' : titleOf(first),
      details:
        first === undefined
          ? []
          : [
              detailsOf(first),
              `seen in ${bad.length} of ${plural(members.length, 'run')}, first in ${idOf(first)}`,
              ...(first.repeat === undefined ? [] : [`repeat: ${first.repeat}`]),
            ],
      seconds: members.reduce((sum, { seconds }) => sum + seconds, 0),
    }
  })
  const missing = {
    name: plural(planned - finished, 'planned run'),
    group: 'faultline.not-run',
    outcome: 'not-run' as const,
    title: 'the campaign ended before these runs started',
  }
  const hasFailure = [...found, ...others].some(({ outcome }) => ['failure', 'error'].includes(resultOf(outcome)))
  const output = [
    ...caveatsOf(summary).map(({ text }) => text),
    ...setupWarningLines(summary),
    ...(summary.lacksFailover ? [noFailoverText] : []),
    ...blindSpotLines(summary.blindSpots),
  ]
  return junitXml(name, [
    { name: 'findings', cases: found },
    { name: 'runs without a finding', cases: planned === finished ? others : [...others, missing], output },
    ...(passed || hasFailure ? [] : [{ name: 'campaign', cases: [failureOf(summary)] }]),
  ])
}

/** The test case of a campaign that has not passed although no run failed. Without it, the build would be green. */
function failureOf(summary: CampaignSummary): Case {
  const { name, canary, exitCode, finished } = summary
  const base = { name, group: 'faultline.campaign' }
  const caveat = caveatsOf(summary).find(({ kind }) => !['dropped', 'error', 'still-open', 'set-aside'].includes(kind))
  if (caveat)
    return { ...base, outcome: exitCode === outcomes.vacuous.exitCode ? 'none' : 'harness', title: caveat.text }
  if (exitCode === outcomes.vacuous.exitCode)
    return {
      ...base,
      outcome: 'none',
      title: missingText(summary) ?? `the campaign is incomplete after ${plural(finished, 'run')}`,
    }
  const title = canary?.isCaught === false ? `canary: ${canary.text}` : 'an error ended the campaign; see its output'
  return { ...base, outcome: 'harness', title }
}
