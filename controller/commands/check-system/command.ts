/** `faultline check-system`: starts a system once and reports which of its functions work with faultline. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Command } from 'commander'
import { obstacleToProcesses } from '../../../cluster/base/platform.ts'
import { removeAfterExit } from '../../../cluster/base/scratch.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import { systems } from '../../../cluster/systems/index.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { nodeNames } from '../../../nemesis/plan/plan.ts'
import { cleanDirectory } from '../../../results/store/clean.ts'
import { withGuardedResults } from '../../../workloads/definition/guard.ts'
import { refuseUnknownLevels } from '../../planning/inputs/expected-isolation.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { asUsage, partsOf, runtimeOf } from '../../planning/inputs/parts.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { inProjectTurn } from '../../run/project-turn.ts'
import { createNodeDirectory } from '../../run/responses/node-directory.ts'
import { wireTo } from '../../run/wire.ts'
import { requireConsent } from '../../terminal/consent.ts'
import { exitOnSignals } from '../../terminal/interrupt.ts'
import { withJson } from '../../terminal/json-output.ts'
import {
  addSystemArgument,
  addYes,
  durationOption,
  jsonOption,
  planOptionsFrom,
  type SetupOptions,
  setOption,
  whole,
} from '../options.ts'
import { Checklist } from './checklist.ts'
import { adviseExclusions } from './faults.ts'
import { NodeJudge } from './nodes.ts'
import { checkSimulated } from './simulation.ts'
import { type Check, runSteps } from './steps.ts'

export function checkSystemCommand(): Command {
  const command = new Command('check-system')
    .description(
      'Verify a system definition. Starts the system, tries each operation, tests what the responses mean, partitions the nodes, measures a failover, restarts a node, and reports what works. Outside Linux, it checks only the simulation.',
    )
    .option('--system <name>', 'definition file, or the name of a built-in system (default: the argument)')
    .option('--nodes <n>', 'number of nodes (default: set by the system)', whole(0))
    .addOption(setOption())
    .addOption(durationOption('--op-timeout', 'timeout of each operation (default: 1000, unless set by the system)'))
    .option('--workload <name>', 'name or file of the workload whose operations are tried (default: set by the system)')
    .addOption(jsonOption('the lines'))
  return addSystemArgument(addYes(command)).action(
    async (_system: unknown, options: SetupOptions & { readonly yes: boolean; readonly json: boolean }) => {
      exitOnSignals() // The logs of the nodes may have secrets, and are removed at the exit.
      const { exitCode } = await withJson(options.json, async () => {
        const { system } = options
        if (system === undefined)
          throw new UsageError({
            given: 'check-system without a system',
            expected: 'the file of a definition, or the name of a built-in system',
            type: 'npx faultline check-system ./my-store.yaml',
          })
        const checklist = new Checklist()
        await checkSystem(checklist, system, options)
        const { conclusion, exitCode, lines } = checklist
        return { system, passed: exitCode === 0, exitCode, checks: lines, conclusion }
      })
      process.exitCode = exitCode
    },
  )
}

async function checkSystem(
  checklist: Checklist,
  name: string,
  options: SetupOptions & { readonly yes: boolean },
): Promise<void> {
  const { seed, ...given } = { ...planOptionsFrom({ ...options, with: {} }), system: name }
  const obstacle = obstacleToProcesses()
  if (obstacle) return checkSimulated(checklist, { seed, ...given }, obstacle)
  await checkReal(checklist, { seed, ...given }, { yes: options.yes, scope: 'all' })
}

type CheckOptions = Pick<Check, 'root' | 'scope'> & { readonly yes: boolean }

export function checkReal(checklist: Checklist, { seed, ...given }: PlanOptions, options: CheckOptions): Promise<void> {
  const plan = planOf({ seed, ...given, faults: [] })
  return inProjectTurn(plan, {}, () => checkProcesses(checklist, plan, { ...options, given }))
}

/** Creates the system, runs the steps on it, and stops it. Keeps the logs of the nodes unless the check has passed. */
async function checkProcesses(
  checklist: Checklist,
  plan: Plan,
  { given, root, scope, yes }: CheckOptions & Pick<Check, 'given'>,
): Promise<void> {
  const { seed } = plan
  const { name } = plan.system
  const { system: kind, workload } = partsOf(plan)
  refuseUnknownLevels(kind, plan.system)
  const runtime = runtimeOf(name, kind, 'real')
  const version = asUsage(name, () => runtime.prepare?.(plan.system))
  checklist.pass(`the definition is complete${version === undefined ? '' : `; ${version}`}`)
  adviseExclusions(checklist, plan, given)
  if (runtime.network) checklist.pass(runtime.network([]))
  await requireConsent(name, runtime.consent?.(plan.system.options), { isGiven: yes, mayAsk: true })
  const logDirectory = mkdtempSync(join(tmpdir(), 'faultline-check-'))
  const dismissRemover = removeAfterExit(logDirectory) // The logs may have secrets until they are cleaned.
  const { directory, remove } = createNodeDirectory(root)
  const clock = realClock()
  const audit = new MessageAudit(kind.audit || {})
  const system: System = await runtime.create({
    wire: wireTo(audit, kind),
    // The traffic of a user's store may suggest `protocol: raft`.
    recordsMessages: !Object.hasOwn(systems, name),
    nodes: nodeNames(plan.system),
    options: plan.system.options,
    directory,
    logDirectory,
    clock,
    seed,
    workload: withGuardedResults(workload),
    opTimeoutMs: plan.opTimeoutMs,
    onRefusal: (text) => checklist.note(text),
  })
  const events: SystemEvent[] = []
  system.subscribe((event) => events.push(event))
  system.subscribe((event) => audit.observe(event))
  let hasPassed = false
  try {
    await runSteps({
      checklist,
      given,
      plan,
      kind,
      workload,
      runtime,
      system,
      clock,
      events,
      audit,
      root,
      scope,
      judge: new NodeJudge(events, kind, system),
    })
    hasPassed = checklist.exitCode === 0
  } finally {
    await new Promise<void>((resolve) => system.stop(resolve))
    remove()
    if (hasPassed) rmSync(logDirectory, { recursive: true, force: true })
    cleanDirectory(logDirectory)
    dismissRemover()
    if (!hasPassed) console.log(`The node logs are in ${logDirectory}`)
  }
}
