/** Decides the outcome of a real run, and adds the notes that only real runs have. */
import { basename } from 'node:path'
import { changedOptions } from '../../cluster/base/settings.ts'
import type { SystemKind } from '../../cluster/interfaces/system-kind.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { maskedOutcome } from '../../results/store/store.ts'
import { isolationNotes } from '../planning/inputs/expected-isolation.ts'
import { judge } from './judge/judge.ts'
import { withRawResponses } from './judge/responses.ts'
import { checkRules } from './judge/rules/rules.ts'
import { lostStateWarnings } from './lost-state.ts'
import type { PreparedRun } from './prepare.ts'
import type { Recording } from './record.ts'
import { withHostGap, withSetupWarnings } from './setup-warnings.ts'
import { unrecordedWarnings } from './wire.ts'

/** The facts that are complete only when the nodes have been stopped. */
export interface AfterStop {
  /** Notes about files that were cut or could not be cleaned. */
  readonly fileNotes: readonly string[]
  /** The first uncaught error. */
  readonly uncaught: string | undefined
}

export function judgeRun(run: PreparedRun, recording: Recording, { fileNotes, uncaught }: AfterStop): Outcome {
  const { plan, stored } = run
  const { system: kind, workload } = run.parts
  const { result, originUs, startUs, lagMs, clientsBeganAt } = recording
  const harness = uncaught === undefined ? result.harness : [...result.harness, { what: uncaught }]
  const judgement = judge(
    plan,
    workload,
    { ...result, harness },
    {
      kind,
      lagMs,
      races: recording.races,
      inside: {
        traffic: run.traffic.recorder.traffic(originUs),
        tape: run.traffic.tape(originUs, () => ({ exchangeOf: () => undefined, traced: run.nodes.system.traced?.() })),
        logLines: recording.logLines,
        stackSamples: recording.stackSamples,
      },
      audited: run.nodes.system.audited?.(originUs) ?? {},
      rules: checkRules(result.events, kind.protocol, run.audit?.result(originUs), startUs !== undefined),
      kept: `; their files are in ${basename(stored.nodes)}/ and their logs in ${basename(stored.logs)}/`,
    },
  )
  const notes = [
    ...isolationNotes(kind, plan),
    ...judgement.notes,
    ...(judgement.outcome === 'illegal' ? settingNotes(plan, kind) : []),
    ...run.traffic.notesOf(judgement),
    ...fileNotes,
  ]
  const shown = withRawResponses(judgement, result.responses)
  const outcome = maskedOutcome({
    ...shown,
    ...recording.logged,
    notes,
    ...(clientsBeganAt === undefined ? {} : { clientsBeganAt }),
  })
  const ofRuntime = [
    ...unrecordedWarnings(plan, kind, run.audit),
    ...(run.nodes.system.setupWarnings?.() ?? []),
    ...lostStateWarnings(run.parts, outcome, result.evidence),
  ]
  return withSetupWarnings(withHostGap(outcome, run.nodes.system), run.parts, ofRuntime)
}

/** Some settings allow what a run calls an anomaly, such as reads that one node answers alone. */
function settingNotes({ system, workload }: Plan, { options }: SystemKind): string[] {
  const isAboutLevel = 'isolation' in system.options && 'isolation' in workload.options
  const changed = changedOptions(system.options, options).filter(({ name }) => !isAboutLevel || name !== 'isolation')
  return [
    ...(isAboutLevel
      ? [
          `--set isolation=LEVEL changes the isolation level of ${system.name}; --with isolation=LEVEL changes the level that is checked`,
        ]
      : []),
    ...changed.map(({ name, meaning }) => `this run changed the setting ${name}=${system.options[name]} ${meaning}`),
  ]
}
