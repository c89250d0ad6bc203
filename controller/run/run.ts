/** Runs a plan on real processes, stores its history, then checks it and writes the report. */
import { spawnSync } from 'node:child_process'
import { lstatSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import pc from 'picocolors'
import type { HistoryEvent } from 'porcupine-ts/formats'
import { storedOptions } from '../../cluster/base/secrets.ts'
import { changedOptions } from '../../cluster/base/settings.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { realClock } from '../../cluster/processes/clock.ts'
import type { System } from '../../cluster/system/system.ts'
import { reportsLeaders, type SystemKind } from '../../cluster/system/system-kind.ts'
import { faultsOf, type Plan, setupOf } from '../../nemesis/plan.ts'
import { count, shortened } from '../../results/report/figures.ts'
import { endOfRun } from '../../results/report/page.ts'
import { cleanAfterDeath, cleanDirectory, cleanRun } from '../../results/store/clean.ts'
import { type LineFile, lockDirectory, reasonOf } from '../../results/store/disk.ts'
import { cutLogs, limitLogs, longLogNotes } from '../../results/store/log-limit.ts'
import { brokeAt, messagesAround } from '../../results/store/messages.ts'
import { type Outcome, outcomes } from '../../results/store/outcome.ts'
import { createRun, maskedOutcome, runName, StoreError } from '../../results/store/store.ts'
import { type RunSummary, readSummary, summaryOf, writeReport } from '../../results/summaries/of-run.ts'
import { withGuardedResults } from '../../workloads/definition/guard.ts'
import { misspellingNotes } from '../../workloads/index.ts'
import { historyHeader } from '../judge/history-header.ts'
import { judge } from '../judge/judge.ts'
import { withStoreErrors } from '../judge/problems.ts'
import { isolationNotes } from '../plan/expected-isolation.ts'
import { asUsage, type Parts, partsOf, requireLinux, runtimeOf } from '../plan/parts.ts'
import { Session, type SessionResult } from '../session/session.ts'
import { watcherOf } from '../session/watcher.ts'
import { requireConsent } from './consent.ts'
import { type Display, type RunPhase, showRun } from './display.ts'
import { describeEnvironment, repeatInline, repeatPlan, version } from './environment.ts'
import { type HistorySize, historyLimits, limitHeapGrowth, limitReached, monitoredLimits } from './history-limits.ts'
import { onUncaught } from './uncaught.ts'

export interface RunOptions {
  /** Default: those that the plan names. */
  readonly parts?: Parts
  /** The directory in which the directory of the run is created. */
  readonly root: string
  /** The command that runs the plan again. Default: one that reads the stored plan. */
  readonly repeat?: string | undefined
  /** A program has called `run`. Its arguments are not recorded, and its terminal is not used for questions. */
  readonly isLibrary?: boolean
  /** Show the progress in the terminal. */
  readonly isShown?: boolean
  /** Keep the cluster running after the run, until `stop` of the result is called. */
  readonly keepRunning?: boolean
  /** Freeze the nodes and end the run as soon as the history is illegal. The cluster is then stopped in any case. */
  readonly failFast?: boolean
  /** The user agrees that the tester breaks a cluster that it has not started. Otherwise it asks. */
  readonly mayTouch?: boolean
  /** Default: those of `history-limits.ts`. */
  readonly limits?: HistorySize
  /** Ends the run early. The history up to then is still checked. */
  readonly signal: AbortSignal
}

/** What the caller of a run needs. All else is in the run's directory. */
export interface EndedRun {
  readonly outcome: Outcome
  readonly dir: string
  readonly systemVersion: string | undefined
  readonly summary: RunSummary
  /** The report for a terminal. */
  readonly text: string
  /** Addresses of the nodes if they are still running. */
  readonly addresses: Readonly<Record<string, string>>
  /** Stops the nodes if they are still running. */
  stop(): Promise<void>
}

/** How often the delay of the tester's event loop is measured. */
const lagResolutionMs = 10

export async function runReal(given: Plan, options: RunOptions): Promise<EndedRun> {
  requireLinux()
  // The plan of a stored run may contain a password.
  const plan = { ...given, system: { ...given.system, options: storedOptions(given.system.options) } }
  const parts = options.parts ?? partsOf(plan)
  const { system: kind, workload } = parts
  const failFast = options.failFast === true ? { failFast: watcherOf(workload, plan) } : {}
  const runtime = runtimeOf(plan.system.name, kind, 'real')
  const setup = setupOf(plan, withGuardedResults(workload))
  const systemVersion = asUsage(plan.system.name, () => runtime.prepare?.({ ...plan.system, options: setup.options }))
  await requireConsent(plan.system.name, runtime.consent?.(setup.options, Object.values(parts.faults)), {
    isGiven: options.mayTouch === true,
    mayAsk: !options.isLibrary,
  })
  const { repeat, limits = options.failFast ? monitoredLimits : historyLimits } = options
  const environment = {
    ...describeEnvironment('real', repeat),
    ...(options.isLibrary && { command: 'a program that called run' }),
    ...(systemVersion === undefined ? {} : { systemVersion }),
    ...(runtime.network && { network: runtime.network(faultsOf(plan).map(({ fault }) => fault)) }),
  }
  const stored = createRun(options.root, runName(plan, environment), {
    plan,
    environment,
    repeat: (dir) => repeat ?? (plan.inline ? repeatInline(plan, dir) : repeatPlan('real', `${dir}/plan.json`)),
  })
  stored.reserveOutcome()
  const unlock = lockDirectory(stored.dir) // Shows other processes that the run is still running.
  const clock = realClock()
  const system = await runtime.create({ ...setup, directory: stored.nodes, logDirectory: stored.logs, clock })
  const dismissCleaner = cleanAfterDeath(stored.dir)
  const endLogLimit = limitLogs(stored.logs)
  let stopped: Promise<readonly string[]> | undefined
  /** Stops the nodes and cleans their files, once. Returns notes about files that were cut or could not be cleaned. */
  const stop = (): Promise<readonly string[]> => {
    stopped ??= stopSystem(system)
      .then(endLogLimit)
      .then(() => [...cutLogs(stored.logs), ...cleanRun(stored.dir)])
      .finally(dismissCleaner)
    return stopped
  }
  const lag = monitorEventLoopDelay({ resolution: lagResolutionMs })
  lag.enable()
  const history = stored.historyWriter({ ...historyHeader(plan, workload), version })
  const eventsWriter = stored.eventsWriter()
  let fail = (_what: string): void => undefined
  let hasFailed = false
  /** Writes an event. If that fails, the run is ended, but asynchronously, as a client may have called this. */
  const add = <Event>(writer: LineFile<Event>, event: Event): void => {
    writer.add(event)
    const { error } = writer
    if (error === undefined || hasFailed) return
    hasFailed = true
    setImmediate(() => fail(reasonOf(error)))
  }
  /** The first uncaught error. It also counts if it comes while the nodes are stopped. */
  let uncaught: string | undefined
  const ignoreUncaught = onUncaught((what) => {
    if (uncaught !== undefined) return
    uncaught = what
    fail(what)
  })
  let display: Display | undefined
  let interrupt = (): void => undefined
  let clearHistory = (): void => undefined
  let startUs: number | undefined
  let clientsBeganAt: string | undefined
  try {
    const seen = await new Promise<SessionResult>((resolve) => {
      const session: Session = new Session({
        plan,
        parts,
        system,
        clock,
        onHistory: (event) => {
          add(history, event)
          limitHistory(session, event, history.bytes, limits)
        },
        onSystem: (event) => add(eventsWriter, event),
        onPhase: (phase) => {
          if (phase === 'main') {
            startUs = clock.monotonicUs()
            clientsBeganAt = new Date().toISOString()
            lag.reset() // Only the lag since the main phase began is reported.
          }
          if (phase !== 'over') display?.enter(phase)
        },
        ...failFast,
        comparesReplicas: true,
        kind,
        done: resolve,
      })
      if (options.isShown) display = showRun(titlesOf(plan), describeWork(session, reportsLeaders(kind)))
      interrupt = () => session.interrupt()
      fail = (what) => session.fail(what)
      clearHistory = () => session.history?.clear()
      options.signal.addEventListener('abort', interrupt)
      session.start()
      if (options.signal.aborted) interrupt()
    })
    const lagMs = Math.max(0, lag.max / 1e6 - lagResolutionMs) // The time between two turns also counts.
    const result = withStoreErrors(seen, [
      ...storeErrors(() => history.close()),
      ...storeErrors(() => eventsWriter.close()),
      ...storeErrors(() => stored.writeEvidence(seen.evidence)),
    ])
    if (seen.startError instanceof UsageError) throw seen.startError
    const isLeftUp = options.keepRunning && startUs !== undefined && seen.frozen === undefined && hasAddresses(system)
    if (!isLeftUp) display?.enter('stop')
    const fileNotes = isLeftUp ? [...longLogNotes(stored.logs), ...cleanDirectory(stored.logs)] : await stop()
    if (!isLeftUp) freeUnusedSpace(stored.nodes)
    display?.enter('check')
    const harness = uncaught === undefined ? result.harness : [...result.harness, uncaught]
    const judgement = judge(
      plan,
      workload,
      { ...result, harness },
      {
        lagMs,
        audited: system.audited?.(startUs) ?? {},
        kept: `; their files are in ${basename(stored.nodes)}/ and their logs in ${basename(stored.logs)}/`,
      },
    )
    const notes = [
      ...(kind.definitionWarnings?.() ?? []),
      ...isolationNotes(kind, plan),
      ...judgement.notes,
      ...misspellingNotes(workload, kind.operations),
      ...(judgement.outcome === 'illegal' ? settingNotes(plan, kind) : []),
      ...fileNotes,
    ]
    const judged = maskedOutcome({ ...judgement, notes, ...(clientsBeganAt === undefined ? {} : { clientsBeganAt }) })
    display?.enter('report')
    let outcome = judged
    let isStored = false
    let text: string
    let summary: RunSummary
    try {
      stored.writeOutcome(judged)
      isStored = true
      const broke = brokeAt(judged, result.events, endOfRun(result))
      const messages = judged.outcome === 'valid' ? [] : messagesAround(broke, system.messages?.() ?? [], startUs ?? 0)
      if (messages.length > 0) stored.writeMessages(messages)
      clearHistory() // The report reads it from its file.
      text = writeReport(stored.dir)
      summary = readSummary(stored.dir)
    } catch (error) {
      const why = reasonOf(error)
      if (!isStored) {
        outcome = withoutRecord(judged, why)
        // Without any outcome, the run would be judged again later. The terminal still shows it if this fails too.
        storeErrors(() => stored.writeOutcome(briefOutcome(outcome, why)))
      }
      const problem = isStored ? [`The report could not be written: ${why}`] : []
      text = [`${outcome.outcome}: ${outcome.cause}`, ...outcome.notes, stored.dir, ...problem].join('\n')
      summary = summaryOf({
        ...stored,
        plan,
        environment,
        outcome,
        evidence: seen.evidence,
        operations: [],
        notes: problem,
      })
    }
    display?.close()
    return {
      outcome,
      dir: stored.dir,
      systemVersion,
      summary,
      text,
      addresses: isLeftUp ? system.addresses() : {},
      stop: async () => void (await stop()),
    }
  } catch (error) {
    await stop()
    display?.close()
    throw error
  } finally {
    // In a campaign the signal outlives the run. A remaining listener would keep the whole run in memory.
    options.signal.removeEventListener('abort', interrupt)
    ignoreUncaught()
    lag.disable()
    unlock?.()
  }
}

/** Ends the main phase if the history, whose file has `bytes` with this event, has reached a limit. */
function limitHistory(session: Session, { key = '' }: HistoryEvent, bytes: number, limits: HistorySize): void {
  const { opsByKey } = session.history ?? {}
  const reason = limitReached({ bytes, keys: opsByKey?.size ?? 0, opsOnKey: opsByKey?.get(key) ?? 0 }, limits)
  if (reason !== undefined) session.shorten(reason)
  limitHeapGrowth(bytes)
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

/** The outcome of a run whose outcome could not be written. Failures are kept; others become `harness`. */
function withoutRecord(judged: Outcome, why: string): Outcome {
  const { outcome, cause, notes } = judged
  const isKept = outcomes[outcome].exitCode === 1 || outcome === 'harness'
  if (isKept) return { ...judged, notes: [...notes, why] }
  return {
    ...judged,
    outcome: 'harness',
    title: 'The results could not be stored',
    cause: why,
    notes: [`also ${outcome}: ${cause}`, ...notes],
  }
}

/** The part of an outcome that always fits into the space that `reserveOutcome` has taken. */
function briefOutcome({ outcome, cause, verdict, counts, checker, faults, notes }: Outcome, why: string): Outcome {
  const brief = [why, ...notes.filter((note) => note !== why).slice(0, 10)].map((note) => shortened(note, 200))
  return { outcome, cause: shortened(cause, 1000), verdict, counts, checker, faults, nodes: [], notes: brief }
}

/** Calls `write` and returns the messages of its storage errors. */
function storeErrors(write: () => void): string[] {
  try {
    write()
    return []
  } catch (error) {
    if (error instanceof StoreError) return [reasonOf(error)]
    throw error
  }
}

/** Whether the nodes have addresses, so that other programs can use them. */
function hasAddresses(system: System): boolean {
  return Object.keys(system.addresses()).length > 0
}

function stopSystem(system: System): Promise<void> {
  return new Promise((resolve) => system.stop(resolve))
}

/**
 * Frees the space that stopped nodes had reserved but never used: three nodes of etcd leave 384 MB of zeros. Their files
 * keep their content. Without a `cp` that can do this, they stay as they are.
 */
export function freeUnusedSpace(nodes: string): void {
  for (const name of readdirSync(nodes)) {
    const file = join(nodes, name)
    const found = lstatSync(file)
    if (found.isDirectory()) freeUnusedSpace(file) // The option `recursive` would follow links out of the run.
    // A copy of a file with two names, as our own nodes have them, would take more space.
    if (!found.isFile() || found.nlink > 1 || found.blocks * 512 < 1 << 20) continue
    const copy = `${file}.copy`
    const { status } = spawnSync('cp', ['--sparse=always', '--preserve=all', '--', file, copy])
    if (status === 0) renameSync(copy, file)
    else rmSync(copy, { force: true })
  }
}

function titlesOf(plan: Plan): Record<RunPhase, string> {
  const { system, workload, clients, durationMs } = plan
  const kinds = [...new Set(faultsOf(plan).map((planned) => planned.fault))].join(', ')
  const bug = system.bug === undefined ? '' : ` with the bug ${system.bug}`
  return {
    start: `start ${system.nodes} ${system.nodes === 1 ? 'node' : 'nodes'} of ${system.name}${bug}`,
    main: `run ${clients} clients for ${durationMs / 1000} s (${workload.name}) under faults: ${kinds || 'none'}`,
    recover: 'heal all faults, and wait until the system has recovered',
    final: 'final reads of all keys',
    sweep: 'kill each leader in turn, and read all keys again',
    stop: 'stop the nodes',
    check: 'check the history',
    report: 'write the report',
  }
}

/** `12.3 s · 1,234 ops/s · ok 9,876 · fail 12 · info 3 · n2 leads term 5 · isolate leader`. The rate is that since the last call. */
function describeWork(session: Session, reportsLeaders: boolean): () => string {
  const startMs = performance.now()
  let last = { ms: startMs, ops: 0 }
  return () => {
    const { ok, fail, info } = session.history?.counts() ?? { ok: 0, fail: 0, info: 0 }
    const now = { ms: performance.now(), ops: ok + fail + info }
    const rate = ((now.ops - last.ops) * 1000) / Math.max(1, now.ms - last.ms)
    last = now
    const { newest, term } = session.leaders
    const leader = newest === undefined ? 'no leader yet' : `leader ${newest}${term ? `, term ${term}` : ''}`
    const faults = session
      .activeFaults()
      .map(({ fault, target }) => `${fault} ${target.nodes?.join(' ') ?? target.pick}`)
    return [
      `${((now.ms - startMs) / 1000).toFixed(1)} s`,
      `${count(Math.round(rate))} ops/s`,
      `${pc.green('ok')} ${count(ok)}`,
      `fail ${count(fail)}`,
      `${pc.yellow('info')} ${count(info)}`,
      ...(reportsLeaders ? [leader] : []),
      faults.length > 0 ? pc.red(faults.join(', ')) : pc.dim('no fault'),
    ].join(' · ')
  }
}
