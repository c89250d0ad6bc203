/** Starts the simulated nodes, waits until the system serves, and explains a start that fails. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../base/clock.ts'
import { prepareSystem, slowTrialMs } from '../../definitions/clients/trial.ts'
import type { DefinedNode } from '../../definitions/definition.ts'
import { nodeNamed } from '../../definitions/nodes.ts'
import { CrashAtStart, type Death, isCrashAtStart } from '../../interfaces/crashes.ts'
import type { SimulatedSetup } from '../../interfaces/runtime.ts'
import type { NodeId, System } from '../../interfaces/system.ts'
import { readable } from '../../machine/processes/program-output.ts'
import { lateAfterReady, missingFileAdvice, serverAdvice, startLimitMs, timeAdvice } from '../failed-start.ts'
import { outside } from './guest/replace.ts'
import type { Log } from './log.ts'
import type { Programs, SimulatedNode } from './node.ts'

export interface StartupOptions {
  readonly setup: SimulatedSetup
  readonly programs: Programs
  /** Its timers run as the tester. */
  readonly clock: Clock
  readonly nodes: readonly SimulatedNode[]
  readonly views: readonly DefinedNode[]
  /** Aborted when the system stops. */
  readonly signal: AbortSignal
  readonly subscribe: System['subscribe']
  readonly log: (node: NodeId) => Log
}

/** Virtual time is cheap, so the first election may be slow without any setting. */
const firstElectionMs = 120_000

/** Must run as the tester. Calls `done` once. */
export function startNodes(options: StartupOptions, done: (error?: Error) => void): void {
  const { clock, nodes, programs, setup, subscribe } = options
  const { definition } = programs
  let readyMs = 0
  const ready = new Set<NodeId>()
  const end = (error?: Error): void => {
    if (unsubscribe === undefined) return
    unsubscribe()
    unsubscribe = undefined
    cancel()
    done(error && !(error instanceof CrashAtStart) ? (programs.explainStart?.(error) ?? error) : error)
  }
  let unsubscribe: (() => void) | undefined = subscribe((event) => {
    if (event.type === 'node-ready') {
      ready.add(event.node)
      readyMs = event.timeUs / 1000
    }
    if (event.type === 'harness') end(new Error(event.what))
    if (event.type === 'node-dead' && !event.wanted)
      end(withFileAdvice(deathAtStart(event, ready, options), event.node, options))
  })
  const limitUs = startLimitMs(definition) * 1000 * (definition.startsInOrder ? nodes.length : 1)
  const giveUp = (): void => end(whyLate(readyMs, options))
  let cancel = clock.after(limitUs, () => {
    if (ready.size < nodes.length) giveUp()
    else cancel = clock.after((firstElectionMs + slowTrialMs(setup)) * 1000, giveUp)
  })
  begin(options).then(() => end(), end)
}

async function begin({ nodes, programs: { definition }, setup, signal, views }: StartupOptions): Promise<void> {
  for (const group of definition.startsInOrder ? nodes.map((node) => [node]) : [nodes]) {
    for (const node of group) node.start()
    while (!group.every((node) => node.isReady)) await sleep(10, undefined, { signal })
  }
  const { opTimeoutMs, workload } = setup
  await prepareSystem({ definition, workload, opTimeoutMs, signal, electionLimitMs: firstElectionMs }, views)
}

/** The start begins at time 0. */
function whyLate(readyMs: number, options: StartupOptions): Error {
  const { clock, log, nodes, programs } = options
  const { definition, router } = programs
  const limitMs = Math.round(clock.monotonicUs() / 1000)
  const advice = router ? '' : `\n${timeAdvice(definition)}`
  const node = nodes.find(({ isReady }) => !isReady)
  if (node === undefined) return new Error(lateAfterReady({ limitMs, readyMs }) + advice)
  const tail = readable(log(node.id).since(0, 30).join('\n'), 10_000)
  const what = `${node.id} was not ready in time (${limitMs / 1000} s): ${node.problem}. Its log ends with:\n${tail}`
  return new Error(withFileAdvice(new Error(what), node.id, options).message + noPortAdvice(node.id, options) + advice)
}

/** A program for Maelstrom needs no port. */
function noPortAdvice(id: NodeId, { nodes, programs }: StartupOptions): string {
  if (programs.router || nodes.some(({ network }) => network.hasEverListened(id))) return ''
  return `\n${serverAdvice(`${id} has opened no port at all`)}`
}

function withFileAdvice(error: Error, id: NodeId, { programs, views }: StartupOptions): Error {
  const advice = outside(() => missingFileAdvice(error.message, programs.definition, nodeNamed(id, views)))
  return advice === undefined || error instanceof CrashAtStart ? error : new Error(`${error.message}\n\n${advice}`)
}

function deathAtStart(death: Death, readyNodes: ReadonlySet<NodeId>, options: StartupOptions): Error {
  const what = `${death.node} exited during startup (${death.how}). Its log ends with:\n${death.logEnd ?? ''}`
  if (isCrashAtStart(death, readyNodes)) return new CrashAtStart(what)
  return new Error(death.exitCode === 0 ? what + noPortAdvice(death.node, options) : what)
}
