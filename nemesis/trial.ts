/** Tries one fault on a system that has no clients and no other faults, for `check-system`. */
import type { Clock } from '../cluster/base/clock.ts'
import type { Fault } from '../cluster/system/fault.ts'
import type { System } from '../cluster/system/system.ts'
import { upgrade } from './restart-faults.ts'
import { Schedule } from './schedule.ts'

const forMs = 1_000
const pollUs = 20_000

/** Begins the fault at its first target, and ends it. Says whether it took effect, and with which evidence or error. */
export async function tryFault(fault: Fault, system: System, clock: Clock): Promise<{ works: boolean; text: string }> {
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
  schedule.stop()
  if (mistakes.length > 0) return { works: false, text: mistakes.join('; ') }
  const [{ effect, resolved, skipped, unconfirmed } = {}] = schedule.evidence()
  const why = unconfirmed ?? skipped ?? 'begin returned no evidence'
  const result = effect === undefined ? `had no effect: ${why}` : `took effect: ${effect}`
  return { works: effect !== undefined, text: `the fault ${fault.name} on ${resolved?.text ?? pick} ${result}` }
}
