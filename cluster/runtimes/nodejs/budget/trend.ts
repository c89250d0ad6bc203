/**
 * Tells which nodes were still growing when a run ended below the limits of memory. One run cannot tell such a leak from a
 * cache that is still filling, so it passes with a warning. A longer run decides: the cache stops, and the leak does not.
 */
import { figure } from './figure.ts'

/** What one process held at a moment, of the memory that it has allocated since the profiler began. */
export interface Sample {
  readonly timeUs: number
  /** Without the usual growth of a log and of sockets. */
  readonly bytes: number
}

/** The measurements of one process. They outlive it, because a restart must not hide a leak. */
export interface Trend {
  readonly node: string
  /** The first one has no bytes. */
  readonly samples: Sample[]
  /** A sentence about the place of most allocations, or an empty string. */
  where: string
}

interface TrendOptions {
  /** See `workBudget` in `SystemDefinition`. */
  readonly scale: number
  /** The growth of one node that is a finding. */
  readonly limitBytes: number
  /** A leak in the handling of writes stops here, before the final reads. */
  readonly lastWriteUs: number
}

/** The growth of all nodes that deserves a warning. The last measurement may miss a fifth of it, and 96 MB must be noticed. */
export const notableBytes = 75e6
/** A process is still growing if the last third of its time has added this share. A steady leak adds a third. */
const lateShare = 0.05
/** A measurement comes only after each quarter of growth, and the largest step does not count towards the limit. */
const timeMargin = 2

/** Returns the sentences of the warning, if there is one. */
export function growthWarning(trends: readonly Trend[], options: TrendOptions): string | undefined {
  const growing = [...Map.groupBy(trends, ({ node }) => node).values()]
    .flatMap((ofNode) => unbounded(ofNode, options.lastWriteUs) ?? [])
    .sort(byBytes)
  const [largest] = growing
  const allBytes = growing.reduce((bytes, each) => bytes + lastOf(each).bytes, 0)
  if (largest === undefined || allBytes < notableBytes * options.scale) return undefined
  const { bytes, timeUs } = lastOf(largest)
  const fromUs = largest.samples[0]?.timeUs ?? 0
  const neededUs = fromUs + ((timeUs - fromUs) * timeMargin * options.limitBytes) / bytes
  const together = growing.length > 1 ? ` ${growing.length} nodes together grew by ${figure(allBytes / 1e6)} MB.` : ''
  return (
    `${largest.node} grew by at least ${figure(bytes / 1e6)} MB, and had not stopped.${largest.where}${together} ` +
    `A leak becomes a finding with \`--time ${Math.ceil(neededUs / 1e7) * 10}\`, unless a fault restarts the node.`
  )
}

/** The largest growing process of one node. Another one that has stopped at that size shows that it only refills a cache. */
function unbounded(ofNode: readonly Trend[], lastWriteUs: number): Trend | undefined {
  const [largest] = ofNode.filter((each) => isGrowing(each, lastWriteUs)).sort(byBytes)
  if (largest === undefined) return undefined
  const least = (1 - lateShare) * lastOf(largest).bytes
  return ofNode.some((each) => !isGrowing(each, lastWriteUs) && lastOf(each).bytes >= least) ? undefined : largest
}

/** Its largest step does not count, because it may be a pool. */
function isGrowing(trend: Trend, lastWriteUs: number): boolean {
  const { samples } = trend
  const last = lastOf(trend)
  const steps = samples.map(({ bytes }, at) => bytes - (samples[at - 1]?.bytes ?? 0))
  const lateUs = ((samples[0]?.timeUs ?? 0) + 2 * Math.min(last.timeUs, lastWriteUs)) / 3
  const earlyBytes = samples.findLast(({ timeUs }) => timeUs <= lateUs)?.bytes ?? 0
  return last.bytes - Math.max(earlyBytes, ...steps) > lateShare * last.bytes
}

function lastOf({ samples }: Trend): Sample {
  return samples.at(-1) ?? { timeUs: 0, bytes: 0 }
}

function byBytes(a: Trend, b: Trend): number {
  return lastOf(b).bytes - lastOf(a).bytes
}
