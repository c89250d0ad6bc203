/** Tries one fault on a system that has no clients and no other faults, for `check-system`. */
import type { Clock } from '../cluster/base/clock.ts'
import type { Fault } from '../cluster/interfaces/fault.ts'
import type { System } from '../cluster/interfaces/system.ts'
import { moveLeader } from './faults/change-faults.ts'
import { upgrade } from './faults/restart-faults.ts'
import { Schedule } from './schedule.ts'

const forMs = 1_000
/** A transfer of leadership is proven only by the next election. */
const transferMs = 5_000
const pollUs = 20_000

export interface FaultTrial {
  readonly result: 'effect' | 'no effect' | 'error'
  /** The result in words, with the evidence or the error. */
  readonly text: string
}

/** Begins the fault at its first target, and ends it. */
export async function tryFault(fault: Fault, system: System, clock: Clock): Promise<FaultTrial> {
  // The trial is too short for a rolling upgrade of all nodes.
  const [pick = 'one'] = fault === upgrade ? ['one'] : Object.keys(fault.picks)
  const mistakes: string[] = []
  const schedule = new Schedule({
    system,
    clock,
    startUs: clock.monotonicUs(),
    known: { [fault.name]: fault },
    faults: [{ id: 'f1', fault: fault.name, target: { pick, draw: 0 }, begin: { atMs: 0 }, forMs }],
    onMistake: (what) => mistakes.push(what),
  })
  await new Promise<void>((resolve) => clock.after(forMs * 1000, resolve))
  schedule.heal()
  while (schedule.hasOpenFaults()) await new Promise<void>((resolve) => clock.after(pollUs, resolve))
  for (let leftMs = fault === moveLeader ? transferMs : 0; leftMs > 0 && !schedule.evidence()[0]?.effect; leftMs -= 100)
    await new Promise<void>((resolve) => clock.after(100_000, resolve))
  schedule.stop()
  if (mistakes.length > 0) return { result: 'error', text: mistakes.join('; ') }
  const [{ effect, resolved, skipped, unconfirmed } = {}] = schedule.evidence()
  const why = unconfirmed ?? skipped ?? 'begin returned no evidence'
  const how = effect === undefined ? `had no effect: ${why}` : `took effect: ${effect}`
  return {
    result: effect === undefined ? 'no effect' : 'effect',
    text: `the fault ${fault.name} ${fault === moveLeader ? '' : 'on '}${resolved?.text ?? pick} ${how}`,
  }
}
