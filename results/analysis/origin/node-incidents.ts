/**
 * Chooses the last relevant incidents of the nodes that a failure points to.
 *
 * 1. The last incident of each kind stands for all of that kind.
 * 2. An incident that changes a node's data stays relevant for longer than one that only delays the node.
 * 3. A routine incident, such as taking a snapshot, is listed only if another one makes it relevant, such as a crash.
 * 4. The two latest of different types are the main ones, and damage counts as later than it was. The others are minor.
 */
import { type Incident, lateUs, type NodeIncidents } from '../../store/origin.ts'
import { nearUs, type Records, type Suspect } from '../records/records.ts'
import { spansAt } from '../timeline/timeline.ts'
import { incidentsOf } from './incidents.ts'

const nodesAtMost = 2
const incidentsAtMost = 5
const mainAtMost = 2
const passingUs = 2_000_000
const lastingUs = 10_000_000

/** The incidents of the first suspects to which anything happened. */
export function nodeIncidentsOf(suspects: readonly Suspect[], records: Records): NodeIncidents[] {
  const listed: NodeIncidents[] = []
  for (const suspect of suspects) {
    if (listed.length === nodesAtMost || listed.some(({ node }) => node === suspect.node)) continue
    const { sinceUs: _sinceUs, deposedUs: _deposedUs, only: _only, ...subject } = suspect
    const incidents = relevant(knownAt(suspect, records), suspect)
    if (incidents.length > 0) listed.push({ ...subject, incidents })
  }
  return listed
}

/**
 * For a wrong response that nothing recent explains: when its node, or else the leader, last rebuilt its state. A mistake
 * in that can stay hidden for any time.
 */
export function earlierIncidentsOf(suspects: readonly Suspect[], records: Records): NodeIncidents[] {
  const leaders = suspects.flatMap(({ timeUs }) =>
    spansAt(records.reigns, timeUs).map(({ node }) => ({ node, timeUs })),
  )
  return [...suspects, ...leaders]
    .flatMap(({ sinceUs: _sinceUs, deposedUs: _deposedUs, ...subject }: Suspect) => {
      const last = knownAt(subject, records).findLast(({ type }) => rebuilds.includes(type))
      return last ? { ...subject, incidents: [last] } : []
    })
    .slice(0, 1)
}

const rebuilds: readonly Incident['type'][] = ['died', 'wiped', 'snapshot-installed', 'snapshot-received']

/** The incidents since the clients began, as they stood at the suspect's moment. */
function knownAt({ node, timeUs, act }: Suspect, records: Records): Incident[] {
  // A leader responds to its waiting writers as it steps down, which a poll shows only later.
  const lagUs = act === 'refused' ? records.lagUs : 0
  // A stall goes on after its beginning, so a fault that was active then must not seem to last.
  const knownUs = act === 'stalled' ? records.lastUs : timeUs
  const isKnown = (each: Incident): boolean => {
    if (each.type === 'deposed') return each.timeUs <= timeUs + lagUs
    // A fault that begins at the same instant is a scenario's reaction, or the crash itself.
    return each.timeUs < timeUs || (each.timeUs === timeUs && !faults.includes(each.type))
  }
  return incidentsOf(node, records)
    .filter((each) => each.timeUs >= 0 && isKnown(each))
    .map(({ endedUs = Infinity, ...each }) => (endedUs <= knownUs ? { ...each, endedUs } : each))
}

const faults: readonly Incident['type'][] = ['died', 'paused', 'cut', 'held', 'weather', 'disk', 'clock']

function relevant(all: readonly Incident[], suspect: Suspect): Incident[] {
  if (suspect.only) return all.filter(({ type }) => type === suspect.only).slice(-1)
  const { timeUs, sinceUs = timeUs, deposedUs = -Infinity } = suspect
  const endOf = (each: Incident): number => each.endedUs ?? (faults.includes(each.type) ? timeUs : each.timeUs)
  const rankOf = (each: Incident): number =>
    endOf(each) + (isDamage(each) ? lastingUs : 0) + (isLasting(each) ? passingUs : 0)
  const recent = all.filter(
    (each) => endOf(each) > Math.min(sinceUs, timeUs - (isLasting(each) ? lastingUs : passingUs)),
  )
  const lastOfKinds = [...new Map(recent.map((each) => [kindOf(each), each])).values()]
  const chosen = lastOfKinds
    .filter((each) => !isRoutine(each, lastOfKinds, suspect))
    .sort((a, b) => rankOf(a) - rankOf(b))
    .slice(-incidentsAtMost)
  const endsReign = (each: Incident): boolean =>
    ['cut', 'held', 'paused', 'deposed'].includes(each.type) &&
    each.timeUs <= deposedUs &&
    deposedUs <= endOf(each) + nearUs
  const ranked = [...chosen, ...all.filter(endsReign)]
  // A node that dies in its start may not have come as far as the damage of the death before.
  const groupOf = (each: Incident): string => `${each.type} ${each.type === 'died' && each.wasStarting}`
  const main = ranked
    .filter((each) => each === ranked.findLast((other) => groupOf(other) === groupOf(each)))
    .slice(-mainAtMost)
  return all
    .filter((each) => chosen.includes(each) || endsReign(each))
    .map((each) => {
      const times = chosen.includes(each) ? recent.filter((other) => isRepetition(other, each)).length : 1
      return { ...each, ...(times > 1 && { times }), ...(!main.includes(each) && { isMinor: true }) }
    })
}

/** A node that behaves correctly afterwards has handled a hard case. */
function isDamage(incident: Incident): boolean {
  if (incident.type === 'snapshot-received') return incident.delayUs >= lateUs
  if (incident.type === 'disk') return incident.how !== 'slow'
  return ['lost data', 'wiped', 'overstated', 'snapshot-unanswered'].includes(kindOf(incident))
}

/** A harmless incident must not hide a harmful one of the same type. */
function kindOf(incident: Incident): string {
  if (incident.type === 'disk') return incident.how
  if (incident.type !== 'died') return incident.type
  const { hadUnsyncedData, isPowerCut, undoneNames } = incident.deaths
  if (!isPowerCut) return incident.wasStarting ? 'died in its start' : 'died'
  return hadUnsyncedData || undoneNames ? 'lost data' : 'lost power'
}

/** A count follows the words of one incident, so it leaves out those that these words do not fit. */
function isRepetition(a: Incident, b: Incident): boolean {
  return kindOf(a) === kindOf(b) && variantOf(a) === variantOf(b)
}

function variantOf(incident: Incident): string | boolean | undefined {
  if (incident.type === 'member') return incident.state
  if (incident.type === 'cut') return incident.isIsolated
  if (incident.type === 'held') return incident.message
  return incident.type === 'error' ? incident.error : undefined
}

function isLasting(incident: Incident): boolean {
  if (incident.type === 'disk') return incident.how !== 'slow'
  return (
    ['died', 'wiped', 'member', 'log-truncated', 'wal-repaired', 'error', 'overstated'].includes(incident.type) ||
    incident.type.startsWith('snapshot')
  )
}

function isRoutine(incident: Incident, others: readonly Incident[], { act, timeUs }: Suspect): boolean {
  const follows = (type: Incident['type'], withinUs = Infinity): boolean =>
    others.some(
      (each) => each.type === type && each.timeUs >= incident.timeUs && each.timeUs - incident.timeUs <= withinUs,
    )
  switch (incident.type) {
    case 'snapshot-taken': // A node reads its own snapshot only when it restarts.
      return !follows('died')
    case 'snapshot-unanswered': // This can only explain why a node stays behind.
      return act !== undefined && act !== 'stalled'
    case 'error': // The report of a crash quotes the end of the log.
      // Any fault makes nodes log errors, so beside it they say nothing about a rule.
      if (act === 'broke-rule') return others.some((each) => faults.includes(each.type) && each.type !== 'disk')
      if (act === 'served' || act === 'acknowledged') return timeUs - incident.timeUs > passingUs
      return (act === 'crashed' || act === 'ran-wild') && timeUs - incident.timeUs < nearUs
    case 'snapshot-received':
      return incident.delayUs < lateUs && follows('snapshot-installed', nearUs)
    case 'late-reply': // Every deposed leader gets such replies. They can mislead it only if it leads again.
      return !others.some(
        (each) =>
          each.type === 'elected' && (each.term ?? 0) > incident.term && each.timeUs <= incident.timeUs + nearUs,
      )
    default:
      return false
  }
}
