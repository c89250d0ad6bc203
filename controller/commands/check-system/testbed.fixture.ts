/** A testbed with a cluster in memory, whose limits are so short that a test can wait for them. */
import { stripVTControlCharacters } from 'node:util'
import type { Reply } from '../../../cluster/interfaces/operation.ts'
import type { NodeId, System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { Checklist } from './checklist.ts'
import { NodeJudge } from './nodes.ts'
import { type Limits, Testbed, type TestbedOptions } from './testbed.ts'

export interface Store {
  readonly nodes?: readonly NodeId[]
  readonly logs?: Readonly<Record<NodeId, string>>
  /** The time after which the other of n2 and n3 replaces a leader that is away. */
  readonly electionMs?: number
  /** Whether followers accept changes too. */
  readonly forwards?: boolean
  /** Whether an election waits for a paused node. */
  readonly waitsForPaused?: boolean
  /** Whether a restarted node has lost the effect of `prepare`, and so responds with 503. */
  readonly forgets?: boolean
  /** The time that a node needs to rejoin after it was away. */
  readonly rejoinMs?: number
  /** The time that a change takes while a node is away. */
  readonly slowChangeMs?: number
}

export function recordingChecklist(): { readonly checklist: Checklist; readonly lines: string[] } {
  const lines: string[] = []
  return { lines, checklist: new Checklist((line) => lines.push(stripVTControlCharacters(line))) }
}

/** The store has no `leads`, and n2 is its first leader. `removed` lists the nodes that were paused or killed. */
export function testbedWith(store: Store, kind: TestbedOptions['kind'] = {}, limits: Partial<Limits> = {}) {
  const {
    electionMs = 0,
    forgets = false,
    forwards,
    nodes = ['n1', 'n2', 'n3'],
    slowChangeMs = 0,
    waitsForPaused,
  } = store
  const removed: NodeId[] = []
  const events: SystemEvent[] = []
  const [away, lost] = [new Set<NodeId>(), new Set<NodeId>()]
  let [leader, fromMs] = ['n2', 0]
  const remove = (node: NodeId, elects: boolean): void => {
    removed.push(node)
    away.add(node)
    if (node === leader && elects) [leader, fromMs] = [node === 'n2' ? 'n3' : 'n2', performance.now() + electionMs]
  }
  const bringBack = (node: NodeId): void => {
    if (store.rejoinMs === undefined) away.delete(node)
    else setTimeout(() => away.delete(node), store.rejoinMs)
    if (electionMs === Number.POSITIVE_INFINITY) [leader, fromMs] = ['n2', 0]
  }
  const replyOf = (node: NodeId): Reply => {
    if (away.has(node)) return { type: 'info', error: 'time-out', contact: 'timed-out' }
    if (lost.has(node)) return { type: 'fail', error: 'status 503', contact: 'responded' }
    const hasQuorum = 2 * (nodes.length - new Set([...away, ...lost]).size) > nodes.length
    const serves = hasQuorum && !away.has(leader) && performance.now() >= fromMs && (forwards || node === leader)
    return serves ? { type: 'ok', output: {} } : { type: 'fail', error: 'not_leader', contact: 'not-leader' }
  }
  const system: Pick<System, 'connect' | 'controls' | 'logs' | 'nodes'> = {
    nodes,
    logs: () => store.logs ?? {},
    controls: {
      pause: { pause: (node) => remove(node, !waitsForPaused), resume: bringBack },
      crash: {
        kill(node) {
          remove(node, true)
          events.push({ type: 'node-dead', node, timeUs: 0, wanted: true, how: 'SIGKILL' })
          if (forgets) lost.add(node)
        },
        restart(node) {
          bringBack(node)
          events.push({ type: 'node-ready', node, timeUs: 0 })
        },
      },
    },
    connect: (node) => ({
      call(_request, timeoutMs, done) {
        const isLate = away.size > 0 && slowChangeMs > timeoutMs
        done(isLate ? { type: 'info', error: 'time-out', contact: 'timed-out' } : replyOf(node))
      },
      close: () => undefined,
    }),
  }
  const { checklist, lines } = recordingChecklist()
  const testbed = new Testbed({
    system: system as System, // The steps under test use no other part of it.
    kind,
    hasPrepare: forgets,
    checklist,
    events,
    judge: new NodeJudge(events, {}),
    change: { f: 'write', key: 'k', value: 1 },
    limits: { requestMs: 10, restartMs: 40, adviceMs: 40, failureMs: 80, ...limits },
  })
  return { checklist, events, lines, removed, testbed }
}
