/** The controls with which faults act on simulated Node.js programs, their disks and their network. */
import type { Clock } from '../../base/clock.ts'
import type { Controls } from '../../interfaces/controls.ts'
import type { EventWithoutTime } from '../../interfaces/events.ts'
import type { NodeId } from '../../interfaces/system.ts'
import type { MessageHolds } from '../../messages/delivery/message-holds.ts'
import { UserFrames } from './guest/user-frames.ts'
import type { Network } from './machine/network.ts'
import type { SimulatedNode } from './node.ts'

export interface ControlsOptions {
  /** The clock of the whole simulation. */
  readonly clock: Clock
  readonly network: Pick<Network, 'cut' | 'heal' | 'setWeather'>
  readonly holds: MessageHolds | undefined
  readonly nodes: readonly NodeId[]
  readonly node: (id: NodeId) => SimulatedNode
  readonly mayStart: (id: NodeId) => boolean
  readonly emit: (event: EventWithoutTime) => void
}

export function simulatedControls(options: ControlsOptions): Partial<Controls> {
  const { clock, emit, holds, mayStart, network, node, nodes } = options
  const frames = new UserFrames()
  return deferred(clock, {
    crash: {
      kill: (id) => node(id).kill(),
      restart: (id) => mayStart(id) && node(id).start(),
      stop: (id) => node(id).stop(),
      arm: (id, point) => node(id).arm(point),
    },
    pause: { pause: (id) => node(id).setPaused(true), resume: (id) => node(id).setPaused(false) },
    power: { cut: (id, undoesNames) => node(id).cutPower(undoesNames) },
    diskSteps: { watch: (id, observer) => node(id).watchSteps(observer) },
    failpoints: {
      watch(observer) {
        for (const id of nodes) node(id).watchCalls(observer, frames)
      },
    },
    links: { cut: (links) => network.cut(links), heal: (links, isLossy) => network.heal(links, isLossy) },
    ...(holds && { holds: { begin: holds.begin.bind(holds), end: holds.end.bind(holds) } }),
    weather: {
      set: (links, weather) => network.setWeather(links, weather),
      clear: (links) => network.setWeather(links),
    },
    disk: {
      slow: (id, slowUs, syncs) => node(id).breakDisk({ slowUs, syncs }),
      fail: (id, fails, aim) => node(id).breakDisk({ fails, aim }),
      stall: (id, stalls) => node(id).breakDisk({ stalls }),
      heal: (id) => node(id).healDisk(),
    },
    clock: {
      set: (id, error) => {
        node(id).clock.set(error)
        emit({ type: 'clock-set', node: id, ...error })
      },
      reset: (id) => emit({ type: 'clock-reset', node: id, jumpedUs: node(id).clock.reset() }),
    },
  })
}

/** Controls return at once, and take effect in their own event. */
function deferred(clock: Clock, controls: Partial<Controls>): Partial<Controls> {
  const later = (control: object): object =>
    Object.fromEntries(
      Object.entries(control).map(([name, run]) => [
        name,
        (...given: unknown[]) => void clock.after(0, () => run(...given)),
      ]),
    )
  return Object.fromEntries(Object.entries(controls).map(([name, control]) => [name, later(control)]))
}
