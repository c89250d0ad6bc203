/** Draws the profile of a run from the table of `profiles.ts`, and narrows the ranges to it. */

import { type Picker, seededRandom, stratifiedPicker } from '../../../cluster/base/random.ts'
import { isMembership } from '../../../nemesis/registry.ts'
import { minNodesOf, scenarioNamed, whyUnplayable } from '../../../nemesis/scenarios/scenarios.ts'
import { allows } from '../../../nemesis/scenarios/script.ts'
import { keyRequestsOf } from '../../../workloads/clients/cues.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { workloadFor } from '../inputs/parts.ts'
import { type Seed, seedText } from '../inputs/seed.ts'
import { simulatesPrograms } from '../inputs/subject.ts'
import { type Profile, profiles } from './profiles.ts'
import { addable, supportAtLargest, withFaults } from './ranges/needs.ts'
import type { Pacing, Ranges } from './ranges/ranges.ts'

/** A run with a few scenarios has played them all by then, so a new run finds more. */
const shortRunMs = 20_000
/** The time for each scenario of a drill on simulated programs. Their clients are mostly silent, so it costs little. */
const drillMs = 5500

/** The ranges of a run with this seed, and the picker for its settings. */
export function profiled(ranges: Ranges, seed: Seed): { readonly ranges: Ranges; readonly pick: Picker } {
  const { pick, row } = profileOf(ranges, seed)
  const open = row.scenarios ? cheaper(withScenarios(ranges, row), row) : { ...ranges, deck: deckBeside(ranges) }
  return { ranges: { ...open, ...drawPacing(ranges, row, seed), ...row.narrow?.(open, seed) }, pick }
}

/** The picker counts only the runs of the row, so each row soon meets each value of a setting. */
function profileOf(ranges: Ranges, { number }: Seed): { readonly row: Profile; readonly pick: Picker } {
  const { index, row, earlierRuns } = turnOf(number, profilesFor(ranges))
  const pick = stratifiedPicker(earlierRuns)
  return { row, pick: (label, values) => pick(`${index} ${label}`, values) }
}

/** The seeds whose last digit belongs to no row take turns by weight. */
function turnOf(number: number, rows: readonly Profile[]): { row: Profile; index: number; earlierRuns: number } {
  const [tens, digit] = [Math.floor(number / 10), number % 10]
  const fixed = rows.find(({ lastDigit }) => lastDigit === digit)
  if (fixed) return { row: fixed, index: rows.indexOf(fixed), earlierRuns: tens }
  const taken = [...new Set(rows.flatMap(({ lastDigit }) => lastDigit ?? []))]
  const place = number - tens * taken.length - taken.filter((each) => each < digit).length
  const round = rows.flatMap((row, index) =>
    Array.from({ length: row.weight }, (_none, turn) => ({ row, index, turn })),
  )
  const { index, row, turn } = stratifiedPicker(place)('emphasis', round)
  return { row, index, earlierRuns: Math.floor(place / round.length) * row.weight + turn }
}

/** The rows that these ranges allow, each with only its playable scenarios. */
export function profilesFor(ranges: Ranges): Profile[] {
  return Object.values(profiles).flatMap((row) => {
    if (row.applies?.(ranges) === false) return []
    if (row.scenarios === undefined) return row
    const scenarios = playableScenarios(ranges, row)
    return scenarios.length === 0 ? [] : { ...row, scenarios }
  })
}

/** The deck without the scenarios that the rows replace. Real processes keep all, because the messages of many cannot be read. */
export function deckBeside(ranges: Ranges): readonly string[] {
  if (ranges.subject.mode === 'real') return ranges.deck
  const replaced = profilesFor(ranges).flatMap(({ replaces = {}, scenarios = [] }) =>
    scenarios.flatMap((name) => replaces[name] ?? []),
  )
  return ranges.deck.filter((name) => !replaced.includes(name))
}

function playableScenarios(ranges: Ranges, row: Profile): string[] {
  const { deck, given, subject } = ranges
  // With `--scenario all`, every run has these scenarios in its deck.
  const own = (row.scenarios ?? []).filter((name) => !deck.includes(name))
  if (own.length === 0 || ranges.onlyScenarios || !ranges.scenarios.includes(true)) return []
  // Ops on cue would distort the share of successes.
  if (given.availability !== undefined) return []
  const needsChanges = !ranges.changes.includes(false) || given.faults?.some((fault) => isMembership(fault, subject))
  if (needsChanges && !row.changesCluster) return []
  const nodes = Math.max(...ranges.nodes)
  const whyNot = supportAtLargest(ranges)
  const allowed = [...new Set(ranges.workloads)].flatMap((name) =>
    allowedFaults(ranges, row, workloadFor(subject.kind, name, subject.inline)),
  )
  const hasFault = (fault: string): boolean => allows(allowed, fault) && !whyNot(fault)
  return own.filter((name) => !whyUnplayable(scenarioNamed(name), { nodes, hasFault }))
}

function allowedFaults(ranges: Ranges, { adds = [] }: Profile, workload: Workload): string[] {
  const { names, rare = [] } = ranges.faults(workload)
  return [...names, ...rare, ...addable(adds, ranges, workload)]
}

/** Gives the run the scenarios of the row, with the faults and nodes that they need. */
function withScenarios(ranges: Ranges, row: Profile): Ranges {
  const scenarios = (row.scenarios ?? []).map((name) => scenarioNamed(name))
  const whyNot = supportAtLargest(ranges)
  const needs = [
    ...new Set(scenarios.flatMap(({ needs, uses = [] }) => [...needs, ...uses.filter((each) => !whyNot(each))])),
  ]
  const fewest = Math.min(...scenarios.map(minNodesOf))
  const cued = ranges.workloads.filter((name) => takesCues(ranges, name))
  return {
    ...ranges,
    ...(cued.length > 0 && { workloads: cued, rareWorkloads: [] }),
    nodes: ranges.nodes.filter((size) => size >= fewest),
    rareNodes: [],
    // The clients of a burst would keep expiring each other's sessions.
    ...(ranges.sessionTtls.includes(0) && { sessionTtls: [0] }),
    changes: [false],
    scenarios: [true],
    onlyScenarios: row.scenarios,
    faults(workload) {
      const wanted = ranges.faults(workload)
      const kept = needs.filter((fault) => allows(allowedFaults(ranges, row, workload), fault))
      return { ...wanted, names: withFaults(wanted.names, kept), rare: [], kept }
    },
  }
}

/** Prefers the smallest cluster and low rates, and shortens the run unless a setting suggests that the system is slow. */
function cheaper(ranges: Ranges, { isDrill, scenarios = [] }: Profile): Ranges {
  const { calmMs, durationsMs, faultLengthMs, given, nodes, subject } = ranges
  const times = [given.durationMs, subject.preset.timeLimitS, subject.kind.vary?.timeLimitS, faultLengthMs, calmMs]
  const { rates = [] } = subject.kind.runtimes.sim ?? {}
  const ownMs = isDrill && simulatesPrograms(subject) ? drillMs * scenarios.length : undefined
  const smallest = Math.min(...nodes)
  return {
    ...ranges,
    nodes: [smallest, smallest, ...nodes],
    workloadOptions(workload) {
      const options = ranges.workloadOptions(workload)
      // The cost of a simulated program grows with its requests, and these scenarios send their own bursts.
      const isOpen = rates.length > 1 && options.rate === rates
      return isOpen ? { ...options, rate: rates.toSorted((a, b) => a - b).slice(0, -1) } : options
    },
    ...(times.every((each) => each === undefined) && {
      durationsMs: durationsMs.map((ms) => ownMs ?? Math.min(ms, shortRunMs)),
    }),
  }
}

function takesCues({ subject }: Ranges, name: string): boolean {
  return keyRequestsOf(workloadFor(subject.kind, name, subject.inline), {}) !== undefined
}

function drawPacing(
  { given, subject }: Ranges,
  { healthyWrites, isDrill, isOrdered, scenarios }: Profile,
  seed: Seed,
): Pacing {
  if (isDrill) {
    const order = Math.floor(seed.number / 10) % 2 === 0 ? scenarios : scenarios?.toReversed()
    return { healthyWrites, isDrill, ...(!given.startsWith?.length && { order }) }
  }
  if (!isOrdered) return { healthyWrites }
  // `--start-with` sets the order instead.
  if (given.startsWith?.length) return {}
  // The first scenario of `progress` can fail a run only with this promise.
  const forwardShare = subject.kind.promises?.progress === 'partial-partitions' ? 0.75 : 0.25
  const isForward = seededRandom(seedText(seed)).fork('emphasis').chance(forwardShare)
  return { healthyWrites, order: isForward ? scenarios : scenarios?.toReversed() }
}
