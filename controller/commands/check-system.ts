/** `faultline check-system`: starts a system once and reports which of its functions work with faultline. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command } from 'commander'
import pc from 'picocolors'
import type { Clock } from '../../cluster/base/clock.ts'
import { masked } from '../../cluster/base/secrets.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { tailOf } from '../../cluster/processes/children.ts'
import { realClock } from '../../cluster/processes/clock.ts'
import type { Fault } from '../../cluster/system/fault.ts'
import type { Reply, Request } from '../../cluster/system/operation.ts'
import {
  type CommandedFault,
  type FaultCommands,
  type System,
  type SystemEvent,
  servingNodesOf,
} from '../../cluster/system/system.ts'
import { scratchRequests } from '../../cluster/system/workload-spec.ts'
import {
  type Baseline,
  baselineNotes,
  isSilent,
  measureBaseline,
  probesOf,
  unservedNote,
} from '../../nemesis/baseline.ts'
import { nodeNames } from '../../nemesis/plan.ts'
import { restartFaults } from '../../nemesis/registry.ts'
import { tryFault } from '../../nemesis/trial.ts'
import { plural } from '../../results/report/figures.ts'
import { cleanDirectory } from '../../results/store/clean.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { withGuardedResults } from '../../workloads/definition/guard.ts'
import { misspellingNotes } from '../../workloads/index.ts'
import { refuseUnknownLevels } from '../plan/expected-isolation.ts'
import type { PlanOptions } from '../plan/options.ts'
import { asUsage, partsOf, runtimeOf } from '../plan/parts.ts'
import { subjectOf, supportOf } from '../plan/subject.ts'
import { planOf } from '../planner/planner.ts'
import { repeatCommand } from '../run/environment.ts'
import { requireConsent } from '../terminal/consent.ts'
import { tryMembers } from './check-members.ts'
import { above0, addYes, planOptionsFrom, type SetupOptions, setOption, whole } from './options.ts'

/** Long enough for heartbeats, which most systems send at least once a second. */
const cutMs = 2_000
/** Client programs need a while to start. */
const clientStartMs = 10_000
const restartMs = 30_000
const healMs = 10_000
/** Time in which a running cluster shows how it behaves without faults. */
const calmMs = 1_000

const noCutCommands = 'cannot partition the nodes: the definition has no `cut` and `heal` commands'
const noKillCommands = 'cannot kill a node: the definition has no `kill` and `restart` commands'

export function checkSystemCommand(): Command {
  const command = new Command('check-system')
    .description(
      'Verify a system definition. Starts the system, tries each operation, partitions the nodes, restarts one, and reports what works.',
    )
    .argument('<system>', 'definition file, or the name of a built-in system')
    .option('--nodes <n>', 'number of nodes (default: set by the system)', whole(0))
    .addOption(setOption())
    .option('--op-timeout <ms>', 'timeout of each operation (default: 1000, unless set by the system)', above0())
    .option('--workload <name>', 'name or file of the workload whose operations are tried (default: set by the system)')
  return addYes(command).action(async (name: string, options: SetupOptions & { readonly yes: boolean }) => {
    process.exitCode = await checkSystem(name, options)
  })
}

async function checkSystem(name: string, options: SetupOptions & { readonly yes: boolean }): Promise<number> {
  const { seed, ...given } = { ...planOptionsFrom({ ...options, with: {} }), system: name }
  const plan = planOf({ seed, ...given, faults: [] })
  const subject = subjectOf(given)
  const { system: kind, workload, faults: allFaults } = partsOf(plan)
  const { nodes: count, options: values } = plan.system
  refuseUnknownLevels(kind, plan.system)
  const runtime = runtimeOf(name, kind, 'real')
  const version = asUsage(name, () => runtime.prepare?.(plan.system))
  say(true, `the definition is complete${version === undefined ? '' : `; ${version}`}`)
  if (runtime.network) say(true, runtime.network([]))
  await requireConsent(name, runtime.consent?.(values), { isGiven: options.yes, mayAsk: true })
  const logDirectory = mkdtempSync(join(tmpdir(), 'faultline-check-'))
  const directory = join(logDirectory, 'nodes')
  const nodes = nodeNames(plan.system)
  const clock = realClock()
  const system = await runtime.create({
    nodes,
    options: values,
    directory,
    logDirectory,
    clock,
    seed,
    workload: withGuardedResults(workload),
  })
  const events: SystemEvent[] = []
  system.subscribe((event) => events.push(event))
  let works = false
  try {
    const startMs = performance.now()
    const error = await new Promise<Error | undefined>((resolve) => system.start(resolve))
    if (error instanceof UsageError) throw error
    if (error) {
      say(false, `the system did not start: ${error.message}`)
      return outcomes.harness.exitCode
    }
    const took = `${((performance.now() - startMs) / 1000).toFixed(1)} s`
    const tried = Object.keys(workload.operations).filter((name) => kind.operations.includes(name))
    const scratch = (number: number) => scratchRequests(workload, kind.operations, { key: 'faultline-check', number })
    // Some systems send nothing between nodes until a client changes something.
    const { change, read } = scratch(1)
    const known = change ? [change] : []
    if (workload.trial) say(true, `${plural(count, 'node')} started, and ${tried.join(', ')} worked, after ${took}`)
    else say(true, `${plural(count, 'node')} started after ${took}; ${tried.join(', ')} will be tried by the first run`)
    for (const note of misspellingNotes(workload, kind.operations)) say(false, note)
    if (!kind.retries && scratch(0).change) say(true, 'the client does not retry a request whose response was lost')
    const probes = { system, clock, ...probesOf(plan, workload, kind.operations) }
    if (!tellBaseline(await new Promise((done) => measureBaseline({ ...probes, done }))))
      return outcomes.harness.exitCode
    if (!runtime.startsNodes && (read ?? change)) await askEach(system, read ? [read, ...known] : known)
    let isNodeLost = false
    if (system.commands === undefined) {
      const areCut = await cutLinks(system, events, known)
      const isBack = await restart(system, events, nodes[0] ?? '')
      isNodeLost = !isBack && system.controls.crash !== undefined
      works = isBack && areCut
    } else if (await tryCommands(system, system.commands, { events, clock })) {
      works = (system.nodes.length === 1 || system.controls.links !== undefined) && system.controls.crash !== undefined
    } else {
      console.log('\nA run would prove nothing about these faults. Fix or remove their commands.')
      return outcomes.harness.exitCode
    }
    const pace = paceFor(events)
    const whyNot = supportOf(subject, plan.system)
    const restarts = Object.values(restartFaults).filter(
      (fault) => allFaults[fault.name] === fault && whyNot(fault.name) === undefined,
    )
    const faults = [...(kind.faults ?? []), ...restarts]
    if (!isNodeLost) works = (await tryFaults(faults, system, clock)) && works
    else if (faults.length > 0)
      say(false, `these faults were not tried, as a node is down: ${faults.map((fault) => fault.name).join(', ')}`)
    if (runtime.whyNot('membership', plan.system) === undefined && !system.absentNodes?.().length) {
      await untilRecovered(system)
      works = (await tryMembers(system, say)) && works
    }
    console.log(
      `\n${works ? 'Run a test' : 'Everything else works. Run a test'}: ${repeatCommand({ ...given, ...pace })}`,
    )
    return 0
  } finally {
    await new Promise<void>((resolve) => system.stop(resolve))
    rmSync(works ? logDirectory : directory, { recursive: true, force: true })
    cleanDirectory(logDirectory)
    if (!works) console.log(`The node logs are in ${logDirectory}`)
  }
}

/** Begins and ends each fault, on a system that has recovered. Returns whether all took effect, and the nodes came back. */
async function tryFaults(faults: readonly Fault[], system: System, clock: Clock): Promise<boolean> {
  let doAllWork = true
  for (const fault of faults) {
    await untilRecovered(system)
    const { text, works } = await tryFault(fault, system, clock)
    doAllWork = say(works, text) && doAllWork
    await until(() => system.absentNodes?.().length === 0, restartMs)
    const absent = system.absentNodes?.() ?? []
    if (absent.length > 0) return say(false, `${absent.join(', ')} did not come back after the fault ${fault.name}`)
  }
  return doAllWork
}

/** Says what a run cannot check on this system. Returns false if requests fail even without faults. */
function tellBaseline(baseline: Baseline): boolean {
  const { refusals, unserved } = baseline
  const slow = 'If requests take longer than a second, raise --op-timeout'
  if (unserved !== undefined) return say(false, `without any fault, ${unserved}. ${slow}`)
  for (const note of baselineNotes(baseline)) say(false, note)
  const advice = `A run would be stuck. ${slow}`
  const silent = refusals.filter(isSilent).map(({ node }) => node)
  if (silent.length === 0) return true
  return say(
    false,
    `${silent.join(', ')} did not respond to reads. ${advice}. Exclude an arbiter with \`servesClients\``,
  )
}

/** Faults usually follow each other at once. If a node needs longer to restart, the system would be down all the time. */
function paceFor(events: readonly SystemEvent[]): Pick<PlanOptions, 'calmMs' | 'durationMs'> {
  const timeOfLast = (type: SystemEvent['type']): number => events.findLast((event) => event.type === type)?.timeUs ?? 0
  const restartS = Math.ceil((timeOfLast('node-ready') - timeOfLast('node-dead')) / 1_000_000)
  return restartS <= 2 ? {} : { durationMs: Math.max(30, 6 * (3 + restartS)) * 1000, calmMs: restartS * 1000 }
}

/** Names each node of a running cluster at which no request succeeds. */
async function askEach(system: System, requests: readonly Request[]): Promise<void> {
  for (const node of servingNodesOf(system)) {
    const connection = system.connect(node)
    const errors: string[] = []
    for (const request of requests) {
      const reply = await new Promise<Reply>((resolve) => connection.call(request, cutMs, resolve))
      if (reply.type === 'ok') break
      errors.push(reply.error)
    }
    connection.close()
    if (errors.length === requests.length) say(false, unservedNote(node, errors))
  }
}

/** One fault of a running cluster. */
interface Trial extends Pick<CommandedFault, 'control' | 'nodes' | 'links'> {
  readonly commands: string
  readonly forMs: number
  begin(): void
  end(): void
}

/** Begins and ends one fault of each kind. Returns whether the nodes confirmed each of them, and came back. */
async function tryCommands(
  system: System,
  commands: FaultCommands,
  { events, clock }: { readonly events: readonly SystemEvent[]; readonly clock: Clock },
): Promise<boolean> {
  const finished = (): Promise<void> => new Promise((resolve) => commands.whenFinished(resolve))
  let works = true
  for (const trial of trialsOf(system)) {
    await sleep(calmMs)
    const seen = events.length
    trial.begin()
    await finished()
    const fromUs = clock.monotonicUs()
    await sleep(trial.forMs)
    const untilUs = clock.monotonicUs()
    trial.end()
    await finished()
    const failures = events.slice(seen).filter((event) => event.type === 'command-failed' || event.type === 'harness')
    for (const { what } of failures) works = say(false, `${trial.commands}: ${what}`)
    if (system.hasOpenFaults?.()) return false
    const isBack = await until(() => system.absentNodes?.().length === 0, restartMs)
    const observed = commands.observed({ ...trial, fromUs, untilUs })
    if (observed !== undefined) {
      works = say(observed.result === 'confirmed', `${trial.commands}: ${observed.result}: ${observed.text}`) && works
    }
    if (!isBack) {
      const absent = system.absentNodes?.().join(', ')
      return say(false, `${trial.commands}: ${absent} did not come back within ${restartMs / 1000} s`)
    }
  }
  return works
}

function trialsOf({ controls, links, nodes }: System): Trial[] {
  const { crash, links: cuts, pause } = controls
  const [node = ''] = nodes
  const atNode = { nodes: [node], links: [], forMs: 1_000 }
  if (nodes.length > 1 && (cuts === undefined || links.length === 0)) say(false, noCutCommands)
  if (crash === undefined) say(false, noKillCommands)
  const trials: (Trial | false | undefined)[] = [
    pause && {
      ...{ ...atNode, control: 'pause', commands: 'pause and resume' },
      ...{ begin: () => pause.pause(node), end: () => pause.resume(node) },
    },
    cuts !== undefined &&
      links.length > 0 && {
        ...{ control: 'links', commands: 'cut and heal', nodes, links, forMs: cutMs },
        ...{ begin: () => cuts.cut(links), end: () => cuts.heal(links) },
      },
    crash && {
      ...{ ...atNode, control: 'crash', commands: 'kill and restart' },
      ...{ begin: () => crash.kill(node), end: () => crash.restart(node) },
    },
  ]
  return trials.filter((trial) => typeof trial === 'object')
}

/** Cuts all connections between nodes while clients send `requests`, and reports which of them carried data. */
async function cutLinks(
  system: System,
  events: readonly SystemEvent[],
  requests: readonly Request[],
): Promise<boolean> {
  const { links } = system.controls
  if (system.nodes.length === 1) return true
  if (links === undefined) return say(false, noCutCommands)
  const clients = servingNodesOf(system).flatMap((node) =>
    requests.map((request) => ({ connection: system.connect(node), request })),
  )
  const ask = (timeoutMs: number) =>
    clients.map(({ connection, request }) => {
      return new Promise((resolve) => connection.call(request, timeoutMs, resolve))
    })
  await Promise.all(ask(clientStartMs))
  links.cut(system.links)
  ask(cutMs)
  await sleep(cutMs)
  for (const { connection } of clients) connection.close()
  links.heal(system.links)
  await until(() => events.filter(({ type }) => type === 'link-healed').length === system.links.length, healMs)
  const used = events
    .filter((event) => event.type === 'link-healed')
    .filter(({ held, destroyed }) => held + destroyed > 0)
    .map(({ link }) => [link.from, link.to].sort().join(' and '))
  if (used.length > 0) return say(true, `connections can be cut: ${[...new Set(used)].join(', ')}`)
  return say(
    false,
    `no data passed between nodes in ${cutMs / 1000} s. Unless they communicate less often, they bypass faultline's proxies, and partitions have no effect. ` +
      'Give each node the `shown` addresses of the others, not their `listen` addresses',
  )
}

async function restart(system: System, events: readonly SystemEvent[], node: string): Promise<boolean> {
  const { crash } = system.controls
  if (crash === undefined) return say(false, noKillCommands)
  const seen = events.length
  const startMs = performance.now()
  crash.kill(node)
  crash.restart(node)
  const isEnd = (event: SystemEvent): boolean =>
    event.type === 'node-ready' || event.type === 'harness' || (event.type === 'node-dead' && !event.wanted)
  await until(() => events.slice(seen).some(isEnd), restartMs)
  const took = `${((performance.now() - startMs) / 1000).toFixed(1)} s`
  const end = events.slice(seen).find(isEnd)
  if (end?.type === 'node-ready') return say(true, `${node} was killed, and was ready again after ${took}`)
  if (end?.type === 'harness') return say(false, end.what)
  const what = end?.type === 'node-dead' ? `exited during its restart (${end.how})` : 'did not become ready again'
  const log = system.logs()[node] ?? ''
  return say(false, `${node} was killed, and ${what} after ${took}. Its log ends with:\n${tailOf(log)}`)
}

async function untilRecovered(system: System): Promise<void> {
  await until(() => system.absentNodes?.().length === 0 && system.hasOneLeader?.() !== false, restartMs)
}

async function until(isTrue: () => boolean, limitMs: number): Promise<boolean> {
  const endMs = performance.now() + limitMs
  while (!isTrue()) {
    if (performance.now() > endMs) return false
    await sleep(20)
  }
  return true
}

function say(works: boolean, text: string): boolean {
  console.log(`${works ? pc.green('✔') : pc.yellow('✘')} ${masked(text)}`)
  return works
}
