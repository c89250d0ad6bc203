/** Creates directories with many small runs, for tests of lists. */

import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { HistoryEvent } from 'porcupine-ts/formats'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { writeOutcome } from '../headline/outcome-file.ts'
import { changedOutcome, exampleEnvironment, examplePlan, validRun } from '../store/examples.fixture.ts'
import type { Outcome, OutcomeName } from '../store/outcome.ts'
import type { Environment } from '../store/run.ts'
import { createRun } from '../store/store.ts'

export function freshRoot(): string {
  return mkdtempSync(join(tmpdir(), 'faultline-many-'))
}

export interface RunFields {
  readonly name: string
  /** Absent for a run that is still running or was interrupted. */
  readonly outcome?: OutcomeName
  readonly cause?: string
  readonly seed?: string
  readonly workload?: string
  readonly bug?: string
  readonly faults?: readonly string[]
  /** Planned faults that never began. */
  readonly unbegun?: readonly string[]
  readonly system?: string
  readonly startedAt?: string
  readonly mode?: Environment['mode']
  readonly ok?: number
  readonly history?: readonly HistoryEvent[]
}

/** Stores a run with all its files, but little content. */
export function makeRun(root: string, fields: RunFields): ReturnType<typeof createRun> {
  const stored = createRun(root, fields.name, { plan: planOf(fields), environment: environmentOf(fields) })
  const writer = stored.historyWriter({ workload: fields.workload ?? 'register', model: 'register' })
  for (const event of fields.history ?? []) writer.add(event)
  writer.close()
  if (fields.outcome !== undefined) {
    stored.writeEvidence(
      planOf({ ...fields, unbegun: [] }).faults.map((planned) => ({ planned, beganUs: 1, effect: 'hit' })),
    )
    writeOutcome(stored.dir, outcomeOf(fields, fields.outcome))
  }
  return stored
}

/** Creates a directory with arbitrary files, to imitate damaged runs and unrelated directories. */
export function makeDirectory(root: string, name: string, files: Readonly<Record<string, string>>): string {
  const dir = join(root, name)
  mkdirSync(dir, { recursive: true })
  for (const [file, text] of Object.entries(files)) writeFileSync(join(dir, file), text)
  return dir
}

function planOf({
  seed = '7',
  workload = 'register',
  bug,
  faults = [],
  unbegun = [],
  system = examplePlan.system.name,
}: RunFields): Plan {
  return {
    ...examplePlan,
    seed,
    workload: { name: workload, options: {} },
    system: { ...examplePlan.system, name: system, ...(bug === undefined ? {} : { bug }) },
    faults: [...faults, ...unbegun].map((fault, at) => ({
      id: `f${at + 1}`,
      fault,
      target: { pick: 'leader', draw: at },
      begin: { atMs: 1000 * (at + 1) },
      forMs: 500,
    })),
  }
}

function environmentOf({ startedAt = exampleEnvironment.startedAt, mode = 'real' }: RunFields): Environment {
  return { ...exampleEnvironment, startedAt, mode }
}

function outcomeOf({ cause = 'because', ok = 10 }: RunFields, outcome: OutcomeName): Outcome {
  const base = validRun({ ops: 10 }).outcome
  if (base === undefined) throw new Error('the example has an outcome')
  return { ...changedOutcome(base, { outcome, cause }), counts: { ok, fail: 2, info: 1, keys: 3 } }
}
