/** `faultline check-system`: starts a system once and reports which of its functions work with faultline. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { MessageAudit } from '../../../cluster/audit/messages/audit.ts'
import { DefinitionError } from '../../../cluster/base/definition-error.ts'
import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { TrialError } from '../../../cluster/clients/trial.ts'
import { realClock } from '../../../cluster/processes/clock.ts'
import type { SystemEvent } from '../../../cluster/system/system-event.ts'
import { scratchRequests } from '../../../cluster/system/workload-spec.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { type Baseline, measureBaseline, probesOf } from '../../../nemesis/baseline.ts'
import { nodeNames } from '../../../nemesis/plan.ts'
import { restartFaults } from '../../../nemesis/registry.ts'
import { plural } from '../../../results/report/figures.ts'
import { cleanDirectory } from '../../../results/store/clean.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { withGuardedResults } from '../../../workloads/definition/guard.ts'
import { misspellingNotes } from '../../../workloads/index.ts'
import { refuseUnknownLevels } from '../../plan/expected-isolation.ts'
import { asUsage, partsOf, runtimeOf } from '../../plan/parts.ts'
import { repeatCommand } from '../../plan/repeat.ts'
import { subjectOf, supportOf } from '../../plan/subject.ts'
import { planOf } from '../../planner/planner.ts'
import { checkHealthy } from '../../responses/healthy.ts'
import { firstMisread, judgeIsolated } from '../../responses/verdicts.ts'
import { wireTo } from '../../run/wire.ts'
import { requireConsent } from '../../terminal/consent.ts'
import { above0, addYes, planOptionsFrom, type SetupOptions, setOption, whole } from '../options.ts'
import { askEach, quoteRoles, tellBaseline } from './baseline.ts'
import { failoverLimitMs, fittingPace, measureFailover, recommend, restartMsIn } from './failover.ts'
import { tryCommands } from './fault-commands.ts'
import { cutLinks, isRuledOut, restart, tryFaults } from './faults.ts'
import { grpcAdvice } from './grpc.ts'
import { tryMembers } from './members.ts'
import { judgeMessages } from './messages.ts'
import { checkSimulated, trySimulation } from './simulation.ts'
import { say, untilRecovered } from './steps.ts'

export function checkSystemCommand(): Command {
  const command = new Command('check-system')
    .description(
      'Verify a system definition. Starts the system, tries each operation, tests what the responses mean, partitions the nodes, restarts one, and reports what works. Outside Linux, it checks only the simulation.',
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
  const obstacle = obstacleToProcesses()
  if (obstacle) return checkSimulated({ seed, ...given }, obstacle)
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
  const audit = new MessageAudit(kind.audit || {})
  const system = await runtime.create({
    wire: wireTo(audit, kind),
    // The traffic of a user's store may suggest `protocol: raft`.
    recordsMessages: !Object.hasOwn(systems, name),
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
  system.subscribe((event) => audit.observe(event))
  let works = false
  try {
    const startMs = performance.now()
    const error = await new Promise<Error | undefined>((resolve) => system.start(resolve))
    if (error instanceof UsageError) throw error
    if (error) {
      const hasStarted = error instanceof TrialError || error instanceof DefinitionError
      say(false, hasStarted ? error.message : `the system did not start: ${error.message}`)
      const advice = await grpcAdvice(name, system.access?.nodes[0])
      if (advice) say(false, advice)
      return outcomes.harness.exitCode
    }
    const tookMs = performance.now() - startMs
    const took = `${(tookMs / 1000).toFixed(1)} s`
    const tried = Object.keys(workload.operations).filter((name) => kind.operations.includes(name))
    const scratch = (number: number) => scratchRequests(workload, kind.operations, { key: 'faultline-check', number })
    const { change, read } = scratch(1)
    const known = change ? [change] : []
    if (workload.trial) say(true, `${plural(count, 'node')} started, and ${tried.join(', ')} worked, after ${took}`)
    else say(true, `${plural(count, 'node')} started after ${took}; ${tried.join(', ')} will be tried by the first run`)
    for (const note of misspellingNotes(workload, kind.operations)) say(false, note)
    if (!kind.retries && scratch(0).change) say(true, 'the client does not retry a request whose response was lost')
    const probes = { system, clock, ...probesOf(plan, workload, kind.operations) }
    const baseline = await new Promise<Baseline>((done) => measureBaseline({ ...probes, done }))
    if (!tellBaseline(baseline)) return outcomes.harness.exitCode
    if (!baseline.hasOneLeader) await quoteRoles(system)
    const misread = (faults: readonly string[]): number => {
      console.log(`\nFix the definition. If it is right, a run shows the bug: ${repeatCommand({ ...given, faults })}`)
      return outcomes.harness.exitCode
    }
    const tested = { workload, operations: kind.operations, timeoutMs: probes.timeoutMs }
    const findings = await checkHealthy(system, tested)
    for (const { text, type } of findings) say(type === 'passed', text)
    if (firstMisread(findings)) return misread([])
    const ruledOut = ['kill', 'pause', ...Object.keys(restartFaults)].filter((fault) => isRuledOut(kind, fault))
    if (!runtime.startsNodes && (read ?? change)) await askEach(system, read ? [read, ...known] : known)
    let isNodeLost = false
    if (system.commands === undefined) {
      const { areCut, ...calls } = await cutLinks(system, events, tested)
      const refusal = judgeIsolated(calls)
      if (refusal !== undefined) {
        say(false, refusal.text)
        return misread(['partition'])
      }
      if (ruledOut.length > 0) console.log(`- not tried, as the definition rules them out: ${ruledOut.join(', ')}`)
      const isBack = ruledOut.includes('kill') || (await restart(system, events, nodes[0] ?? ''))
      isNodeLost = !isBack && system.controls.crash !== undefined
      works = isBack && areCut
    } else if (await tryCommands(system, system.commands, { events, clock })) {
      works = (system.nodes.length === 1 || system.controls.links !== undefined) && system.controls.crash !== undefined
    } else {
      console.log('\nA run would prove nothing about these faults. Fix or remove their commands.')
      return outcomes.harness.exitCode
    }
    const restartMs = restartMsIn(events)
    const whyNot = supportOf(subject, plan.system)
    const restarts = Object.values(restartFaults).filter(
      (fault) => allFaults[fault.name] === fault && !ruledOut.includes(fault.name) && whyNot(fault.name) === undefined,
    )
    const faults = [...(kind.faults ?? []), ...restarts]
    if (!isNodeLost) works = (await tryFaults(faults, system, clock)) && works
    else if (faults.length > 0)
      say(false, `these faults were not tried, as a node is down: ${faults.map((fault) => fault.name).join(', ')}`)
    if (runtime.whyNot('membership', plan.system) === undefined && !system.absentNodes?.().length) {
      await untilRecovered(system)
      works = (await tryMembers(system, say)) && works
    }
    // A failed step may have left the cluster without a spare node.
    const failover =
      works && runtime.startsNodes && count > 1 && change
        ? await measureFailover({
            system,
            change,
            ruledOut,
            timeoutMs: probes.timeoutMs,
            limitMs: failoverLimitMs(tookMs, subject.preset),
          })
        : undefined
    if (count > 1) for (const each of judgeMessages(audit, kind)) say(each.works, each.text)
    if (kind.runtimes.sim?.isolation) await trySimulation(plan)
    const pace = recommend(fittingPace(failover, restartMs, subject.preset))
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
