/** What users import to write a scenario. `own-scenarios.ts` checks it and turns it into a test. */
import { callerOf, withSource } from '../../cluster/base/user-source.ts'
import type { Script } from './script.ts'

/** The methods of `Script` that docs/scenarios.md shows. None of them depends on the size of the cluster. */
export const publicSteps = [
  'choose',
  'others',
  'hit',
  'hold',
  'end',
  'held',
  'ready',
  'elect',
  'failover',
  'wait',
  'silence',
  'resume',
  'write',
  'read',
  'fill',
] as const

/** Writes the steps of a scenario. They are played later, so no method returns a result of the system. */
export type ScenarioScript = Pick<Script, (typeof publicSteps)[number]>

export interface ScenarioDefinition {
  /** The name of its test, and for `--scenario`. */
  readonly name: string
  /** One line that says what happens. A failure shows it as the aim of the test. */
  readonly summary: string
  write(script: ScenarioScript): void
}

/** List the result under `scenarios` in a definition, or export it from a file that is listed there. */
export function defineScenario(definition: ScenarioDefinition): ScenarioDefinition {
  return withSource(definition, { file: callerOf(defineScenario), fields: definition })
}
