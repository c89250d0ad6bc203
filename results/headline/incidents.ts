/** Writes what had happened to a node. */

import type { DiskFault } from '../../cluster/interfaces/controls.ts'
import { heldMessages } from '../../cluster/interfaces/hold.ts'
import type { MemberState } from '../../cluster/interfaces/members.ts'
import { count, duration, moment, plural, shortened } from '../format/figures.ts'
import { type Deaths, type Incident, lateUs, type NodeIncidents } from '../store/origin.ts'

/** One sentence has room for two incidents. */
const namedAtMost = 2

/** `Before n1 served the read at 3.000 s, it was paused from 1.000 s to 2.000 s`. Empty if nothing had happened. */
export function storySentences(story: NodeIncidents): string[] {
  const { node, timeUs, act, f } = story
  const named = namedIn(story)
  const [before, after] = [named.filter((each) => each.timeUs <= timeUs), named.find((each) => each.timeUs > timeUs)]
  const happened = before
    .map((incident) => predicateOf(incident, story, { isBrief: before.length > 1 }))
    .join(before[0]?.timeUs === before[1]?.timeUs ? ', and at the same time ' : ', and then ')
  if (act === undefined || act === 'stalled') return happened === '' ? [] : [`${node} ${happened}`]
  const did = `${node} ${actTexts[act]}${f === undefined ? '' : ` the ${operationName(f)}`} at ${moment(timeUs)}`
  // A poll shows only later that a leader has stepped down.
  if (after) return [`${did}, and was first seen as a follower just afterwards, at ${moment(after.timeUs)}`]
  return happened === '' ? [] : [`Before ${did}, it ${happened}`]
}

/** One sentence for each incident that `storySentences` leaves out. */
export function minorSentences(story: NodeIncidents): string[] {
  const named = namedIn(story)
  return story.incidents
    .filter((incident) => !named.includes(incident))
    .map((incident) => `${story.node} ${predicateOf(incident, story)}`)
}

function namedIn({ incidents, timeUs }: NodeIncidents): Incident[] {
  const after = incidents.filter((each) => each.timeUs > timeUs)
  return after.length > 0 ? after : incidents.filter(({ isMinor }) => !isMinor).slice(-namedAtMost)
}

const actTexts = {
  served: 'served',
  acknowledged: 'acknowledged',
  refused: 'refused',
  'left-open': 'gave no result for',
  crashed: 'crashed',
  'ran-wild': 'was stopped',
  'broke-rule': 'broke the invariant',
} as const

export function operationName(f: string): string {
  return f === 'cas' ? 'compare-and-set' : f
}

export function ofTerm(term: number | undefined): string {
  return term === undefined ? '' : ` of term ${term}`
}

/** `lost power`, `died (SIGKILL)`. */
export function deathText({ how, isPowerCut, isShutdown }: Deaths): string {
  if (isPowerCut) return 'lost power'
  return `${isShutdown ? 'shut down' : 'died'} (${how})`
}

export function lostText({ lostBytes, hadUnsyncedData, undoneNames }: Deaths): string {
  const data = lostBytes === undefined ? ' with unsynced data' : ` and lost ${count(lostBytes)} unsynced bytes`
  return `${hadUnsyncedData ? data : ''}${undoneNames ? `, which undid the ${undoneNames.slice(0, 3).join(' and the ')}` : ''}`
}

function predicateOf(incident: Incident, { node, incidents }: NodeIncidents, { isBrief = false } = {}): string {
  const text =
    isBrief && incident.type === 'died'
      ? `${deathText(incident.deaths)} at ${moment(incident.timeUs)}${lostText(incident.deaths)}`
      : incidentText(incident, node, incidents[incidents.indexOf(incident) + 1])
  if (incident.times === undefined) return text
  // Only recent incidents of the same kind are counted, and a kind of death has many forms.
  const others = incident.times - 1
  return incident.type === 'died'
    ? `${text} (after at least ${plural(others, 'other death')})`
    : `${text} (and at least ${plural(others, 'time')} before)`
}

function incidentText(incident: Incident, node: string, next: Incident | undefined): string {
  const { timeUs, endedUs } = incident
  const at = `at ${moment(timeUs)}`
  const during = `from ${moment(timeUs)} ${endedUs === undefined ? 'on' : `to ${moment(endedUs)}`}`
  switch (incident.type) {
    case 'died': {
      // A power cut can hit a node that is already dead.
      const isStillDead = endedUs === undefined || (next?.type === 'died' && next.endedUs === endedUs)
      const restart = isStillDead ? '' : `, and restarted at ${moment(endedUs)}`
      return `${deathText(incident.deaths)} ${at}${lostText(incident.deaths)}${restart}`
    }
    case 'paused':
      return `was paused ${during}`
    case 'cut':
      return `was ${incident.isIsolated ? 'isolated' : 'partitioned from the majority'} ${during}`
    case 'weather':
      return `had slow or lossy links ${during}`
    case 'held': {
      const { from, to } = incident.link
      return `had one ${heldMessages[incident.message]} ${to === node ? `from ${from}` : `to ${to}`} held back ${during}`
    }
    case 'disk':
      return `had ${diskTexts[incident.how]} ${during}`
    case 'clock':
      return `had its clock ${clockText(incident)} ${during}`
    case 'member':
      return `${memberTexts[incident.state]} ${at}`
    case 'transferred':
      return `transferred its leadership to ${incident.to} ${at}`
    case 'elected':
      return `became leader${ofTerm(incident.term)} ${at}`
    case 'snapshot-received': {
      const { delayUs, isPart, peer } = incident
      const sent = delayUs < lateUs ? '' : `, which had been sent ${duration(delayUs)} earlier`
      return `received ${isPart ? 'part of ' : ''}a snapshot from ${peer} ${at}${sent}`
    }
    case 'snapshot-unanswered':
      return `was last sent a snapshot ${at}, to which ${incident.peer} got no reply`
    case 'late-reply':
      return `received a reply of the old term ${incident.term} from ${incident.peer} ${at}`
    case 'overstated':
      return `acknowledged entry ${incident.index} ${at}, for a request of ${incident.peer} that ended at ${incident.end}`
    case 'error':
      return `logged "${shortened(incident.error, 160)}" ${at}`
    default:
      return `${plainTexts[incident.type]} ${at}`
  }
}

export const memberTexts: Readonly<Record<MemberState, string>> = {
  leaving: 'was asked to leave',
  removed: 'was removed',
  wiped: 'lost all its data',
  joining: 'began to join',
  learner: 'became a learner',
  member: 'became a voter',
}

const plainTexts = {
  deposed: 'stepped down',
  wiped: 'lost all its data',
  'snapshot-taken': 'took a snapshot',
  'snapshot-installed': 'installed a snapshot',
  'log-truncated': 'truncated its log',
  'wal-repaired': 'repaired its torn log',
} as const

const diskTexts: Readonly<Record<DiskFault, string>> = {
  slow: 'a slow disk',
  eio: 'disk errors (EIO)',
  enospc: 'a full disk',
  flip: 'a flipped bit in a file',
  truncate: 'a truncated file',
}

function clockText({ offsetUs, ratePpm }: { readonly offsetUs: number; readonly ratePpm: number }): string {
  const jump = `set ${offsetUs < 0 ? 'back' : 'forward'} by ${duration(Math.abs(offsetUs))}`
  const drift = `running ${Math.abs(ratePpm) / 10_000} % ${ratePpm < 0 ? 'slow' : 'fast'}`
  if (ratePpm === 0) return jump
  return offsetUs === 0 ? drift : `${jump} and ${drift}`
}
