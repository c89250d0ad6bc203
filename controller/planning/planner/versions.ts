/**
 * What each version of the seeds draws. The row of a released version never changes, and `pinned.test.ts` fails if its
 * plans do. A new version gets a new row, which refers to the older tables for all that stays the same.
 */
import { fixedCluster } from '../../../cluster/runtimes/unsupported-faults.ts'
import { builtInFaults, changes, nameIn } from '../../../nemesis/registry.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { parseSeed, type Seed, type SeedVersion } from '../inputs/seed.ts'
import { needsRealProcesses, type Subject } from '../inputs/subject.ts'
import { type Profile, profilesOfV3, profilesOfV4, profilesOfV5, profilesOfV6 } from './profiles.ts'
import { isExcluded, keepsToDefaults } from './ranges/candidates.ts'
import { addable, supportAtLargest, withFaults } from './ranges/needs.ts'
import { type Ranges, rangesOf } from './ranges/ranges.ts'
import { allScenarios, generalScenarios, scenariosOfV4, scenariosOfV5, scenariosOfV6 } from './scenarios/scenarios.ts'
import type { Scenario } from './scenarios/script.ts'

interface Version {
  /** Each varied run concentrates on one of these. Default: the runs have no profile. */
  readonly profiles?: readonly Profile[]
  /** The deck of `--scenario all`. Default: that flag only turns scenarios on. */
  readonly scenarios?: Readonly<Record<string, Scenario>>
  readonly hasSlowSyncs?: true
  readonly hasLivenessChecks?: true
  readonly needsFollowers?: true
  readonly hasEndings?: true
  readonly hasFewerChecks?: true
  /** The seeds up to this number prefer three nodes. Default: none. */
  readonly smallRuns?: number
  /** Why it draws a fault only on request, although the runtime has it by now. */
  whyUndrawn?(fault: string, subject: Subject): string | undefined
}

/** Seeds without a version have their own planner, in `v1/`. */
export const versions: Readonly<Record<SeedVersion, Version>> = {
  2: { whyUndrawn: lackedUntilV3 },
  3: { profiles: Object.values(profilesOfV3), whyUndrawn: lackedUntilV3 },
  4: { profiles: Object.values(profilesOfV4), scenarios: scenariosOfV4, hasLivenessChecks: true },
  5: {
    profiles: Object.values(profilesOfV5),
    scenarios: scenariosOfV5,
    hasSlowSyncs: true,
    hasLivenessChecks: true,
    hasEndings: true,
  },
  6: {
    profiles: Object.values(profilesOfV6),
    scenarios: scenariosOfV6,
    hasSlowSyncs: true,
    hasLivenessChecks: true,
    hasEndings: true,
    hasFewerChecks: true,
    needsFollowers: true,
    smallRuns: 10,
  },
}

/** The ranges as the planner of the seed knows them. */
export function rangesFor(subject: Subject, options: PlanOptions, seed: Seed | undefined): Ranges {
  const ranges = rangesOf(subject, options, seed?.isVaried ?? options.isVaried === true)
  const all = seed && versions[seed.version].scenarios
  return all ? withAskedScenarios(ranges, all) : ranges
}

/** The subject as the planner of the seed knows it. The faults that the options name are never withheld. */
export function knownToSeed(
  subject: Subject,
  { faults = [], scenarios = [], seed, startsWith = [] }: PlanOptions,
): Subject {
  const { whyUndrawn } = versions[parseSeed(seed)?.version ?? 2]
  const needs = [...scenarios, ...startsWith].flatMap((name) => allScenarios[name]?.needs ?? name)
  const named = [...faults, ...needs].map(nameIn)
  return { ...subject, whyUndrawn: (fault) => (named.includes(fault) ? undefined : whyUndrawn?.(fault, subject)) }
}

/** Returns `undefined` if the run of this seed has no profile. */
export function profilesOf(seed: Seed | undefined): readonly Profile[] | undefined {
  return seed?.isVaried ? versions[seed.version].profiles : undefined
}

/** The reasons are part of the released plans. */
function lackedUntilV3(fault: string, { kind, known, mode }: Subject): string | undefined {
  const runsPrograms = mode === 'sim' && kind.runtimes.sim?.runsCode
  if (known[fault] !== builtInFaults[fault]) return runsPrograms ? needsRealProcesses : undefined
  if (fault === 'wipe') return 'seeds before v4 do not draw it'
  if (fault === 'move-leader' && kind.isBlackBox) return fixedCluster.leadership
  const isNew = runsPrograms && ['membership', 'restart', 'upgrade'].includes(fault)
  return isNew ? 'the simulation of Node.js programs does not have it' : undefined
}

/** What `--scenario` does to the ranges from version 4 on. */
function withAskedScenarios(ranges: Ranges, all: Readonly<Record<string, Scenario>>): Ranges {
  const open = withAllScenarios(ranges, all)
  const hasBursts = (open.onlyScenarios ?? open.deck).some((name) => !generalScenarios.includes(name))
  // The clients of a burst would keep expiring each other's sessions.
  return hasBursts && open.sessionTtls.includes(0) ? { ...open, sessionTtls: [0] } : open
}

/** Lets a run draw every scenario, and gives it their faults, unless a list or an exclusion rules those out. */
function withAllScenarios(ranges: Ranges, all: Readonly<Record<string, Scenario>>): Ranges {
  const { given, subject } = ranges
  // Ops on cue would distort the share of successes.
  if (!given.hasAllScenarios || ranges.onlyScenarios || given.availability !== undefined) return ranges
  const { vary = {} } = subject.kind
  const whyNot = supportAtLargest(ranges)
  const mayChange = given.hasChanges !== false
  // Only some runs change their members, because those runs play little else.
  const needs = Object.values(all)
    .flatMap(({ needs }) => needs)
    .filter((fault) => !Object.hasOwn(changes, nameIn(fault)) && (mayChange || fault !== 'restart') && !whyNot(fault))
  const isOpen = (given.hasChanges ?? given.faults ?? vary.faults) === undefined && !keepsToDefaults(subject)
  const excluding: Ranges = { ...ranges, isExcluded: (fault) => isExcluded(vary, fault) }
  return {
    ...excluding,
    ...(isOpen && { changes: [false, true] }),
    scenarios: [true],
    deck: Object.keys(all),
    faults(workload) {
      const wanted = ranges.faults(workload)
      return { ...wanted, names: withFaults(wanted.names, addable(needs, excluding, workload)) }
    },
  }
}
