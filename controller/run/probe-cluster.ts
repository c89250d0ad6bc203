/** Starts the probe's cluster, on real processes or simulated. No run uses it, so the run of each seed stays as it is. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeAfterExit } from '../../cluster/base/scratch.ts'
import type { EndlessLoop, Mode, RealSetup } from '../../cluster/interfaces/runtime.ts'
import type { System } from '../../cluster/interfaces/system.ts'
import { realClock } from '../../cluster/machine/processes/clock.ts'
import type { MessageAudit } from '../../cluster/messages/audit/audit.ts'
import { setupOf } from '../../nemesis/setup.ts'
import { cleanDirectory } from '../../results/store/clean.ts'
import { withGuardedResults } from '../../workloads/definition/guard.ts'
import { type Parts, partsOf, runtimeOf } from '../planning/inputs/parts.ts'
import { type Experiment, examine, noFacts, type ProbeFacts } from './probe/facts.ts'
import { createNodeDirectory } from './probe/node-directory.ts'
import type { TriedSample } from './probe/payload-samples.ts'
import { wireTo } from './wire.ts'

export interface ClusterOptions {
  /** Default: those that the plan names. */
  readonly parts?: Parts | undefined
  /** The directory of the runs, beside which real nodes keep their files. Default: that of the command line. */
  readonly root?: string | undefined
  readonly signal?: AbortSignal | undefined
  /** Only for real processes. */
  readonly watcher?: Watcher
}

/** A check that follows the probe on its screen. */
export interface Watcher extends Pick<RealSetup, 'onRefusal' | 'recordsMessages'> {
  /** Reads the messages between the nodes. */
  readonly audit: MessageAudit
  /** Gets the cluster before it is stopped. Returns whether the logs in `logDirectory` must stay. */
  onFacts(facts: ProbeFacts, system: System, logDirectory: string): Promise<boolean>
}

export interface Prober {
  readonly mode: Mode
  /** Runs the experiment on one new cluster. Finds nothing if the signal is aborted. */
  run(experiment: Experiment, options?: ClusterOptions): Promise<ProbeFacts>
}

export const realProber: Prober = { mode: 'real', run: onProcesses }

async function onProcesses(
  experiment: Experiment,
  { parts = partsOf(experiment.plan), root, signal, watcher }: ClusterOptions = {},
): Promise<ProbeFacts> {
  const { plan } = experiment
  const { faults, system: kind, workload } = parts
  const logDirectory = mkdtempSync(join(tmpdir(), 'faultline-check-'))
  const dismissRemover = removeAfterExit(logDirectory) // The logs may have secrets until they are cleaned.
  const { directory, remove } = createNodeDirectory(root)
  const clock = realClock()
  const aborted = new Promise<ProbeFacts>((done) => signal?.addEventListener('abort', () => done(noFacts)))
  // Without a watcher, the run itself says that it waits for an election.
  const { audit, onFacts, ...watching }: Partial<Watcher> = watcher ?? { onRefusal: () => undefined }
  let keepsLogs = false
  try {
    const system = await runtimeOf(plan.system.name, kind, 'real').create({
      ...setupOf(plan, withGuardedResults(workload), faults),
      ...watching,
      wire: audit && wireTo(audit, kind),
      usedControls: [],
      directory,
      logDirectory,
      clock,
    })
    try {
      system.subscribe((event) => audit?.observe(event))
      const examined = await Promise.race([examine({ parts, system, clock, signal }, experiment), aborted])
      const facts = { ...examined, fields: audit?.confirmedFields() }
      keepsLogs = (await onFacts?.(facts, system, logDirectory)) === true
      return facts
    } finally {
      await new Promise<void>((done) => system.stop(done))
    }
  } finally {
    remove()
    if (keepsLogs) cleanDirectory(logDirectory)
    else rmSync(logDirectory, { recursive: true, force: true })
    dismissRemover()
  }
}

/**
 * The same in the process that simulates Node.js programs, where the timers of the probe use virtual time. An endless loop
 * after a sample calls `onEndlessLoop`, which must end this process. Without samples, it refuses the simulation.
 */
export async function inSimulation(
  experiment: Experiment,
  onEndlessLoop: (facts: ProbeFacts, loop: EndlessLoop | undefined) => void,
): Promise<ProbeFacts> {
  const { coversFunctions, plan, samples } = experiment
  let ifBroken = (): TriedSample[] => []
  const onSample = (tried: () => TriedSample[]): void => {
    ifBroken = tried
  }
  const parts = partsOf(plan)
  const simulation = await runtimeOf(plan.system.name, parts.system, 'sim').create({
    ...setupOf(plan, parts.workload, parts.faults),
    usedControls: [],
    world: {},
    coversFunctions,
    durationMs: plan.durationMs,
    ...(samples && {
      ending: {
        onInterrupt: () => undefined,
        onAbandoned: ({ loop }) => onEndlessLoop({ ...noFacts, payloads: ifBroken() }, loop),
      },
    }),
  })
  const { clock, system } = simulation
  let ended: PromiseSettledResult<ProbeFacts> | undefined
  clock.after(0, async () => {
    ended = (await Promise.allSettled([examine({ parts, system, clock }, experiment, onSample)]))[0]
  })
  try {
    await simulation.runUntil(() => ended !== undefined)
  } finally {
    await simulation.close?.()
  }
  if (ended?.status !== 'fulfilled') throw ended?.reason
  return ended.value
}
