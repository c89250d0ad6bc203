/** What the result of a campaign does not cover, the most important first. Each gap says how to close it. */

import { messageRules } from '../../../cluster/interfaces/audit-settings.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { keptNamesText, noDataAdvice, noDataReason, unsyncedLoadText } from '../../../nemesis/faults/node-faults.ts'
import { linkFaults, nameIn, traitsOf } from '../../../nemesis/registry.ts'
import { type CoveragePointName, isOfRaft } from '../../analysis/coverage/count.ts'
import type { CoverageRow } from '../../analysis/coverage/coverage.ts'
import { faultTitle, faultTotalsOf } from '../../analysis/coverage/fault-kinds.ts'
import {
  applicable,
  failpointCounts,
  inState,
  modeTexts,
  type TestRow,
  type TestState,
  testNames,
  withoutStrikes,
} from '../../analysis/coverage/suite-rows.ts'
import { count, list, plural } from '../../format/figures.ts'
import { quoted } from '../../format/shell.ts'
import { fatalText } from '../../headline/payloads.ts'
import { hostGap } from '../host-gap.ts'
import { payloadGap } from '../payload-gap.ts'
import { raceGapText } from '../race-gap.ts'
import { type BlindSpotRow, blindSpotLines } from './blind-spots.ts'
import { neverRanTexts } from './functions.ts'
import type { CampaignSummary } from './of-campaign.ts'

export interface Gap {
  /** One sentence. */
  readonly text: string
  /** One line. Backticks enclose a command, or a line of the definition. */
  readonly fix: string
}

/** The note of a blind spot names the unchecked rules, and has its advice already. */
export function blindSpotGaps(rows: readonly BlindSpotRow[] = []): Gap[] {
  return blindSpotLines(rows).map((text) => ({ text, fix: 'See docs/audit.md' }))
}

type Finder = (summary: CampaignSummary) => Gap | Gap[] | undefined

const [noRules, fewRules, mostRules] = [
  withPeers(noRuleChecked),
  withPeers((summary) => rulesUnchecked(summary, (share) => share < 0.5)),
  withPeers((summary) => rulesUnchecked(summary, (share) => share >= 0.5)),
]

const finders: readonly Finder[] = [
  noFaults,
  openWait,
  unrepeatedBreakdown,
  unrunTests,
  ({ untestedInHost }) => hostGap(untestedInHost),
  dataRaces,
  sparedFiles,
  singleNode,
  noRules,
  fewRules,
  (summary) => missedFaults(summary, (row) => isBasic(row) && !isUnavailable(row)),
  unsupportedFaults,
  excludedFaults,
  unreachedTests,
  withPeers((summary) => missedCoveragePoint(summary, 'leader-change', 'change of leader')),
  ({ acceptedPayloads }) => payloadGap(acceptedPayloads),
  noRealRuns,
  withPeers(noAudit),
  (summary) => missedFaults(summary, (row) => !isBasic(row) && !row.isLeftOut),
  withPeers((summary) => missedCoveragePoint(summary, 'snapshot-installed', 'snapshot transfer to a follower')),
  mostRules,
  keptNames,
  unsyncedLoad,
  unplayedScenarios,
  uncalledFunctions,
  withPeers(lackingFields),
]

/** Returns no gaps for a summary without coverage, as when no run has finished. */
export function gapsOf(summary: CampaignSummary, wanted = finders): Gap[] {
  return summary.coverage === undefined ? [] : wanted.flatMap((find) => find(summary) ?? [])
}

/** Leaves out the gaps that would repeat `blindSpotGaps`, or the lines of `faultline test` about the tests that were not reached. */
export function gapsBesideScreen(summary: CampaignSummary): Gap[] {
  const isTold = summary.blindSpots?.some(({ why }) => why !== undefined)
  const repeated: readonly Finder[] = [unreachedTests, ...(isTold ? [noRules, fewRules, mostRules] : [])]
  return gapsOf(
    summary,
    finders.filter((find) => !repeated.includes(find)),
  )
}

/** The rules that no run has checked. `undefined` unless the system uses Raft. */
export function uncheckedRulesOf({ coverage, situations: coveragePoints = [] }: CampaignSummary): string[] | undefined {
  const isRaft = coverage?.checkedRules !== undefined || coveragePoints.some(({ name }) => isOfRaft(name))
  return isRaft ? messageRules.filter((rule) => !coverage?.checkedRules?.includes(rule)) : undefined
}

const alternatives = new Intl.ListFormat('en-GB', { type: 'disjunction' })

/** For a gap that `singleNode` includes. */
function withPeers(find: Finder): Finder {
  return (summary) => (summary.coverage?.isSingleNode ? undefined : find(summary))
}

function singleNode({ coverage }: CampaignSummary): Gap | undefined {
  if (!coverage?.isSingleNode) return undefined
  return {
    text: 'Every run had a single node, so no replication, partition or failover was tested.',
    fix: 'If the store replicates its data, use `--nodes 3`',
  }
}

function noFaults(summary: CampaignSummary): Gap | undefined {
  const { coverage } = summary
  if (coverage === undefined || faultTotalsOf(coverage).outsideChecks > 0) return undefined
  const text = coverage.checkFaults ? 'Faults took effect only in liveness checks.' : 'No planned fault took effect.'
  return { text, fix: fixOr(summary, runLine(summary, '--for 10m')) }
}

function openWait({ openWaits = [] }: CampaignSummary): Gap | undefined {
  const [longest] = openWaits.toSorted((a, b) => b.seconds - a.seconds)
  if (longest === undefined) return undefined
  return {
    text: `The campaign ended while ${plural(openWaits.length, 'run')} had waited for up to ${longest.seconds} s for the system, which may be a stall.`,
    fix: `Run \`${longest.repeat}\``,
  }
}

function unrunTests(summary: CampaignSummary): Gap[] {
  const fix = fixOr(summary, 'Run the suite again, with the time to finish it')
  return testsText(summary.tests ?? [], 'not run').map((text) => ({ text, fix }))
}

/** Most passes miss a few strikes at failpoints, so only the table of the suite has those. */
function unreachedTests({ tests = [] }: CampaignSummary): Gap[] {
  const fix = "The table of the suite on the campaign's page has the reasons"
  return testsText(withoutStrikes(tests), 'not reached').map((text) => ({ text, fix }))
}

/** A sentence for each mode that has tests in this state. */
function testsText(tests: readonly TestRow[], state: TestState): string[] {
  return [...Map.groupBy(applicable(tests), ({ mode }) => mode)].flatMap(([mode, all]) => {
    const own = inState(all, state)
    const share = `${count(own.length)} of ${plural(all.length, 'test')} ${modeTexts[mode]}`
    return own.length === 0 ? [] : `${share} ${own.length === 1 ? 'was' : 'were'} ${state}: ${testNames(own)}.`
  })
}

function noRuleChecked(summary: CampaignSummary): Gap | undefined {
  return summary.coverage?.checkedRules?.length === 0 ? auditGap(summary, 'no rule of Raft') : undefined
}

function rulesUnchecked(summary: CampaignSummary, isMeant: (checkedShare: number) => boolean): Gap | undefined {
  const { checkedRules: { length } = [], ruleCount = messageRules.length } = summary.coverage ?? {}
  const isPartial = length > 0 && length < ruleCount && isMeant(length / ruleCount)
  return isPartial ? auditGap(summary, `only ${length} of its ${ruleCount} rules of Raft`) : undefined
}

/** The most frequent blind spot that lasted for whole runs has the reason and the remedy. */
function auditGap({ blindSpots = [] }: CampaignSummary, checked: string): Gap {
  const { why, advice } = blindSpots.find((each) => each.why !== undefined) ?? {}
  return {
    text: `The audit of messages checked ${checked}${why ? `, because ${why}` : ''}.`,
    fix: advice ?? 'Name the fields of your messages, as in `audit: { fields: { term: FIELD } }`',
  }
}

function noAudit(summary: CampaignSummary): Gap | undefined {
  if (uncheckedRulesOf(summary) !== undefined || !isDefinitionFile(summary.system ?? '')) return undefined
  return {
    text: 'Only the clients were checked, not the messages between the nodes.',
    fix: 'If the store uses Raft, add `protocol: raft`',
  }
}

function missedFaults(summary: CampaignSummary, isMeant: (row: CoverageRow) => boolean): Gap | undefined {
  const rows = neverEffective(summary).filter(isMeant)
  if (rows.length === 0 || noFaults(summary)) return undefined
  const command = runLine(summary, `--faults ${rows.map(({ name }) => name).join(',')} --for 10m`)
  const text = `No ${titlesOf(rows)} took effect${scopeOf(rows, summary)}`
  if (rows.some(({ hasNoData }) => hasNoData)) return { text: `${text}: ${noDataReason}.`, fix: noDataAdvice }
  return { text: `${text}.`, fix: fixOr(summary, command) }
}

/** The list of faults beside the gaps also counts those of liveness checks. */
function scopeOf(rows: readonly CoverageRow[], { coverage }: CampaignSummary): string {
  const isInChecks = rows.some(
    (row) => row.isInExaminations || Object.hasOwn(coverage?.checkFaults ?? {}, nameIn(row.name)),
  )
  return isInChecks ? ' outside of liveness checks, so none hit working clients' : ''
}

function unsupportedFaults(summary: CampaignSummary): Gap[] {
  const rows = neverEffective(summary).filter((row) => isBasic(row) && isUnavailable(row) && !isExcluded(row))
  return [...Map.groupBy(rows, ({ advice = '' }) => advice)].map(([fix, same]) => untried(same, summary, fix))
}

/** Each store meets outages some day, so this gap matters although the definition has asked for it. */
function excludedFaults(summary: CampaignSummary): Gap | undefined {
  const rows = neverEffective(summary).filter((row) => isBasic(row) && isExcluded(row))
  const command = runLine(summary, `--faults ${rows.map(({ name }) => name).join(',')} --for 10m`)
  return rows.length === 0 ? undefined : untried(rows, summary, `The definition excludes them. ${command}`)
}

function untried(rows: readonly CoverageRow[], summary: CampaignSummary, fix: string): Gap {
  return { text: `No ${titlesOf(rows)} were tried${scopeOf(rows, summary)}.`, fix }
}

function lackingFields(summary: CampaignSummary): Gap | undefined {
  const rows = neverEffective(summary).filter(({ field }) => field !== undefined)
  if (rows.length === 0) return undefined
  const fields = list.format(rows.map(({ field }) => `\`${field}\``))
  return {
    text: `No ${titlesOf(rows)} were tried.`,
    fix: `If the store supports them, add ${fields} to the definition`,
  }
}

function missedCoveragePoint(
  { situations: coveragePoints = [] }: CampaignSummary,
  name: CoveragePointName,
  noun: string,
): Gap | undefined {
  const { advice, hasNoRemedy, times } = coveragePoints.find((row) => row.name === name) ?? {}
  // Nothing can close the gap of a system that lacks the ability.
  if (advice === undefined || hasNoRemedy) return undefined
  return {
    text: times === undefined ? `It is not known whether any ${noun} occurred.` : `No ${noun} occurred.`,
    fix: advice,
  }
}

function noRealRuns(summary: CampaignSummary): Gap | undefined {
  if (summary.coverage?.real !== undefined || summary.coverage?.sim === undefined) return undefined
  return {
    text: 'No run used real processes, sockets and disks.',
    fix: summary.onlySimulated ?? runLine({ ...summary, mode: 'real' }, '--for 10m'),
  }
}

function dataRaces({ hidesDataRaces }: CampaignSummary): Gap | undefined {
  return hidesDataRaces && { text: raceGapText, fix: 'With that flag, `npx faultline test` uses real processes' }
}

function sparedFiles({ coverage }: CampaignSummary): Gap | undefined {
  if (!coverage?.hasSparedFiles) return undefined
  return {
    text: 'Power cuts kept data of some files whether it was synced or not, so a missing sync there may pass.',
    fix: 'The notes of the runs name each file and the reason. Check how the store syncs those files',
  }
}

/** A node that is killed at a failpoint restarts, and then loses power. */
function unsyncedLoad({ coverage, system = '', tests = [] }: CampaignSummary): Gap | undefined {
  const hasKills = coverage?.rows.some(({ name, times }) => nameIn(name) === 'disk-step' && times > 0)
  const isAimed = failpointCounts(tests).strikes > 0 && hasKills
  if (!coverage?.hasPowerCuts || isAimed || !isDefinitionFile(system)) return undefined
  return { text: unsyncedLoadText, fix: 'Check that a node syncs its files after a restart, before it serves' }
}

/** The disk of the built-in store has its own model of names. */
function keptNames({ coverage, system = '' }: CampaignSummary): Gap | undefined {
  if (!coverage?.hasKeptNames || !isDefinitionFile(system)) return undefined
  return {
    text: keptNamesText,
    fix:
      coverage.sim === undefined
        ? 'Only the simulation of Node.js programs can test that. Check that the store syncs the directory after each such change'
        : 'If the store syncs its directories, add `promises: { syncsDirectories: true }`, and use `--faults disk-step:names`',
  }
}

function unplayedScenarios(summary: CampaignSummary): Gap | undefined {
  const inapplicable = inState(summary.tests ?? [], 'does not apply').map(({ name }) => name)
  const drawn = (summary.coverage?.rows ?? []).filter(
    ({ isLeftOut, kind, name }) => kind === 'scenario' && !isLeftOut && !inapplicable.includes(name),
  )
  const missed = drawn.filter(({ times }) => times === 0)
  if (missed.length === 0) return undefined
  const { startedAt = '', endedAt = '' } = summary
  const minutes = Math.max(10, 4 * Math.ceil((Date.parse(endedAt) - Date.parse(startedAt)) / 60_000) || 0)
  const longer = minutes < 120 ? `${minutes}m` : `${Math.ceil(minutes / 60)}h`
  return {
    text: `${count(missed.length)} of ${plural(drawn.length, 'scripted fault scenario')} never ran to the end.`,
    fix: fixOr(summary, runLine(summary, `--for ${longer}`)),
  }
}

function uncalledFunctions({ functions }: CampaignSummary): Gap | undefined {
  if (!functions?.neverRanCount) return undefined
  const share = `${count(functions.neverRanCount)} of ${plural(functions.total, 'function')}`
  return {
    text: `${share} of the store never ran, such as ${neverRanTexts(functions, 1)[0]}.`,
    fix: 'If the store waits for a threshold, lower the threshold, as in `vary: { options: { NAME: [10, 100] } }`',
  }
}

function neverEffective({ coverage }: CampaignSummary): CoverageRow[] {
  const lacksLinks = (name: string): boolean => coverage?.isSingleNode === true && linkFaults.includes(nameIn(name))
  const faults = (coverage?.rows ?? []).filter(({ kind, name }) => kind === 'fault' && !lacksLinks(name))
  const effective = faults.flatMap(({ name, times }) => (times > 0 ? nameIn(name) : []))
  return faults.filter(({ name }) => !effective.includes(nameIn(name)))
}

/** Outages find most bugs, and every replicated store meets them. */
function isBasic({ name }: CoverageRow): boolean {
  return traitsOf(nameIn(name)).isOutage === true
}

/** A flag can bring back every other fault that was left out. */
function isUnavailable(row: CoverageRow): boolean {
  return row.unavailable !== undefined
}

/** The store does not claim to survive it. */
function isExcluded(row: CoverageRow): boolean {
  return row.unavailable === 'excluded'
}

function titlesOf(rows: readonly CoverageRow[]): string {
  return alternatives.format(new Set(rows.map(faultTitle)))
}

/** More time does not help while failures end the runs. */
function fixOr({ exitCode }: CampaignSummary, fix: string): string {
  return exitCode === 1 ? `After the fixes, ${fix.charAt(0).toLowerCase()}${fix.slice(1)}` : fix
}

/** A campaign of the same system with the same options. Only `simulate` and `campaign` take `--faults`. */
function runLine(summary: CampaignSummary, flags: string): string {
  const { command = '', firstCommand = command, mode } = summary
  const { system } = summary
  const options = String(firstCommand).match(/--(set|bug|root)[= ]('[^']*'|\S)+|--audit\b/g) ?? []
  const name = mode === 'sim' ? 'simulate' : mode === 'real' || flags.includes('--faults') ? 'campaign' : 'nightly'
  return `Run \`${['npx faultline', name, ...(system ? [`--system ${quoted(system)}`] : []), ...options, flags].join(' ')}\``
}

/** Runs write the values that have broken the cluster of the probe, but those may do so only now and then. */
function unrepeatedBreakdown({ acceptedPayloads, findings = [] }: CampaignSummary): Gap | undefined {
  const [fatal] = acceptedPayloads?.fatal ?? []
  if (fatal === undefined || findings.some(({ hits }) => hits > 0)) return undefined
  return {
    text: `In the probe of payloads, ${fatalText(fatal)}, but no run has repeated that.`,
    fix: 'Run more seeds with `--with payloads=all`.',
  }
}
