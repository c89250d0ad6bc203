/** Compares a campaign with the earlier ones of its system and command. Each summary carries them on, so they outlast their files. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { basename, dirname, join, normalize } from 'node:path'
import { split } from 'shlex'
import { faultTotalsOf } from '../../analysis/coverage/fault-kinds.ts'
import { count } from '../../format/figures.ts'
import { isLocked } from '../../store/disk.ts'
import { summaryFiles } from '../run/of-run.ts'
import { type BriefCampaign, type CampaignOrigin, type CampaignSummary, readCampaign } from './of-campaign.ts'

/** With the campaign itself, these are two weeks of nights. */
const mostEarlier = 13
/** A summary can have many megabytes. */
const mostRead = 40

/** The campaigns beside the one in `dir`, the oldest first. */
export function earlierCampaigns(dir: string, own: CampaignOrigin): BriefCampaign[] {
  const found: BriefCampaign[] = []
  for (const other of newestIn(dirname(dir), basename(dir)).slice(0, mostRead)) {
    const summary = isLocked(other) ? undefined : readCampaign(other)
    if (!summary?.finished || !hasSameSystem(summary, own) || commandName(summary) !== commandName(own)) continue
    found.unshift(...(summary.earlier ?? []), ...briefIfWhole(summary))
    if (summary.earlier !== undefined || found.length >= mostEarlier) break
  }
  return found.slice(-mostEarlier)
}

/** The latest campaign in `parent` that has tested the system with this label. */
export function lastCampaignOf(parent: string, label: string): CampaignSummary | undefined {
  for (const dir of newestIn(parent).slice(0, mostRead)) {
    const summary = readCampaign(dir)
    if (summary?.label === label) return summary
  }
  return undefined
}

function hasSameSystem(other: CampaignOrigin, own: CampaignOrigin): boolean {
  if (other.label !== undefined && own.label !== undefined) return other.label === own.label
  return normalize(other.system ?? '') === normalize(own.system ?? '')
}

/** The directories of campaigns, the one that was written last first. */
export function newestIn(parent: string, except?: string): string[] {
  return (existsSync(parent) ? readdirSync(parent, { withFileTypes: true }) : [])
    .filter((entry) => entry.isDirectory() && entry.name !== except)
    .map(({ name }) => join(parent, name))
    .map((other) => ({ other, ms: writtenMs(other) }))
    .sort((a, b) => b.ms - a.ms || (a.other < b.other ? 1 : -1))
    .map(({ other }) => other)
}

/** Returns 0 for a directory without a summary, or one that this user cannot read, such as `lost+found`. */
function writtenMs(dir: string): number {
  try {
    return statSync(join(dir, summaryFiles.json)).mtimeMs
  } catch {
    return 0
  }
}

/** `nightly`, or `campaign --bug double-vote`, as a store with a planted bug is another system. */
export function commandName(origin: CampaignOrigin): string | undefined {
  const command = String(origin.firstCommand ?? origin.command)
  const [name, bug] = [/ (nightly|campaign|simulate|test)\b/, / --bug[= ](\S+)/].map((part) => part.exec(command)?.[1])
  return name && bug ? `${name} --bug ${bug}` : name
}

const narrowingFlags = ['--faults', '--scenario', '--workload', '--nodes', '--no-changes']

/** The flags among these words of a command that leave out tests of its suite. */
export function narrowingFlagsIn(words: readonly string[]): string[] {
  return narrowingFlags.filter((flag) => words.some((word) => word.split('=')[0] === flag))
}

/** `narrowed by --faults, --nodes`, for a campaign that has passed only a part of the suite. */
export function narrowedText({
  command = '',
  firstCommand = command,
  passed,
  tests,
}: CampaignSummary): string | undefined {
  const flags = passed && tests ? narrowingFlagsIn(split(String(firstCommand))) : []
  return flags.length === 0 ? undefined : `narrowed by ${flags.join(', ')}`
}

/** A damaged summary of another campaign must not end this one. */
function briefIfWhole(summary: CampaignSummary): BriefCampaign[] {
  try {
    return [briefOf(summary)]
  } catch {
    return []
  }
}

function briefOf(summary: CampaignSummary): BriefCampaign {
  const { name, startedAt, exitCode, finished, coverage, stillOpen } = summary
  const amounts = coverage && { operations: coverage.operations, faults: faultTotalsOf(coverage).outsideChecks }
  return {
    name,
    ...(startedAt && { startedAt }),
    exitCode,
    runs: finished,
    ...(stillOpen && { stillOpen: stillOpen.length }),
    ...(narrowedText(summary) && { isNarrowed: true }),
    ...amounts,
  }
}

export interface Compared extends BriefCampaign {
  /** The campaign has less than half of the usual operations or faults. */
  readonly isThin: boolean
}

/** The earlier campaigns, and then this one. */
export function comparedCampaigns(summary: CampaignSummary): Compared[] {
  const { earlier = [] } = summary
  return [...earlier, briefOf(summary)].map((each) => ({ ...each, isThin: thinAmount(each, earlier) !== undefined }))
}

type Amount = 'operations' | 'faults'

/** The overview beside the comparison counts all operations and all faults. */
const amountNames = { operations: 'successful operations', faults: 'faults outside of liveness checks' }

function thinAmount(own: BriefCampaign, earlier: readonly BriefCampaign[]): Amount | undefined {
  return (['operations', 'faults'] as const).find((amount) => 2 * (own[amount] ?? Infinity) < usual(amount, earlier))
}

/** The median. One campaign alone shows nothing usual. */
function usual(amount: Amount, earlier: readonly BriefCampaign[]): number {
  const all = earlier.flatMap((each) => each[amount] ?? []).sort((a, b) => a - b)
  const [below = 0, above = 0] = [all[(all.length - 1) >> 1], all[all.length >> 1]]
  return all.length < 2 ? 0 : Math.round((below + above) / 2)
}

/** `3,999 successful operations (usually 3,764). 11 of the 13 earlier campaigns of nightly passed. The last one failed.` Empty for a first one. */
export function comparisonText(summary: CampaignSummary, { isOver = true } = {}): string {
  const { earlier = [] } = summary
  const last = earlier.at(-1)
  if (last === undefined) return ''
  const passed = earlier.filter(({ exitCode }) => exitCode === 0).length
  const ofLast = last.exitCode === 0 ? 'passed' : last.exitCode === 1 ? 'failed' : 'was inconclusive'
  const ofLatest = last.exitCode === 0 ? ', including the last one' : `. The last one ${ofLast}`
  const command = commandName(summary) ?? 'this command'
  const results =
    earlier.length === 1
      ? `The last campaign of ${command} ${ofLast}.`
      : `${passed === 0 ? 'None' : count(passed)} of the ${count(earlier.length)} earlier campaigns of ${command} passed${passed === earlier.length ? '' : ofLatest}.`
  const own = briefOf(summary)
  const thin = thinAmount(own, earlier)
  const amount = thin ?? 'operations'
  const usually = usual(amount, earlier)
  if (!isOver || own[amount] === undefined || usually === 0) return results
  return `${thin ? 'Tested much less than usual: ' : ''}${count(own[amount])} ${amountNames[amount]} (usually ${count(usually)}). ${results}`
}
