/** The faults `restart` and `upgrade`. They use only the API of own faults. */

import { seededRandom } from '../../cluster/base/random.ts'
import { defineFault } from '../../cluster/definitions/define-fault.ts'
import type { DefinedNode } from '../../cluster/interfaces/defined-node.ts'
import type { Fault } from '../../cluster/interfaces/fault.ts'
import type { Evidence, FaultContext } from '../../cluster/interfaces/fault-code.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { longestMs } from '../plan/numbers.ts'

/** Each wait of these faults ends with the main phase, or with the time that a node has to exit. */
const timeoutMs = longestMs

const rollingRestart = defineFault({
  name: 'restart',
  summary: 'stop a node with SIGTERM and restart it; with several nodes, a rolling restart',
  targets: ['leader', 'leader', 'one', 'all'],
  timeoutMs,
  begin(context) {
    const { nodes } = context
    if (nodes.length === 1) return stopOne(context)
    return roll(context, { verb: 'restarted', nodes, pauseMs: [200, 1000] })
  },
})

const rollingUpgrade = defineFault({
  name: 'upgrade',
  summary: 'upgrade the nodes to a second version in a rolling restart; see --set upgrade.NAME=VALUE',
  targets: ['all'],
  isOnce: true,
  timeoutMs,
  begin(context) {
    const { state } = context
    const whileDown = (node: DefinedNode): void => {
      context.upgrade(node)
      state.set(node.id, 'upgraded')
    }
    // A node that joins later must not bring the first version back.
    for (const node of context.all) if (!context.isMember(node)) whileDown(node)
    const nodes = context.nodes.filter(({ id }) => !state.has(id))
    // Longer pauses, so that both versions serve side by side.
    return roll(context, { verb: 'upgraded', nodes, pauseMs: [1000, 3000], whileDown })
  },
})

export const restart: Fault = {
  ...rollingRestart,
  needs: 'stop',
  noun: 'a restart',
  title: 'graceful restarts',
  isRestart: true,
  drawnWith: 'kill',
}

export const upgrade: Fault = {
  ...rollingUpgrade,
  needs: 'upgrade',
  noun: 'an upgrade',
  title: 'rolling upgrades',
  isRestart: true,
  drawnWith: 'kill',
}

/** The node stays down until the fault ends. If another fault cuts the shutdown short, it is repeated. */
async function stopOne({ node, ready, release, stop }: FaultContext): Promise<Evidence> {
  while (await ready(node)) {
    const evidence = await stop(node)
    if (evidence) return evidence
    release()
  }
  return false
}

interface Roll {
  readonly verb: string
  readonly nodes: readonly DefinedNode[]
  /** Range of the time between a node's return and the stop of the next one. */
  readonly pauseMs: readonly [min: number, max: number]
  whileDown?(node: DefinedNode): void
}

/** Restarts nodes in a random order, each when the one before it is back. Leaves out those that are removed meanwhile. */
async function roll(context: FaultContext, { nodes, pauseMs, verb, whileDown }: Roll): Promise<Evidence> {
  const { draw, isMember, ready, release, sleep, stop } = context
  const random = seededRandom(draw).fork('roll')
  const done: string[] = []
  let members = nodes.length
  for (const node of random.shuffle(nodes)) {
    if (done.length > 0) await sleep(random.between(...pauseMs))
    const isReady = await ready(node)
    if (!isMember(node)) {
      whileDown?.(node)
      members--
      continue
    }
    if (!isReady) break
    const evidence = await stop(node)
    whileDown?.(node)
    release([node])
    done.push(evidence ? node.id : `${node.id} (after another fault had killed it)`)
    if (!(await ready(node)) && isMember(node)) break
  }
  const part = done.length < members ? `; the main phase ended after ${done.length} of ${members} nodes` : ''
  return done.length > 0 && `${verb} ${done.join(', then ')}${part}`
}

/** Notes for the outcome of a run: the nodes that were killed because they did not exit in time. */
export function stopNotes(events: readonly SystemEvent[]): string[] {
  const kills = events.flatMap((event) => (event.type === 'node-dead' && event.stop === 'killed' ? event : []))
  return [...Map.groupBy(kills, ({ how }) => how)].map(([how, same]) => {
    const nodes = [...new Set(same.map(({ node }) => node))].sort().join(', ')
    return `${nodes} did not shut down in time: ${how}. A definition can set stopSignal and stopTimeoutMs`
  })
}
