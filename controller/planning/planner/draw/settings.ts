/** Draws the settings of a run from the ranges: the cluster, the workload and the clients. */

import type { Picker, Random } from '../../../../cluster/base/random.ts'
import { type Plan, withRetries } from '../../../../nemesis/plan/plan.ts'
import { workloadFor } from '../../inputs/parts.ts'
import { planWithoutFaults } from '../../inputs/validate.ts'
import { changesMembers, fewestNodes, fits, highestNamedNode, type OpenFaults, wantedFaults } from '../ranges/needs.ts'
import type { Ranges } from '../ranges/ranges.ts'

/** The choices of one seed. Each has its own label, so fixing one value does not change the others. */
export interface Draw {
  readonly seed: string
  readonly random: Random
  readonly pick: Picker
  /** Whether the run gets the faults that change the cluster. */
  readonly hasChanges: boolean
}

/** Long enough for a write at an isolated leader to see the partition heal. */
const longWriteTimeoutMs = 6000

/** Returns a plan without faults. Throws a `UsageError` if the drawn values are invalid. */
export function drawSettings(ranges: Ranges, { hasChanges, pick, random, seed }: Draw): Plan {
  const { given, subject } = ranges
  // A rare workload gets half as many runs as the usual ones have on average.
  const rare = rarely(pick, 'rare workload', ranges.rareWorkloads, 2 * new Set(ranges.workloads).size)
  const name = rare ?? pick('workload', ranges.workloads)
  const workload = workloadFor(subject.kind, name, subject.inline)
  const each = (label: string, values: Readonly<Record<string, readonly unknown[]>>): [string, unknown][] =>
    Object.entries(values).map(([option, all]) => [option, pick(`${label} ${option}`, all)])
  const keys = rarely(pick, 'hot keys', ranges.hotKeys(workload), 4)
  const sessionTtl = pick('sessions', ranges.sessionTtls)
  const attempts = sessionTtl > 0 && ranges.isTimeoutPerAttempt ? (subject.kind.sessions?.attempts ?? 1) : 1
  return planWithoutFaults(subject, {
    ...given,
    seed,
    nodes: drawSize(ranges, pick, { faults: wantedFaults(ranges, workload).names, hasChanges }),
    workload: name,
    clients: pick('clients', ranges.clients),
    durationMs: pick('duration', ranges.durationsMs),
    opTimeoutMs: pick('timeout', ranges.opTimeoutsMs) * attempts,
    sessionTtl,
    systemOptions: {
      ...Object.fromEntries(each('option', ranges.systemOptions)),
      ...ranges.search?.drawOptions(random),
      ...subject.bug?.reproduction.options,
      ...given.systemOptions,
    },
    workloadOptions: {
      ...Object.fromEntries(
        each('workload', ranges.workloadOptions(workload)).filter(([option]) =>
          Object.hasOwn(workload.options, option),
        ),
      ),
      ...(keys !== undefined && { keys }),
      ...given.workloadOptions,
    },
  })
}

/**
 * Adds the clients of a run with a profile. A given timeout holds for all clients, and a given number of clients leaves no
 * room for extra readers.
 */
export function drawClients(
  { backlogBytes, given, isDrill, subject: { kind } }: Ranges,
  plan: Plan,
  pick: Picker,
): Plan {
  const { availability, opTimeoutMs } = plan
  if (availability !== undefined) return plan
  return withRetries(
    {
      ...plan,
      ...(backlogBytes !== undefined && { backlogBytes }),
      ...(given.opTimeoutMs === undefined && opTimeoutMs < longWriteTimeoutMs && { patienceMs: longWriteTimeoutMs }),
      ...(given.clients === undefined && { readBackShare: pick('read back', [0.1, 0.3]) }),
    },
    {
      // A write that is repeated during a silence would leave the chosen candidate with a stale log.
      ...(kind.promises?.exactlyOnce &&
        !isDrill &&
        pick('repeats', [true, true, true, false]) && { repeatShare: 0.15 }),
    },
  )
}

/** Returns one of the values, or `undefined` in `others` runs for each round of them. */
export function rarely<Value>(
  pick: Picker,
  label: string,
  values: readonly Value[],
  others: number,
): Value | undefined {
  return values[pick(label, [...Array(values.length + others).keys()])]
}

/** Draws a size that has room for the faults and scenarios. With `kill:n5`, it is at least five. */
function drawSize(ranges: Ranges, pick: Picker, open: OpenFaults): number {
  const { given, subject } = ranges
  const { faults } = open
  const isChanging = changesMembers(ranges, open)
  const sizes = isChanging ? ranges.nodesForMembership : ranges.nodes
  const fewest = highestNamedNode(faults)
  const large = sizes.filter((size) => size >= fewest)
  const rare = isChanging ? [] : ranges.rareNodes.filter((size) => size >= fewest)
  const drawn = rarely(pick, 'rare nodes', rare, 4) ?? pick('nodes', large.length > 0 ? large : sizes)
  if (given.nodes !== undefined || (drawn >= fewestNodes(ranges) && drawn > 1)) return drawn
  // A single node lacks some of the faults that the user may have named.
  const fitting = sizes.filter((nodes) => fits(ranges, nodes))
  if (fitting.length > 0) return fitting.includes(drawn) ? drawn : pick('more nodes', fitting)
  return Math.min(Math.max(drawn, fewestNodes(ranges)), subject.kind.nodes.max)
}
