/** The field `end` of a plan. */
import * as v from 'valibot'
import { type Fields, object, oneOf, type Schema } from '../../cluster/base/schema.ts'

const endFields = {
  /**
   * What follows an illegal history or a crash. Default: the run goes on.
   *
   * - `heal`: the main phase ends. The recovery and the final reads follow, as only they tell a lost write from a stale read.
   * - `hurry`: open ops also time out at once, and an open recovery of a key-value workload gets only a few failovers.
   * - `freeze`: `--fail-fast`. An illegal history, or a rule that messages break, pauses all nodes with their faults active.
   */
  atViolation: v.optional(oneOf(['heal', 'hurry', 'freeze'])),
  /**
   * What follows a broken rule, such as two leaders in a term. `heal soon` gives the clients a few failovers to see the harm.
   * Default: the run goes on, but with an open pace it heals soon after a rule that messages break.
   */
  atBrokenRule: v.optional(oneOf(['go on', 'heal soon', 'heal'])),
  /** The main phase goes on for at most so long, while too few operations have succeeded for a `valid` run. Default: 0. */
  overtimeMs: v.optional(v.pipe(v.number(), v.minValue(0))),
  /**
   * The system's timeouts are unknown, so it may take as long to recover as to fail over. With `open until crash`, all waits
   * after a crash are brief. Default: the system has the plan's `recoveryMs`.
   */
  recovery: v.optional(oneOf(['open', 'open until crash'])),
  /** The times of the plan stretch if the calm cluster fails over slowly. Default: false. */
  hasOpenPace: v.optional(v.boolean()),
  /** A simulation waits only briefly for a failover that the system has not promised. Default: for the whole bound. */
  hasBriefWaits: v.optional(v.boolean()),
}

/** What ends the main phase of a run, and how long the run waits for the system. A run with another end needs another plan. */
export interface EndPolicy extends Fields<typeof endFields> {}
export const endSchema: Schema<EndPolicy> = object(endFields)
