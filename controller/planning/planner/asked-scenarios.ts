/** What `--scenario` does to the ranges from version 4 of the seeds on. For older seeds, `all` only turns scenarios on. */
import { changes, nameIn } from '../../../nemesis/registry.ts'
import { supportAtLargest } from './emphasize.ts'
import { isExcluded, keepsToDefaults } from './ranges/candidates.ts'
import { addable, withFaults } from './ranges/needs.ts'
import type { Ranges } from './ranges/ranges.ts'
import { generalScenarios } from './scenarios/scenarios.ts'
import type { Scenario } from './scenarios/script.ts'

export function withAskedScenarios(ranges: Ranges, all: Readonly<Record<string, Scenario>>): Ranges {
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
