/** The simulation of the built-in nodes, as their runtime offers it to the tester. */

import { seededRandom } from '../../base/random.ts'
import type { NodeProgram } from '../../interfaces/program/program.ts'
import type { SimulatedSetup, Simulation } from '../../interfaces/runtime.ts'
import { Scheduler } from '../../runtimes/sim/scheduler.ts'
import { blackBox } from './black-box.ts'
import { type Delivery, describedMessage } from './messages.ts'
import { SimSystem } from './system.ts'
import { SimTape } from './tape.ts'

export interface SimulationOptions extends SimulatedSetup {
  readonly program: NodeProgram
  /** The links that faults may cut. */
  readonly links: 'peers' | 'clients'
  /** Hides what a definition would not show. Default: false. */
  readonly isBlackBox?: boolean
}

/** A run with more events than this is considered endless, which is a bug in the simulation. */
const maxEvents = 50_000_000

export function simulation(setup: SimulationOptions): Simulation {
  const { program, links, nodes, options, sessions, seed, world, onTrace, onMessage } = setup
  const scheduler = new Scheduler()
  const random = (setup.random ?? seededRandom(seed)).fork('world')
  const tape = setup.takesStacks ? new SimTape(scheduler) : undefined
  const nodesInSimulation = new SimSystem({
    program,
    links,
    nodes,
    options,
    sessions,
    scheduler,
    random,
    tape,
    listener: setup.wire?.listener,
    encodesMessages: world.encodesMessages ?? false,
    ...(world.crashPoints !== undefined && {
      crashPoints: { probability: world.crashPoints, untilUs: setup.durationMs * 1000 },
    }),
    ...(onTrace && { onTrace }),
    ...(onMessage && { onMessage: (delivery: Delivery) => onMessage(describedMessage(delivery)) }),
  })
  const system = setup.isBlackBox ? blackBox(nodesInSimulation, scheduler, random.fork('black box')) : nodesInSimulation
  return {
    system,
    clock: scheduler,
    tape: () => tape,
    runUntil(isOver) {
      while (!isOver())
        if (!scheduler.step() || scheduler.events > maxEvents)
          throw new Error(`the simulation of seed ${seed} never ended`)
      return scheduler.events
    },
  }
}
