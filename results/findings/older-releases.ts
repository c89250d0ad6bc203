/** Translates the findings and campaign summaries of older releases when they are loaded. */

import { headlineOf, nameOf, outcomeTitles, type StoredHeadline } from '../headline/headline.ts'
import { damageIn, rewordedCause, rewordedWhy, setupErrorIn, traitsIn } from '../store/older-releases.ts'
import { isDeathOutcome, type OutcomeName } from '../store/outcome.ts'
import { traits } from '../store/traits.ts'
import type { CampaignRun, Example, Finding, Sighting } from './finding.ts'
import { failureNamed, originalSignatureOf, word } from './signatures.ts'

/** The stored form of a type, in which older releases left out a field. */
type Stored<Loaded, Field extends keyof Loaded> = Omit<Loaded, Field> & Partial<Pick<Loaded, Field>>

/** Only the id of a run said that a search for a smaller plan had found it. */
const whileShrinking = 'while shrinking '

/** Older releases stored no workload. Their groups are named `register` in simulation, and `register kill+pause` otherwise. */
export function workloadInGroup(group: string): string {
  return group.split(' ', 1)[0] ?? ''
}

/** A run in the summary of a campaign. */
export function translatedCampaignRun(stored: Stored<CampaignRun, 'failures'>): CampaignRun {
  const run = withSeedNumber(withFailures(stored))
  if (run.outcome === 'valid') return run.title === undefined ? run : { ...run, ...partsIn(run) }
  const failures = run.failures.map(({ headline, ...failure }) =>
    headline ? { ...failure, headline: { ...headline, ...partsIn({ ...failure, ...headline }) } } : failure,
  )
  const found = {
    ...run,
    ...partsIn(run),
    failures,
    ...(run.id.startsWith(whileShrinking) && { isFromShrinking: true }),
  }
  if (run.traits !== undefined) return found
  return { ...found, ...headlineIn(run), traits: run.outcome === 'illegal' ? traitsIn(run.cause) : [] }
}

/** Older releases stored only the signature of a run's headline. */
export function withFailures(run: Stored<CampaignRun, 'failures'>): CampaignRun {
  const { outcome, signature } = run
  const failures = signature === undefined ? [] : [{ signature, outcome, symptoms: [], explains: [] }]
  return { ...run, failures: run.failures ?? failures }
}

/** In older summaries, exactly the planned runs have a command, and their ids end with their seeds. */
function withSeedNumber(run: CampaignRun): CampaignRun {
  return run.repeat === undefined ? run : { seedNumber: Number(/\d+$/.exec(run.id)?.[0] ?? 0), ...run }
}

/** In `findings.json`, a finding of one cause has a mark. Releases up to 0.2.0 named all findings after their symptoms. */
export interface StoredFinding extends Omit<Finding, 'isBySymptom'> {
  readonly isByCause?: boolean
}

/** Undoes `translatedFinding` as far as the file needs it. */
export function storedFinding({ isBySymptom, ...finding }: Finding): StoredFinding {
  return isBySymptom ? finding : { ...finding, isByCause: true }
}

export function translatedFinding({ isByCause, ...finding }: StoredFinding): Finding {
  const { example, outcome, sightings, signature } = finding
  return {
    ...finding,
    ...(!isByCause && { isBySymptom: true }),
    example: { ...withIsShrunk(example), ...headlineIn({ ...example, outcome, signature }) },
    sightings: sightings.map(translatedSighting),
  }
}

/** A finding in the summary of a campaign. */
export function translatedFindingRow<Row extends Sighting & Headed & Shrinkable>(row: Row): Row {
  return { ...withIsShrunk(translatedSighting(row)), ...headlineIn(row) }
}

/** Older releases did not store `isShrunk`, but measured a rate only after a search. */
function withIsShrunk<Found extends Shrinkable>(stored: Found): Found {
  return stored.rate === undefined ? stored : { ...stored, isShrunk: stored.isShrunk ?? true }
}

function translatedSighting<Seen extends Sighting>(stored: Seen): Seen {
  const sighting = {
    ...stored,
    // The type promises the field, but the file may lack it.
    workloads: stored.workloads ?? [...new Set(Object.keys(stored.groups).map(workloadInGroup))].sort(),
    ...(stored.first?.startsWith(whileShrinking) && {
      isFirstFromShrinking: true,
      first: stored.first.replace(/ another finding \(.*\)$/, ' a different finding'),
    }),
  }
  const { common } = sighting
  const trait = Object.values(traits).find(({ stored }) => common?.endsWith(stored))
  return trait && common ? { ...sighting, common: common.replace(trait.stored, trait.shown) } : sighting
}

type Shrinkable = Pick<Example, 'isShrunk' | 'rate'>

interface Headed extends Pick<StoredHeadline, 'details'> {
  readonly outcome: OutcomeName
  readonly title?: string
  /** The whole headline as one paragraph. */
  readonly cause: string
  readonly signature?: string
}

/** Releases up to 0.6.0 had the details only in the cause, and the name of the problem only in the title. */
function partsIn({
  cause,
  details,
  outcome,
  signature,
  title,
}: Headed): Pick<StoredHeadline, 'details' | 'problemName'> {
  if (details !== undefined) return {}
  const start = `${title ?? outcomeTitles[outcome]}. `
  const rest = (cause.startsWith(start) ? cause.slice(start.length) : cause).replace(
    /^(.*\.) (The log of \S+ ends with:\n)/,
    '$1\n$2',
  )
  const kind = signature === undefined ? '' : failureNamed({ signature: originalSignatureOf(signature) }).cause
  const spelled = title?.slice(0, kind.length) ?? ''
  const problemName = isDeathOutcome(outcome) ? title?.match(/ with (.+)/)?.[1] : word(spelled) === kind && spelled
  return { ...(rest !== cause && { details: rest }), ...(problemName && { problemName }) }
}

function headlineIn(stored: Headed): StoredHeadline {
  const titled = withTitle(stored)
  return { ...titled, ...partsIn({ ...stored, ...titled }) }
}

/** 0.1.0 stored no titles, so the signature names the anomaly. */
function withTitle({ cause, outcome, signature, title }: Headed): { title: string; cause: string } {
  if (title !== undefined) return { title, cause }
  const now = outcome === 'illegal' ? rewordedWhy(cause) : rewordedCause(cause)
  const kind = signature === undefined ? '' : failureNamed({ signature }).cause
  if (kind === '') {
    const setupError = outcome === 'harness' ? setupErrorIn(cause) : undefined
    return { title: headlineOf({ outcome, cause, ...(setupError && { setupError }) }).title, cause: now }
  }
  const [name, damage] = [nameOf(kind.replaceAll('-', ' ')), damageIn(cause)]
  return { title: damage === undefined ? name : `${name}: ${damage}`, cause: now }
}
