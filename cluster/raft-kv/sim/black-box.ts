/**
 * Shows of a simulated system only what an ordinary definition with `leads` and `applied` shows of real processes, and as
 * late. There are no traces, no versions and no hints to the leader, and faults take a while to begin and to end.
 */
import type { Cancel, Clock } from '../../base/clock.ts'
import type { Random } from '../../base/random.ts'
import type { Controls } from '../../interfaces/controls.ts'
import { SystemEvents } from '../../interfaces/events.ts'
import type { Output, Reply, Request } from '../../interfaces/operation.ts'
import type { NodeId, System } from '../../interfaces/system.ts'
import type { ReportedEvent } from '../../interfaces/system-event.ts'
import type { SimSystem } from './system.ts'

/** How often a definition's nodes are asked who leads. */
const pollUs = 200_000
/** Measured on real processes: the time until a signal or a firewall rule takes effect, and until a node has started. */
const faultDelayMs = [10, 100] as const
const startMs = [100, 300] as const
/** A hold is only a line to the proxies. */
const proxyDelayMs = [1, 10] as const

export function blackBox(system: SimSystem, clock: Clock, random: Random): System {
  const events = polledEvents(system, clock)
  return {
    nodes: system.nodes,
    links: system.links,
    controls: lateControls(system.controls, clock, random),
    start: (done) => system.start(done),
    stop: (done) => system.stop(done),
    connect(node) {
      const inner = system.connect(node)
      return {
        call: (request, timeoutMs, done, delivery) =>
          inner.call(request, timeoutMs, (reply) => done(plain(request, reply)), delivery),
        close: () => inner.close(),
      }
    },
    subscribe: (listener) => events.subscribe(listener),
    leader: (draw) => events.actingLeader(draw),
    memberState: (node) => events.memberState(node),
    steppedDown: () => events.steppedDown(),
    status: (node, timeoutMs, done) =>
      system.status(node, timeoutMs, (status) => done(status && { ...status, commit: status.applied, counters: {} })),
    addresses: () => ({}),
    logs: () => ({}),
  }
}

/** Passes on the events of faults. The nodes' own events are hidden, except for the roles that polling sees. */
function polledEvents(system: System, clock: Clock): SystemEvents {
  const events = new SystemEvents(clock)
  const roles = new Map<NodeId, Extract<ReportedEvent, { type: 'role' }>>()
  const frozen = new Set<NodeId>()
  /** The term of each node that led at its last poll. */
  const terms = new Map<NodeId, number>()
  system.subscribe((event) => {
    if (event.type === 'node-paused') frozen.add(event.node)
    if (event.type === 'node-resumed' || event.type === 'node-dead') frozen.delete(event.node)
    if (event.type === 'node-dead') roles.delete(event.node)
    if (event.type !== 'trace') events.emit(event)
    else if (event.event.type === 'role') roles.set(event.node, event.event)
  })
  const poll = (): void => {
    clock.after(pollUs, poll)
    for (const [node, { role, term }] of roles) {
      const led = terms.get(node)
      if (frozen.has(node) || led === (role === 'leader' ? term : undefined)) continue
      if (role === 'leader') terms.set(node, term)
      else terms.delete(node)
      const event = role === 'leader' ? ({ role, term } as const) : ({ role: 'follower', term: led ?? term } as const)
      events.emit({ type: 'trace', node, event: { type: 'role', ...event } })
    }
  }
  poll()
  return events
}

function lateControls(controls: Controls, clock: Clock, random: Random): Partial<Controls> {
  const { crash, disk, holds, links, members, pause, power, weather } = controls
  const [toLinks, toNodes] = [queue(clock, random), queue(clock, random)]
  const toProxies = queue(clock, random, proxyDelayMs)
  const starts = new Map<NodeId, Cancel>()
  const instead = (run: (node: NodeId) => void) =>
    toNodes((node: NodeId) => {
      starts.get(node)?.()
      run(node)
    })
  return {
    crash: {
      kill: instead(crash.kill),
      restart: instead((node) =>
        starts.set(
          node,
          clock.after(random.between(...startMs) * 1000, () => crash.restart(node)),
        ),
      ),
      ...(crash.arm && { arm: toNodes(crash.arm) }),
    },
    members: { ...members, wipe: (node, done) => instead(() => members.wipe(node, done))(node) },
    power: { cut: instead(power.cut) },
    pause: { pause: toNodes(pause.pause), resume: toNodes(pause.resume) },
    disk: {
      slow: toNodes(disk.slow),
      fail: toNodes(disk.fail),
      heal: toNodes(disk.heal),
      ...(disk.stall && { stall: toNodes(disk.stall) }),
    },
    links: { cut: toLinks(links.cut), heal: toLinks(links.heal) },
    holds: { begin: toProxies(holds.begin.bind(holds)), end: toProxies(holds.end.bind(holds)) },
    weather: { set: toLinks(weather.set), clear: toLinks(weather.clear) },
  }
}

/** Returns a function that delays calls. They keep their order, and those of one moment share their delay. */
function queue(clock: Clock, random: Random, delayMs: readonly [number, number] = faultDelayMs) {
  let [calledUs, dueUs] = [-1, 0]
  return <Given extends unknown[]>(run: (...given: Given) => void) =>
    (...given: Given): void => {
      const nowUs = clock.monotonicUs()
      if (nowUs !== calledUs) dueUs = Math.max(dueUs, nowUs + random.between(...delayMs) * 1000)
      calledUs = nowUs
      clock.after(dueUs - nowUs, () => run(...given))
    }
}

/** The reply as the client of a definition records it. */
function plain({ f }: Request, reply: Reply): Reply {
  if (reply.type !== 'ok')
    return { type: f === 'read' ? 'fail' : reply.type, error: reply.error, contact: reply.contact }
  const { version: _version, found: _found, ...output }: Output & { version?: number; found?: unknown } = reply.output
  return { ...reply, output }
}
