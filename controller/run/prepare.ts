/** The first step of a real run: checks that it can run here, and creates its directory and its nodes. */

import type { Clock } from '../../cluster/base/clock.ts'
import { storedOptions } from '../../cluster/base/secrets.ts'
import { warn } from '../../cluster/base/warnings.ts'
import { realClock } from '../../cluster/machine/processes/clock.ts'
import type { MessageAudit } from '../../cluster/messages/audit/audit.ts'
import type { Participants } from '../../cluster/messages/raft/participants.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { setupOf } from '../../nemesis/setup.ts'
import { lockDirectory } from '../../results/store/disk.ts'
import type { Environment } from '../../results/store/run.ts'
import { withGuardedResults } from '../../workloads/definition/guard.ts'
import { asUsage, definitionOf, type Parts, partsOf, requireLinux, runtimeOf } from '../planning/inputs/parts.ts'
import { requireConsent } from '../terminal/consent.ts'
import { codeFingerprintOf } from './code-fingerprint.ts'
import { createDirectory, type DirectoryOptions, type RunDirectory } from './directory.ts'
import { describeEnvironment } from './environment.ts'
import type { HistorySize } from './history-limits.ts'
import { Nodes } from './nodes.ts'
import { withProbedPayloads } from './payload-probe.ts'
import { type Display, showRun } from './phases.ts'
import { realProber } from './probe-cluster.ts'
import type { RunProgress } from './progress.ts'
import { revisionOf } from './revision.ts'
import type { Ending } from './session/end-policy.ts'
import { requireWatcher } from './session/watcher.ts'
import { auditOf, participantsOf, RunWire, unrecordedWarnings } from './wire.ts'

export interface RunOptions extends DirectoryOptions {
  /** Default: those that the plan names. */
  readonly parts?: Parts
  /** A program has called `run`. Its arguments are not recorded, and its terminal is not used for questions. */
  readonly isLibrary?: boolean
  /** Show the progress in the terminal. */
  readonly isShown?: boolean
  /** Called about twice a second, from the start of the nodes until the last final check. */
  readonly onProgress?: ((progress: RunProgress) => void) | undefined
  /** Keep the cluster running after the run, until `stop` of the result is called. */
  readonly keepRunning?: boolean
  /** A cluster that this has frozen is stopped in any case. */
  readonly ending?: Ending | undefined
  /** The user agrees that the tester breaks a cluster that it has not started. Otherwise it asks. */
  readonly mayTouch?: boolean
  /** Default: those of `history-limits.ts`. */
  readonly limits?: HistorySize
  /** Ends the run early. The history up to then is still checked. */
  readonly signal: AbortSignal
}

export interface PreparedRun {
  readonly plan: Plan
  readonly parts: Parts
  readonly environment: Environment
  readonly stored: RunDirectory
  readonly clock: Clock
  /** Not started yet. The caller must stop them. */
  readonly nodes: Nodes
  readonly traffic: RunWire
  /** Present if the messages are audited. */
  readonly audit: MessageAudit | undefined
  readonly participants: Participants | undefined
  readonly display: Display | undefined
  /** Releases the lock on the directory, which shows other processes that the run is in progress. */
  readonly unlock: (() => void) | undefined
}

export async function prepareRun(given: Plan, options: RunOptions): Promise<PreparedRun> {
  requireLinux()
  // The plan of a stored run may contain a password.
  const plan = { ...given, system: { ...given.system, options: storedOptions(given.system.options) } }
  const parts = options.parts ?? partsOf(plan)
  const { system: kind, workload } = parts
  requireWatcher(workload, plan)
  const runtime = runtimeOf(plan.system.name, kind, 'real')
  const setup = setupOf(plan, withGuardedResults(workload), parts.faults)
  const systemVersion = asUsage(plan.system.name, () => runtime.prepare?.({ ...plan.system, options: setup.options }))
  await requireConsent(plan.system.name, runtime.consent?.(setup.options, Object.values(parts.faults)), {
    isGiven: options.mayTouch === true,
    mayAsk: !options.isLibrary,
  })
  const revision = revisionOf(plan.system.name, kind, options.root)
  const codeFingerprint = codeFingerprintOf(plan.system, 'real', kind)
  const definition = definitionOf(kind, plan.workload.name)
  const audit = auditOf(plan, kind)
  const participants = participantsOf(plan, kind, audit)
  const recordsMessages = audit !== undefined
  const environment = {
    ...describeEnvironment('real', options.repeat),
    ...(options.isLibrary && { command: 'a program that called run' }),
    ...(systemVersion === undefined ? {} : { systemVersion }),
    ...(revision && { revision }),
    ...(codeFingerprint && { codeFingerprint }),
    ...(definition && { definition }),
    ...(kind.protocol && { protocol: kind.protocol }),
    ...(runtime.network && { network: runtime.network(setup.usedControls ?? [], recordsMessages) }),
  }
  const probed = await withProbedPayloads(plan, {
    prober: realProber,
    parts,
    root: options.root,
    signal: options.signal,
  })
  const stored = createDirectory(probed, environment, options)
  stored.reserveOutcome()
  const unlock = lockDirectory(stored.dir)
  try {
    const clock = realClock()
    unrecordedWarnings(plan, kind, audit).forEach(warn)
    const traffic = new RunWire(kind, audit ?? participants, { isSimulated: false })
    const places = { directory: stored.nodes, logDirectory: stored.logs }
    const system = await runtime.create({ ...setup, ...places, clock, recordsMessages, wire: traffic.wire })
    traffic.follow(system)
    const display = options.isShown ? showRun(plan, kind) : undefined
    const nodes = new Nodes(system, stored)
    return { plan: probed, parts, environment, stored, clock, nodes, traffic, audit, participants, display, unlock }
  } catch (error) {
    unlock?.()
    throw error
  }
}
