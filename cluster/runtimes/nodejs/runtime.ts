/** Simulates the nodes of a definition, if they are Node.js programs. See docs/node-simulation.md. */
import { obstacleToNodeSimulation } from '../../base/platform.ts'
import { commandsOf } from '../../definitions/check-definition.ts'
import type { SystemDefinition } from '../../definitions/definition.ts'
import { type Reasons, reasonIn, type SimulatedRuntime, SimulationRefused } from '../../system/runtime.ts'
import type { SystemKind } from '../../system/system-kind.ts'
import { fixedCluster, hiddenByTcp, noLinks, noPeerPort, requestMapping } from '../unsupported-faults.ts'
import { programOf } from './command.ts'
import { guestFlags } from './guest/flags.ts'
import { simulatedNodes } from './views.ts'

const onlyReal = 'the simulation of Node.js programs does not have it'
const noSnapshots = 'faultline does not see when a third-party program takes a snapshot'

export const unsimulatedFaults: Reasons = {
  ...fixedCluster,
  membership: onlyReal,
  restart: onlyReal,
  upgrade: onlyReal,
  'disk:flip': onlyReal,
  'disk:truncate': onlyReal,
  'crash-point:before-snapshot': noSnapshots,
  'crash-point:after-snapshot': noSnapshots,
}

/** Adds the simulation to the system of a definition. */
export function withSimulation<Kind extends SystemKind & { readonly definition: SystemDefinition }>(kind: Kind): Kind {
  const { definition } = kind
  const noPeers = Object.values(definition.ports).every((use) => use === 'clients') ? noPeerPort : undefined
  const sim: SimulatedRuntime = {
    isolation: isolationOf(definition),
    whyNot: (fault, { nodes }) =>
      reasonIn(
        {
          ...unsimulatedFaults,
          ...(requestMapping(definition) ? {} : hiddenByTcp),
          partition: noPeers,
          weather: noPeers,
          ...(nodes === 1 && { partition: noLinks, weather: noLinks }),
        },
        fault,
      ),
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
  definition: Pick<SystemDefinition, 'hosts' | 'ports' | 'start'>,
  workingDirectory = process.cwd(),
): NonNullable<SimulatedRuntime['isolation']> {
  return {
    flags: guestFlags,
    check({ nodes: count, options }) {
      const nodes = Array.from({ length: count }, (_none, at) => `n${at + 1}`)
      for (const node of simulatedNodes(definition, { nodes, options }))
        for (const command of Object.values(commandsOf(definition.start(node)))) programOf(command, workingDirectory)
      const obstacle = obstacleToNodeSimulation()
      if (obstacle) throw new SimulationRefused(obstacle.why)
    },
  }
}
