/** Makes a system under test from programs that speak Maelstrom's protocol. */

import { DefinitionError } from '../../base/definition-error.ts'
import { type Options, usualSizes } from '../../base/settings.ts'
import { UsageError } from '../../base/usage.ts'
import { definitionWarnings } from '../../definitions/check-definition.ts'
import { words } from '../../definitions/command-words.ts'
import type { MaelstromDefinition } from '../../definitions/definition.ts'
import { checkCommands } from '../../definitions/project/check-commands.ts'
import { CrashAtStart } from '../../interfaces/crashes.ts'
import type { RealRuntime, RealSetup, Reasons, SimulatedRuntime, SimulatedSetup } from '../../interfaces/runtime.ts'
import type { SystemKind } from '../../interfaces/system-kind.ts'
import { codeOf } from '../code/commands.ts'
import { processSystem } from '../local/system.ts'
import { isolationOf, unsimulatedFaults } from '../nodejs/runtime.ts'
import { checkConfinement } from '../third-party/node-writes.ts'
import { basicControls, fixedCluster, noLinks, tracedProgram, whyNoUpgrade } from '../unsupported-faults.ts'
import { operationsByWorkload } from './operations.ts'
import type { MaelstromOptions } from './runner.ts'
import { ServedRequests } from './served-requests.ts'
import { neighbours } from './topology.ts'

/** Programs may first be compiled, or start a virtual machine. */
const startTimeoutMs = 60_000

/** The largest challenge of Gossip Glomers has this many. */
const maxNodes = 25

const networkOptions = {
  latencyMs: { summary: 'latency of each message between nodes or services', default: 0, max: 60_000 },
  topology: { summary: 'the neighbours that broadcast suggests: total, grid, line, tree2 to tree4', default: 'total' },
}

/** Half of Maelstrom's operations on sets and counters are reads. */
const withReads = { readShare: 0.5 }

const forgets =
  'a killed node would forget its data, as most programs for Maelstrom keep nothing on disk; if these do, add --set amnesia=false'

const withAmnesia = { crash: forgets, stop: forgets, upgrade: forgets, disk: forgets, crashPoint: forgets }

const notTcp = 'only messages over TCP pass this crash point'

const noFiles = 'most of these programs keep nothing on disk'

const unsupported: Reasons = {
  ...tracedProgram,
  ...fixedCluster,
  holds: 'the router of Maelstrom messages cannot hold them',
  diskSteps: noFiles,
  'disk:flip': noFiles,
  'disk:truncate': noFiles,
  'weather:duplicates': 'a correct node executes a forwarded request twice if its message is duplicated',
  clock: 'many programs read the clock without a system call, so faultline cannot change it',
  power: 'faultline does not track what these programs sync',
}

const workloads = Object.keys(operationsByWorkload)

export function maelstromSystem(definition: MaelstromDefinition): SystemKind {
  const { amnesia = true, nodes = 3, options = {}, workload = 'register' } = definition
  const { summary = "programs that speak Maelstrom's protocol" } = definition
  const specs = {
    ...networkOptions,
    ...options,
    maelstromNames: { summary: 'name the nodes from n0, as Maelstrom does, instead of n1', default: false },
    amnesia: { summary: 'nodes keep nothing on disk, so they are never killed', default: amnesia },
  }
  return {
    summary,
    source: 'project',
    runtimes: { real: maelstromRuntime(definition, specs), sim: simulatedRuntime(definition) },
    nodes: { default: nodes, min: 1, max: maxNodes },
    options: specs,
    firstNumber: (given) => (given.maelstromNames === true ? 0 : 1),
    definitionWarnings: () => definitionWarnings(definition),
    code: (given) =>
      codeOf(
        [{ definition: { ...definition, ports: {} }, options: given }],
        nodes,
        definition.directory ?? process.cwd(),
      ),
    isBlackBox: true,
    reports: [],
    operations: [...new Set(Object.values(operationsByWorkload).flatMap((operations) => Object.keys(operations())))],
    workloads,
    ...(definition.isolation && { isolation: definition.isolation }),
    ...(definition.isolationLevels && { isolationLevels: definition.isolationLevels }),
    // Maelstrom sends only 5 requests per second in all, and many of its programs write each message to their log.
    defaults: { workload, workloadOptions: { rate: 2 } },
    // Some programs contact other nodes only when a client reads. Stored commands of `broadcast` rely on its default of 0.
    workloadDefaults: { 'g-set': withReads, 'g-counter': withReads, 'pn-counter': withReads },
    hasOpenSize: (definition.nodes ?? definition.vary?.nodes) === undefined,
    vary: { ...(definition.nodes === undefined && { nodes: usualSizes }), ...definition.vary },
  }
}

/** An option of the definition with the same name means something else. */
function networkOption({ options = {} }: MaelstromDefinition, name: keyof typeof networkOptions, given: Options) {
  return (name in options ? undefined : given[name]) ?? networkOptions[name].default
}

function optionsOf(definition: MaelstromDefinition, setup: RealSetup | SimulatedSetup): MaelstromOptions {
  const { nodes, options, seed, wire, workload } = setup
  return {
    definition,
    options,
    seed,
    wire,
    workload,
    requests: new ServedRequests({ workload: workload.name, workloads, nodes }),
    latencyMs: Number(networkOption(definition, 'latencyMs', options)),
    topology: neighbours(String(networkOption(definition, 'topology', options)), nodes),
  }
}

function simulatedRuntime(definition: MaelstromDefinition): SimulatedRuntime {
  const always: Reasons = {
    ...unsimulatedFaults,
    ...fixedCluster,
    upgrade: 'the simulation of programs for Maelstrom does not have it',
    'weather:duplicates': unsupported['weather:duplicates'],
    'crashPoint:before-send': notTcp,
    'crashPoint:after-send': notTcp,
  }
  return {
    runsCode: true,
    isolation: isolationOf({ ...definition, ports: {} }, definition.directory),
    controls: [...basicControls, 'holds', 'power', 'diskSteps', 'clock', 'stop'],
    reasons: ({ nodes, options }) => ({
      ...always,
      ...(options.amnesia === true && { ...withAmnesia, power: forgets, diskSteps: forgets }),
      ...(nodes === 1 && { links: noLinks, weather: noLinks }),
    }),
    async create(setup) {
      const [{ routedPrograms }, { createSimulation }] = await Promise.all([
        import('./runner.ts'),
        import('../nodejs/system.ts'),
      ])
      const options = optionsOf(definition, setup)
      return createSimulation(setup, (site) => ({
        ...routedPrograms(options, { ...site, nodes: setup.nodes }),
        explainStart: (error) => options.requests.explain(error),
      }))
    },
  }
}

function maelstromRuntime(definition: MaelstromDefinition, specs: SystemKind['options']): RealRuntime {
  return {
    startsNodes: true,
    controls: [...basicControls, 'stop', 'upgrade'],
    reasons: ({ options }) => ({
      ...unsupported,
      upgrade: whyNoUpgrade(specs, options),
      ...(options.amnesia === true && withAmnesia),
    }),
    prepare({ nodes, options }) {
      checkCommands({ ...definition, ports: {} }, options, nodes)
      checkConfinement({ definition, workingDirectory: definition.directory ?? '.' })
      neighbours(String(networkOption(definition, 'topology', options)), [])
      return undefined
    },
    async create(setup) {
      const { maelstromRunner } = await import('./runner.ts')
      const options = optionsOf(definition, setup)
      return processSystem({
        ...setup,
        links: setup.nodes.length > 1 ? 'peers' : 'clients',
        startTimeoutMs,
        explainStart(error) {
          const explained = options.requests.explain(error)
          // A program may crash on the requests of a workload that it was not written for.
          return error instanceof CrashAtStart && !(explained instanceof UsageError) ? error : explained
        },
        createRunner: (site) => maelstromRunner(options, site),
      })
    },
  }
}

/** Any program that speaks Maelstrom's protocol, with its command given on the command line. */
export const maelstromPrograms = maelstromSystem({
  protocol: 'maelstrom',
  summary: "any program for Maelstrom, e.g. --set command='python3 raft.py'",
  options: { command: { summary: 'command that starts one node; quote arguments that contain spaces', default: '' } },
  start({ options }) {
    const command = words(String(options.command))
    if (command.length === 0) throw new DefinitionError("it needs a command, such as --set command='python3 raft.py'")
    return command
  },
})
