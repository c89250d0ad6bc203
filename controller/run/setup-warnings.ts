/** The warnings about a run's setup that limit what its pass means. Every run stores them, real or simulated. */

import { masked } from '../../cluster/base/secrets.ts'
import type { System } from '../../cluster/interfaces/system.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { hostGap } from '../../results/text/host-gap.ts'
import { raceGapText } from '../../results/text/race-gap.ts'
import { misspellingNotes } from '../../workloads/index.ts'
import type { Parts } from '../planning/inputs/parts.ts'

/** Adds the warnings about the definition and the workload, and those that the runtime has found. */
export function withSetupWarnings(
  outcome: Outcome,
  { system, workload }: Parts,
  ofRuntime: readonly string[] = [],
): Outcome {
  const all = [...(system.definitionWarnings?.() ?? []), ...misspellingNotes(workload, system.operations), ...ofRuntime]
  const setupWarnings = [...new Set(all.map(masked))]
  if (setupWarnings.length === 0) return outcome
  return { ...outcome, setupWarnings, notes: [...setupWarnings, ...outcome.notes] }
}

/** Adds to a pass what the host of a Raft library has left untested. */
export function withHostGap(outcome: Outcome, system: Pick<System, 'untestedInHost'>): Outcome {
  const untestedInHost = outcome.outcome === 'valid' ? (system.untestedInHost?.() ?? []) : []
  const gap = hostGap(untestedInHost)
  return gap ? { ...outcome, untestedInHost, notes: [`${gap.text} ${gap.fix}`, ...outcome.notes] } : outcome
}

/** For the outcome of a simulation. */
export function withRaceGap(outcome: Outcome, hasRunGo: boolean): Outcome {
  if (!hasRunGo || outcome.outcome !== 'valid') return outcome
  return { ...outcome, hidesDataRaces: true, notes: [...outcome.notes, raceGapText] }
}
