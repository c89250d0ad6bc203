/**
 * Reads the facts of the probe before the first anomaly, or a second leader, is reported. If the probe doubts the
 * definition, the anomaly is no finding. The store may still be at fault, and the probe's request then shows its bug.
 */

import { dirname } from 'node:path'
import { masked } from '../../cluster/base/secrets.ts'
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import { isDefinitionFile } from '../../cluster/systems/load.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { writeOutcome } from '../../results/headline/outcome-file.ts'
import { summaryText } from '../../results/headline/words.ts'
import { writeReport } from '../../results/html/write-report.ts'
import { readSmallFiles } from '../../results/store/load.ts'
import { type Outcome, outcomes } from '../../results/store/outcome.ts'
import { DamagedRunError, StoreError } from '../../results/store/store.ts'
import { systemNamed } from '../planning/inputs/parts.ts'
import { misreadNotes } from '../run/judge/notes.ts'
import type { ProbeFacts } from '../run/probe/facts.ts'
import { type Finding, firstMisread } from '../run/probe/verdicts.ts'
import { probe } from '../run/probe.ts'
import { probers } from '../run/simulate/probers.ts'

interface Judged {
  readonly plan: Plan
  readonly outcome: Outcome
  /** Has a directory if the run is stored. */
  readonly run?: { readonly dir?: string }
}

export class ResponseTests {
  /** Describes the mistake in the definition, once an anomaly has been withheld. */
  mistake: { readonly text: string; readonly exitCode: number } | undefined
  readonly #signal: AbortSignal | undefined
  /** By workload, as each has other operations. */
  readonly #facts = new Map<string, Promise<ProbeFacts>>()

  constructor(signal?: AbortSignal) {
    this.#signal = signal
  }

  /** Whether the judge has found misread responses in the run itself, and no failure of the store. Starts no node. */
  isMisread({ outcome, plan }: Judged): boolean {
    if (!outcome.misreadResponses || outcome.failures.length > 0) return false
    const text = masked(`${withheld(plan)}\nIn that run, ${summaryText(outcome)}`)
    this.mistake ??= { text, exitCode: outcomes.harness.exitCode }
    return true
  }

  /** Whether the anomalies of a run prove nothing about the store. */
  async discredits({ plan, outcome, run }: Judged, mode: Mode): Promise<boolean> {
    // The judge has already left out the anomalies that depend on these responses.
    if (outcome.misreadResponses) return false
    const { failures } = outcome
    const hasAnomaly = failures.some(({ type }) => type === 'anomaly')
    const hasRivals = failures.some(({ name }) => name === 'election-safety')
    if (!(hasAnomaly || hasRivals) || !isTestable(plan.system.name)) return false
    const earlier = this.#facts.get(plan.workload.name)
    const facts =
      earlier ?? probe({ plan }, { prober: probers[mode], root: run?.dir && dirname(run.dir), signal: this.#signal })
    this.#facts.set(plan.workload.name, facts)
    const { leaders, responses } = await facts
    const ofLeaders = hasRivals ? firstMisread(leaders) : undefined
    const misread = ofLeaders ?? (hasAnomaly ? firstMisread(responses) : undefined)
    if (misread === undefined) return false
    if (run?.dir !== undefined) noteSuspicion(run.dir, misread)
    const others = failures.filter(({ type }) => type !== (ofLeaders ? 'rule' : 'anomaly'))
    const text = masked(
      [
        withheld(plan, misread),
        misread.text,
        'If the definition is right, `npx faultline run` with the same system and settings reports the bug of the store.',
        ...others.map((each) => `The run also showed this failure of the store: ${summaryText(each)}`),
      ].join('\n'),
    )
    this.mistake ??= { text, exitCode: outcomes[others[0]?.outcome ?? 'harness'].exitCode }
    return true
  }
}

function withheld({ seed }: Plan, { isEvident }: Pick<Finding, 'isEvident'> = { isEvident: true }): string {
  return `The definition ${isEvident ? 'seems to' : 'may'} misread a response, so the anomaly of seed ${seed} is no finding.`
}

/** Adds the suspicion to the report and the summaries of a stored run. Its outcome stays, as a replay gives the same. */
function noteSuspicion(dir: string, { isEvident, text }: Finding): void {
  const suspicion = `this anomaly is no finding, as the definition ${isEvident ? 'seems to' : 'may'}`
  const note = masked(
    `${suspicion} misread a response. In a test, ${text.replace(/:\n +/g, ': ').replace(/\n +/g, '; ')}`,
  )
  try {
    const { outcome, plan } = readSmallFiles(dir)
    if (outcome === undefined) return
    const superseded = misreadNotes(plan, outcome.failures)
    writeOutcome(dir, { ...outcome, notes: [note, ...outcome.notes.filter((each) => !superseded.includes(each))] })
    writeReport(dir)
  } catch (error) {
    // The suspicion is also printed, so a removed run or a full disk need not end the campaign.
    if (!(error instanceof DamagedRunError || error instanceof StoreError)) throw error
  }
}

/** Maelstrom's protocol defines what responses mean, and a cluster that already runs cannot be started again. */
function isTestable(system: string): boolean {
  if (!isDefinitionFile(system)) return false
  const kind = systemNamed(system)
  return 'definition' in kind && kind.runtimes.real?.startsNodes === true
}
