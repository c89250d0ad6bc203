/** The registry of faults. To add a fault, write it in a file and add one line here. */

import type { Fault } from '../cluster/fault.ts'
import { lookUp, UsageError } from '../cluster/usage.ts'
import { partition, weather } from './link-faults.ts'
import { clock, crashPoint, disk, kill, pause, power } from './node-faults.ts'

/** All faults by name. A fault is skipped, with a note in the report, if the system has no control for it. */
export const faults = {
  partition,
  kill,
  pause,
  power,
  weather,
  clock,
  disk,
  'crash-point': crashPoint,
} satisfies Record<string, Fault>

/** Returns the fault of this name. Throws a `UsageError` if there is no such fault. */
export function faultNamed(name: string): Fault {
  return lookUp<Fault>('fault', faults, name, '--faults')
}

/** A fault as the user chose it: `partition`, or `partition:isolate-leader` to use only this target. */
export interface FaultChoice {
  readonly name: string
  readonly fault: Fault
  /** The chosen target. If absent, a target is drawn each time. */
  readonly pick: string | undefined
}

/** Parses `NAME` or `NAME:TARGET`. Throws a `UsageError` for an unknown fault or target. */
export function parseFault(text: string): FaultChoice {
  const [name = ''] = text.split(':', 1)
  const fault = faultNamed(name)
  const pick = text === name ? undefined : text.slice(name.length + 1)
  if (pick === undefined || Object.hasOwn(fault.picks, pick)) return { name, fault, pick }
  const picks = Object.keys(fault.picks)
  throw new UsageError({
    given: `fault '${text}'`,
    expected: `${name}: followed by one of ${picks.join(', ')}`,
    type: `--faults ${name}:${picks[0]}`,
  })
}
