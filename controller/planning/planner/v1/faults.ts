/** The faults and scenarios of version 1, and which of them it took to be supported. */

import type { Fault } from '../../../../cluster/interfaces/fault.ts'
import { nodeNames, type Plan } from '../../../../nemesis/plan/plan.ts'
import { builtInFaults, changes, type FaultNames, nameIn, restartFaults } from '../../../../nemesis/registry.ts'
import { refuseUnsupported, type Subject, supportOf, unsupportedTargets, type WhyNot } from '../../inputs/subject.ts'

export const basicFaults = ['partition', 'kill', 'pause', 'power', 'weather', 'clock', 'disk', 'crash-point']

export const scenarioNames = [
  ...['sleeper', 'comeback', 'latecomer', 'tie', 'lockstep', 'straggler', 'handover', 'laggard', 'blackout'],
  ...['reboot', 'crash', 'single', 'turnover', 'purge', 'revoked', 'backlog', 'rivals', 'farewell', 'relapse'],
]

export interface Support {
  readonly whyNot: WhyNot
  /** The faults that `--changes` adds, and those that it adds to varied plans only. */
  readonly changes: readonly string[]
  readonly restarts: readonly string[]
  /** Throws a `UsageError` for a restart that is not supported, even if it is only a default. */
  refuseRestarts(wanted: readonly string[]): void
  /** The options for drawing the targets of these faults. */
  targetsOf(faults: readonly string[]): FaultNames & { readonly without: readonly string[] }
}

const markedPoints = {
  'before-sync': 22,
  'after-sync': 22,
  'before-send': 16,
  'after-send': 26,
  'before-snapshot': 7,
  'after-snapshot': 7,
  'before-write': 0,
  'before-rename': 0,
}
const tracedPoints = { 'before-write': 45, 'before-sync': 30, 'after-sync': 15, 'before-rename': 10 }

const simulatedSystems = ['raft-kv', 'single-copy', 'stale-replica', 'raft-kv-blind']

export function supportIn(subject: Subject, { nodes, options, ...system }: Plan['system'], isVaried: boolean): Support {
  const { kind, known, mode, name } = subject
  // Version 1 drew crash points at snapshots also for nodes that take none.
  const current = supportOf(subject, {
    nodes,
    options: name === 'raft-kv' ? { ...options, snapshotEvery: 1 } : options,
  })
  // It did not ask the simulation about the basic faults.
  const isUnasked = mode === 'sim' && simulatedSystems.includes(name)
  const whyNot: WhyNot = (fault) => {
    const isHiddenPoint = isVaried && kind.isBlackBox && /^crash-point:(?!\w+-sync)(before|after)-/.test(fault)
    const isOwn = known[nameIn(fault)] !== builtInFaults[nameIn(fault)]
    return isUnasked && (isOwn || basicFaults.includes(nameIn(fault))) && !isHiddenPoint ? undefined : current(fault)
  }
  const builtIn = (faults: Readonly<Record<string, Fault>>): string[] =>
    Object.keys(faults).filter((each) => known[each] === faults[each])
  const isSupported = (fault: string): boolean => whyNot(fault) === undefined
  return {
    whyNot,
    changes: builtIn(changes).filter(isSupported),
    restarts: builtIn(restartFaults).filter(isSupported),
    refuseRestarts: (wanted) =>
      refuseUnsupported(
        wanted.filter((fault) => builtIn(restartFaults).includes(nameIn(fault))),
        whyNot,
      ),
    targetsOf(faults) {
      const isTraced = kind.isBlackBox && !isUnasked
      const { 'crash-point': crashPoint } = known
      return {
        names: nodeNames({ ...system, nodes }),
        known: {
          ...known,
          ...(crashPoint && { 'crash-point': { ...crashPoint, picks: isTraced ? tracedPoints : markedPoints } }),
        },
        // A defect: it never drew `disk:flip` for a third-party system.
        without: [...unsupportedTargets(subject, faults, whyNot), ...(isTraced ? ['disk:flip'] : [])],
      }
    },
  }
}
