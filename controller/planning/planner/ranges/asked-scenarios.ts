/** What `--scenario` does to the ranges. */
import { changes, nameIn } from '../../../../nemesis/registry.ts'
import { drawnScenarios, generalScenarios } from '../../../../nemesis/scenarios/scenarios.ts'
import type { PlanOptions } from '../../inputs/options.ts'
import type { Seed } from '../../inputs/seed.ts'
import type { Subject } from '../../inputs/subject.ts'
import { isExcluded, keepsToDefaults } from './candidates.ts'
import { addable, supportAtLargest, withFaults } from './needs.ts'
import { type Ranges, rangesOf } from './ranges.ts'

/** The ranges of the options, with room for the scenarios that they ask for. */
export function rangesFor(subject: Subject, options: PlanOptions, { isVaried }: Seed): Ranges {
  const open = withAllScenarios(rangesOf(subject, options, isVaried))
  const hasBursts = (open.onlyScenarios ?? open.deck).some((name) => !generalScenarios.includes(name))
  // The clients of a burst would keep expiring each other's sessions.
  return hasBursts && open.sessionTtls.includes(0) ? { ...open, sessionTtls: [0] } : open
}

/** Lets a run draw every scenario, and gives it their faults, unless a list or an exclusion rules those out. */
function withAllScenarios(ranges: Ranges): Ranges {
  const { given, subject } = ranges
  // Ops on cue would distort the share of successes.
  if (!given.hasAllScenarios || ranges.onlyScenarios || given.availability !== undefined) return ranges
  const { vary = {} } = subject.kind
  const whyNot = supportAtLargest(ranges)
  const mayChange = given.hasChanges !== false
  // Only some runs change their members, because those runs play little else.
  const needs = Object.values(drawnScenarios)
    .flatMap(({ needs }) => needs)
    .filter((fault) => !Object.hasOwn(changes, nameIn(fault)) && (mayChange || fault !== 'restart') && !whyNot(fault))
  const isOpen = (given.hasChanges ?? given.faults ?? vary.faults) === undefined && !keepsToDefaults(subject)
  const excluding: Ranges = { ...ranges, isExcluded: (fault) => isExcluded(vary, fault) }
  return {
    ...excluding,
    ...(isOpen && { changes: [false, true] }),
    scenarios: [true],
    deck: Object.keys(drawnScenarios),
    faults(workload) {
      const wanted = ranges.faults(workload)
      return { ...wanted, names: withFaults(wanted.names, addable(needs, excluding, workload)) }
    },
  }
}
