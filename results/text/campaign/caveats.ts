/** What a reader must know before the counts of a campaign. The terminal, the summaries and the site all begin with it. */

import { plural } from '../../format/figures.ts'
import { narrowedText } from './earlier.ts'
import type { CampaignSummary } from './of-campaign.ts'

export interface Caveat {
  readonly kind:
    | NonNullable<CampaignSummary['incomplete']>
    | 'unrepeated'
    | 'dropped'
    | 'narrowed'
    | 'still-open'
    | 'set-aside'
  /** A clause for headings. */
  readonly title: string
  readonly text: string
}

const ofIncomplete: readonly Caveat[] = [
  { kind: 'disk-full', title: 'the disk was full', text: 'The disk was full, so results could not be stored.' },
  { kind: 'interrupted', title: 'interrupted', text: 'The campaign was interrupted.' },
  { kind: 'unfinished', title: 'still running, or killed', text: 'The campaign is still running, or was killed.' },
  { kind: 'error', title: 'an error occurred', text: 'The campaign had an error. Its output has the details.' },
]

/** The most important first. */
export function caveatsOf(summary: CampaignSummary): Caveat[] {
  const { incomplete, unrepeatedFailure, hasDroppedSimulation, notSimulated } = summary
  const caveats = ofIncomplete.filter(({ kind }) => kind === incomplete)
  if (unrepeatedFailure !== undefined)
    caveats.push({
      kind: 'unrepeated',
      title: 'a simulated run failed but did not repeat',
      text: `A simulated run failed but did not repeat, so the campaign has not passed. The run of ${unrepeatedFailure}`,
    })
  if (hasDroppedSimulation)
    caveats.push({
      kind: 'dropped',
      title: 'the simulation was dropped',
      text: `The simulation was dropped. The system cannot be simulated: ${notSimulated?.replaceAll(/\s*\n\s*/g, ' ')}`,
    })
  const narrowed = narrowedText(summary)
  if (narrowed !== undefined)
    caveats.push({
      kind: 'narrowed',
      title: `the suite was ${narrowed}`,
      text: `The suite was ${narrowed}, so this pass says nothing about the tests that were left out.`,
    })
  return [...caveats, ...ofStillOpen(summary), ...ofSetAside(summary)]
}

/** Says why a finding is set aside. */
export function excludedText(faults: readonly string[]): string {
  return `needs ${faults.join(' and ')}, which the definition now excludes`
}

function ofSetAside({ setAside = [] }: CampaignSummary): Caveat[] {
  if (setAside.length === 0) return []
  const title = `${plural(setAside.length, 'finding is', 'findings are')} set aside without a fix`
  const reasons = setAside.map(({ signature, faults }) => `${signature} ${excludedText(faults)}`)
  return [{ kind: 'set-aside', title, text: `${title}: ${reasons.join('; ')}.` }]
}

function ofStillOpen({ stillOpen = [] }: CampaignSummary): Caveat[] {
  if (stillOpen.length === 0) return []
  const code = stillOpen.every(({ hasSameCode }) => hasSameCode) ? ' on unchanged code' : ''
  const title = `${plural(stillOpen.length, 'earlier finding is', 'earlier findings are')} still open${code}`
  const names = stillOpen.map(({ signature }) => signature).join(', ')
  return [{ kind: 'still-open', title, text: `${title}. This campaign has not seen ${names}.` }]
}
