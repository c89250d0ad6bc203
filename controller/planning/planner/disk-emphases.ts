/** The emphases on the disks of a definition's nodes. The built-in nodes get crash points and disk errors in all runs. */
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { Ranges } from './ranges.ts'

export const diskSteps = {
  scenarios: ['stumble', 'setback'],
  adds: ['disk-step:kill'],
  // A reason against crash points also speaks against these deaths.
  applies: ({ isExcluded }: Ranges): boolean => !isExcluded('crash-point'),
  narrow: ({ faults, given, subject, workloadOptions }: Ranges): Partial<Ranges> => ({
    // A tester that is busy with requests kills real processes too late for their steps.
    workloadOptions(workload) {
      const values = workloadOptions(workload)
      const isOpen = 'rate' in values && subject.kind.vary?.workloadOptions?.rate === undefined
      return isOpen ? { ...values, rate: [3] } : values
    },
    faults(workload) {
      const wanted = faults(workload)
      const isOpen = given.faults === undefined && wanted.names.includes('power')
      const undoesNames = isOpen && subject.mode === 'sim' && subject.kind.promises?.syncsDirectories === true
      const names = undoesNames ? [...wanted.names, 'disk-step:names'] : wanted.names
      return { ...wanted, names, kept: [...(wanted.kept ?? []), 'power'] }
    },
  }),
}

export const diskErrors = {
  scenarios: ['hiccup'],
  adds: ['disk:full', 'disk:error'],
  // Real databases may need a repair after a disk error, and not only a restart.
  applies: ({ subject }: Ranges): boolean => subject.mode === 'sim' && subject.kind.isBlackBox,
}

/** A node may refuse all work from a disk error until its restart, and the main phase can end between the two. */
export function withFinalRestart(plan: Plan): Plan {
  if (!plan.scenarios?.list.some(({ name }) => name === 'hiccup')) return plan
  const begin = { atMs: Math.max(0, plan.durationMs - 1) }
  const restart = { id: `f${plan.faults.length + 1}`, fault: 'kill', target: { pick: 'all', draw: 0 }, begin, forMs: 1 }
  return { ...plan, faults: [...plan.faults, restart] }
}
