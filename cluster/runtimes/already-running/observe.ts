/**
 * Decides from the responses of a running cluster whether a fault happened. A node that responds refutes its death or
 * pause. A cut cannot be refuted, as a cluster may work without a link. A fault is confirmed if something stopped that
 * works steadily outside faults, and no other fault explains that.
 */
import type { CommandedFault, NodeId, Observation } from '../../interfaces/system.ts'

/** A fault of one node or link. Its times are filled in as they happen. */
export interface Outage {
  readonly control: 'crash' | 'pause' | 'links'
  readonly node: NodeId
  /** The sender, for a cut. */
  readonly from?: NodeId
  /** When its command started, and when that had succeeded. */
  readonly beganUs: number
  brokenUs?: number
  /** The same for the command that ends it. */
  repairUs?: number
  repairedUs?: number
  /** The port of the node was open before `kill`, and then closed. */
  hasClosedPort?: boolean
}

/**
 * The times at which something worked at a node, oldest first.
 *
 * - `write`, `read`: such a probe succeeded.
 * - `copy`: a read returned a new change that was made at the node `from`.
 * - `apply`: the count of applied changes rose.
 * - `response`: a request succeeded, or was refused as healthy nodes refuse it.
 * - `contact`: a request got any reply, perhaps from a proxy before the node.
 */
export interface Signal {
  readonly kind: 'write' | 'read' | 'copy' | 'apply' | 'response' | 'contact'
  readonly node: NodeId
  readonly from?: NodeId
  /** When each successful request was sent, and when its response arrived. */
  readonly sentUs: number[]
  readonly timesUs: number[]
}

export interface FaultObservations {
  readonly outages: readonly Outage[]
  readonly signals: readonly Signal[]
  /** The changes of the leader. */
  readonly elections: readonly { readonly node: NodeId; readonly timeUs: number }[]
  /** When the tester itself ran late, and could not see any response. */
  readonly delays: readonly Period[]
}

export interface Period {
  readonly fromUs: number
  readonly untilUs: number
}

/** A process takes a moment to stop, so earlier requests refute nothing. */
export const settleUs = 100_000
/** A silence confirms a fault if it lasts `leastSilenceUs`, and `silenceFactor` times the longest one without faults. */
const leastSilenceUs = 300_000
const silenceFactor = 2
/**
 * A busy machine also makes nodes stall. So a silence must fill this share of the fault, unless it lasts `longSilenceUs`
 * while another node works.
 */
const stallShare = 0.8
const longSilenceUs = 1_000_000
/** After a fault, a node may work again this much later than the first one that does. */
const lagUs = 500_000
/** Elections this soon after a fault are its consequence. */
const aftermathUs = 3_000_000

const never = Number.POSITIVE_INFINITY

export function observe(fault: CommandedFault, observed: FaultObservations): Observation | undefined {
  const own = observed.outages.filter((outage) => isPartOf(outage, fault))
  if (own.length === 0) return undefined
  if (fault.control === 'links') return observeCut(fault, own, observed)
  const all = own.map((outage) => observeNode(outage, fault, observed))
  const result = (['refuted', 'confirmed'] as const).find((one) => all.some((each) => each.result === one))
  const texts = all.filter((each) => result === undefined || each.result === result).map(({ text }) => text)
  return { result: result ?? 'unconfirmed', text: [...new Set(texts)].join('; ') }
}

/** The nodes that replied before the first fault, but not since the last one ended. */
export function silentNodes(outages: readonly Outage[], signals: readonly Signal[]): NodeId[] {
  const firstUs = outages[0]?.beganUs ?? Number.NEGATIVE_INFINITY
  const lastUs = outages.reduce((last, { repairedUs = never }) => Math.max(last, repairedUs), firstUs)
  return signals
    .filter(({ kind, timesUs }) => kind === 'contact' && (timesUs[0] ?? never) < firstUs)
    .filter(({ sentUs }) => firstAfter(sentUs, lastUs) === never)
    .map(({ node }) => node)
}

function isPartOf({ control, node, from, brokenUs = never, repairUs = never }: Outage, fault: CommandedFault): boolean {
  if (control !== fault.control || brokenUs > fault.untilUs || repairUs <= fault.fromUs) return false
  return from === undefined ? fault.nodes.includes(node) : fault.links.some((l) => l.from === from && l.to === node)
}

function observeNode(outage: Outage, fault: Period, observed: FaultObservations): Observation {
  const { control, node, brokenUs = 0, repairUs = never } = outage
  const signal = observed.signals.find((each) => each.kind === 'response' && each.node === node)
  const responseUs = signal?.timesUs[signal.sentUs.findIndex((sentUs) => sentUs >= brokenUs + settleUs)] ?? never
  const delay = responseUs < repairUs ? seconds(responseUs - brokenUs) : undefined
  if (outage.hasClosedPort) {
    // A supervisor such as Kubernetes restarts the node. It has crashed all the same.
    const back = delay === undefined ? '' : `, but was back ${delay} later, before \`restart\``
    return { result: 'confirmed', text: `${node} died${back}` }
  }
  const command = control === 'crash' ? '`kill`' : '`pause`'
  if (delay !== undefined) {
    return { result: 'refuted', text: `${node} responded ${delay} after the command ${command} had succeeded` }
  }
  const period = { fromUs: brokenUs, untilUs: Math.min(repairUs, fault.untilUs) }
  const silenceUs = signal && silenceOf(signal, control, period, observed)
  if (silenceUs) return { result: 'confirmed', text: `${node} did not respond for ${seconds(silenceUs)}` }
  const why = 'but the fault was too short to tell, or its silence may have another cause'
  return { result: 'unconfirmed', text: `${node} did not respond after ${command}, ${why}` }
}

function observeCut(fault: CommandedFault, own: readonly Outage[], observed: FaultObservations): Observation {
  const cut = `commands cut ${new Set(own.map(({ from, node }) => `${from} ${node}`)).size} of ${fault.links.length} links`
  const stopped = (['write', 'read', 'copy', 'apply'] as const).map((kind) =>
    observed.signals
      .filter((signal) => signal.kind === kind && own.some(({ from, node }) => [from, node].includes(signal.node)))
      .flatMap((signal) => {
        const silenceUs = silenceOf(signal, 'links', fault, observed)
        return silenceUs === undefined ? [] : `${describe(signal)} for ${seconds(silenceUs)}`
      }),
  )
  const effects = stopped.find((texts) => texts.length > 0) ?? electionsIn(fault, observed)
  if (effects.length > 0) return { result: 'confirmed', text: `${cut}, and ${effects.slice(0, 3).join(', ')}` }
  const isCovered = othersThan('links', fault, observed).some((other) => overlaps(periodOf(other), fault))
  const what = isCovered
    ? 'its effect could not be distinguished from that of another fault'
    : 'everything kept working'
  return { result: 'unconfirmed', text: `${cut}, but ${what}` }
}

/** Returns for how long a signal stopped because of a fault, or `undefined` if it did not, or may have another cause. */
function silenceOf(
  signal: Signal,
  control: Outage['control'],
  fault: Period,
  observed: FaultObservations,
): number | undefined {
  const times = signal.timesUs
  const usualUs = longestCalmGap(times, observed)
  if (usualUs === undefined) return undefined
  const peers = observed.signals
    .filter(({ kind, node }) => kind === signal.kind && node !== signal.node)
    .map(({ timesUs }) => timesUs)
  const others = othersThan(control, fault, observed)
  const shadows = others.map((other): Period => {
    const { fromUs, untilUs } = periodOf(other)
    const ownUs = firstAfter(times, untilUs)
    // A signal that never returns may have ended with the node's role, and a restarted node may need long.
    const isExempt = ownUs === never || (other.control !== 'links' && other.node === signal.node)
    const peerUs = isExempt ? never : Math.min(...peers.map((peer) => firstAfter(peer, untilUs))) + lagUs
    return { fromUs, untilUs: Math.min(ownUs, peerUs) }
  })
  for (const { fromUs, untilUs } of without(fault, shadows)) {
    const lastUs = times.findLast((timeUs) => timeUs < untilUs) ?? never
    const sinceUs = Math.max(fromUs, lastUs)
    const silenceUs = untilUs - sinceUs
    if (silenceUs <= 0 || !isUnusual({ fromUs: sinceUs, untilUs }, usualUs, observed)) continue
    if (hadStoppedBefore(times, fault, usualUs, observed)) continue
    if (silenceUs >= stallShare * (untilUs - fromUs)) return silenceUs
    const isAlone = peers.some((peer) => firstAfter(peer, sinceUs + silenceUs / 3) < untilUs - silenceUs / 3)
    if (isAlone && silenceUs >= longSilenceUs) return silenceUs
  }
  return undefined
}

/** Whether a signal was already missing, in calm time, when the commands of a fault started. */
function hadStoppedBefore(
  times: readonly number[],
  fault: Period,
  usualUs: number,
  observed: FaultObservations,
): boolean {
  const lastUs = times.findLast((timeUs) => timeUs < fault.fromUs) ?? Number.NEGATIVE_INFINITY
  const disturbed = observed.outages
    .map(periodOf)
    .map(({ fromUs, untilUs }) => ({ fromUs, untilUs: untilUs + aftermathUs }))
  const calm = without({ fromUs: lastUs, untilUs: fault.fromUs }, disturbed)
  return calm.some((period) => isUnusual(period, usualUs, observed))
}

function isUnusual(silence: Period, usualUs: number, { delays }: FaultObservations): boolean {
  return watchedUs(silence, delays) >= Math.max(leastSilenceUs, silenceFactor * usualUs)
}

/** The length of a period without the delays of the tester. */
function watchedUs(period: Period, delays: readonly Period[]): number {
  return without(period, delays).reduce((sum, { fromUs, untilUs }) => sum + untilUs - fromUs, 0)
}

/** A change of the leader confirms a cut, unless another fault explains it or leaders also change without faults. */
function electionsIn(fault: Period, observed: FaultObservations): string[] {
  const isAfter = (timeUs: number, outage: Outage): boolean =>
    timeUs >= outage.beganUs && timeUs <= periodOf(outage).untilUs + aftermathUs
  const { elections, outages } = observed
  if (elections.some(({ timeUs }) => !outages.some((outage) => isAfter(timeUs, outage)))) return []
  const others = othersThan('links', fault, observed)
  return elections
    .filter(({ timeUs }) => timeUs >= fault.fromUs && timeUs <= fault.untilUs)
    .filter(({ timeUs }) => !others.some((other) => isAfter(timeUs, other)))
    .map(({ node }) => `${node} became the leader`)
}

/** The outages that began before a fault ended, without those of the same kind at the same time. */
function othersThan(control: Outage['control'], fault: Period, { outages }: FaultObservations): Outage[] {
  return outages
    .filter(({ beganUs }) => beganUs < fault.untilUs)
    .filter((other) => other.control !== control || (other.repairUs ?? never) <= fault.fromUs)
}

/** The longest time between two successes without an outage in between; `undefined` if there are no such two. */
function longestCalmGap(times: readonly number[], { delays, outages }: FaultObservations): number | undefined {
  let longestUs: number | undefined
  let next = 0
  let busyUntilUs = Number.NEGATIVE_INFINITY
  for (const [index, untilUs] of times.entries()) {
    for (let outage = outages[next]; outage && outage.beganUs < untilUs; outage = outages[++next]) {
      // A cluster that has just been repaired may stall once more, for example to elect a leader.
      busyUntilUs = Math.max(busyUntilUs, periodOf(outage).untilUs + aftermathUs)
    }
    const fromUs = times[index - 1]
    if (fromUs === undefined || fromUs < busyUntilUs || untilUs - fromUs <= (longestUs ?? 0)) continue
    longestUs = Math.max(longestUs ?? 0, watchedUs({ fromUs, untilUs }, delays))
  }
  return longestUs
}

/** The parts of a period that lie outside all the others. */
function without(period: Period, others: readonly Period[]): Period[] {
  const parts: Period[] = []
  let { fromUs } = period
  for (const other of others.filter((each) => overlaps(each, period)).sort((a, b) => a.fromUs - b.fromUs)) {
    if (other.fromUs > fromUs) parts.push({ fromUs, untilUs: other.fromUs })
    fromUs = Math.max(fromUs, other.untilUs)
  }
  return fromUs < period.untilUs ? [...parts, { fromUs, untilUs: period.untilUs }] : parts
}

function overlaps(a: Period, b: Period): boolean {
  return a.fromUs < b.untilUs && b.fromUs < a.untilUs
}

function periodOf({ beganUs, repairedUs = never }: Outage): Period {
  return { fromUs: beganUs, untilUs: repairedUs }
}

/** The first of the sorted times that is later than `afterUs`. */
function firstAfter(times: readonly number[], afterUs: number): number {
  let [low, high] = [0, times.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((times[middle] ?? never) > afterUs) high = middle
    else low = middle + 1
  }
  return times[low] ?? never
}

function describe({ kind, node, from }: Signal): string {
  if (kind === 'copy') return `${node} saw no change made at ${from}`
  return kind === 'apply' ? `${node} applied no change` : `no ${kind} at ${node} succeeded`
}

function seconds(us: number): string {
  return `${(us / 1_000_000).toFixed(1)} s`
}
