/** Simulates the nodes of a definition, if they are programs in Node.js or Go. See docs/node-simulation.md. */
import { obstacleToNodeSimulation } from '../../base/platform.ts'
import { warn } from '../../base/warnings.ts'
import { fieldsWithCommands } from '../../definitions/command-words.ts'
import type { SystemDefinition } from '../../definitions/definition.ts'
import type { Roster } from '../../definitions/nodes.ts'
import { goRunAdvice } from '../../definitions/project/go/advice.ts'
import { type NodeCommand, startOf } from '../../definitions/project/node-start.ts'
import { definedIn, type InProject } from '../../definitions/project/project-files.ts'
import type { Control } from '../../interfaces/fault.ts'
import {
  type ClusterSettings,
  type Reasons,
  type SimulatedRuntime,
  SimulationRefused,
} from '../../interfaces/runtime.ts'
import type { SystemKind } from '../../interfaces/system-kind.ts'
import { unnamedSecondVersion } from '../third-party/second-version.ts'
import {
  definitionControls,
  hiddenByTcp,
  noLinks,
  noPeerPort,
  requestMapping,
  unsupportedChanges,
} from '../unsupported-faults.ts'
import { programOf } from './command.ts'
import { guestFlags } from './guest/flags.ts'
import { whyGoIsUnsupported, whyNodeIsUnsupported } from './self-test/self-test.ts'
import { simulatedNodes } from './views.ts'

const onlyReal = 'the simulation of programs does not have it'
const noSnapshots = 'faultline does not see when a third-party program takes a snapshot'

export const unsimulatedFaults: Reasons = {
  'disk:flip': onlyReal,
  'disk:truncate': onlyReal,
  'crashPoint:before-snapshot': noSnapshots,
  'crashPoint:after-snapshot': noSnapshots,
}

/** Adds the simulation to the system of a definition. */
export function withSimulation<Kind extends SystemKind & { readonly definition: SystemDefinition }>(kind: Kind): Kind {
  const { definition } = kind
  const noPeers = Object.values(definition.ports).every((use) => use === 'clients') ? noPeerPort : undefined
  const sim: SimulatedRuntime = {
    isolation: isolationOf(definition),
    runsCode: true,
    controls: definitionControls,
    reasons(cluster) {
      const changes = unsupportedChanges(definition, cluster.options)
      return {
        ...unsimulatedFaults,
        ...changes,
        ...(requestMapping(definition) ? {} : hiddenByTcp),
        links: cluster.nodes === 1 ? noLinks : noPeers,
        weather: cluster.nodes === 1 ? noLinks : noPeers,
        // These three getters read the commands of the definition, so they wait until a fault needs them.
        get members() {
          return changes.members ?? whyNotSimulated('members', definition, cluster)
        },
        get leadership() {
          return changes.leadership ?? whyNotSimulated('leadership', definition, cluster)
        },
        get upgrade() {
          return changes.upgrade ?? whyNotSimulated('upgrade', definition, cluster)
        },
      }
    },
    // Requests take most of the processor time, and most bugs need only a few of them during each fault. Races need more.
    rates: [2, 2, 3, 4, 10],
    drawWorld: (random) => ({
      // Each is off in most runs, because a store that fails on one of them would otherwise show nothing else.
      ...(random.chance(0.2) && { splitsSegments: true }),
      ...(random.chance(0.3) && { mergesSegments: true }),
      ...(random.chance(0.3) && { connectionDelayUs: random.pick([1000, 5000, 20_000]) }),
    }),
    create: async (setup) => (await import('./system.ts')).createSimulation(setup, () => ({ definition })),
  }
  return { ...kind, runtimes: { ...kind.runtimes, sim } }
}

export function isolationOf(
  definition: Pick<SystemDefinition, 'hostname' | 'hosts' | 'ports' | 'start' | 'steps'>,
  workingDirectory = process.cwd(),
): NonNullable<SimulatedRuntime['isolation']> {
  return {
    flags: guestFlags,
    check(cluster) {
      checkPrograms(definition, cluster, { workingDirectory })
      if (definition.steps && fieldsWithCommands.has(definition.steps))
        throw new SimulationRefused('one of its steps is a command, and only requests are simulated')
      const obstacle = obstacleToNodeSimulation()
      if (obstacle) throw new SimulationRefused(obstacle.why, { ...obstacle, isOfPlatform: true })
    },
    async selfTest(cluster, signal) {
      const go = commandsOf(definition, cluster).find((command) => command.go)?.go
      return (await whyNodeIsUnsupported(signal)) ?? (go && whyGoIsUnsupported(go.build, signal))
    },
  }
}

/** A control may need commands that an ordinary start does not. */
function whyNotSimulated(control: Control, definition: SystemDefinition, cluster: ClusterSettings): string | undefined {
  const field =
    control === 'members' ? definition.members : control === 'leadership' ? definition.moveLeader : undefined
  if (field && fieldsWithCommands.has(field)) return 'its definition uses a command, and only requests are simulated'
  try {
    const second = control === 'upgrade' ? unnamedSecondVersion(definition, cluster.options) : undefined
    if (second) checkPrograms(second.definition, { ...cluster, options: second.options })
    if (control === 'members') checkPrograms(definition, cluster, { roster: { generations: new Map([['n1', 1]]) } })
    return undefined
  } catch (error) {
    if (error instanceof SimulationRefused) return error.message
    throw error
  }
}

type Started = Pick<SystemDefinition, 'hostname' | 'hosts' | 'ports' | 'start'>

/** Throws `SimulationRefused` unless all commands run programs that can be simulated. */
function checkPrograms(
  definition: Started,
  cluster: ClusterSettings,
  { workingDirectory = process.cwd(), ...more }: { readonly workingDirectory?: string; readonly roster?: Roster } = {},
): void {
  for (const command of commandsOf(definition, cluster, more))
    withGoAdvice(command, definition, () => programOf(command, workingDirectory))
}

function commandsOf(
  definition: Started,
  { nodes: count, options }: ClusterSettings,
  more: { readonly roster?: Roster } = {},
): NodeCommand[] {
  const nodes = Array.from({ length: count }, (_none, at) => `n${at + 1}`)
  return simulatedNodes(definition, { ...more, nodes, options }).flatMap((node) => {
    // This process stores the run, so it must also know the secrets of the start.
    const { commands, warnings } = startOf(definition, node)
    warnings.forEach(warn)
    return Object.values(commands)
  })
}

/** Adds a remedy to the refusal of a Go binary that was built from the definition's project. */
function withGoAdvice(
  { go, words }: NodeCommand,
  { [definedIn]: own, directory }: InProject & { readonly directory?: string },
  check: () => unknown,
): void {
  try {
    check()
  } catch (error) {
    const project = own ?? directory
    if (!(error instanceof SimulationRefused) || go !== undefined || project === undefined) throw error
    const remedy = goRunAdvice(words, project)
    throw remedy === undefined ? error : new SimulationRefused(error.refusal.why, { remedy })
  }
}
