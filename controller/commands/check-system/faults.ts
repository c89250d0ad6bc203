/** The part of `check-system` that cuts the links, restarts a node, and tries the faults of the definition. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../../cluster/base/clock.ts'
import { tailOf } from '../../../cluster/processes/children.ts'
import type { Fault } from '../../../cluster/system/fault.ts'
import type { Request } from '../../../cluster/system/operation.ts'
import { type System, type SystemEvent, servingNodesOf } from '../../../cluster/system/system.ts'
import { tryFault } from '../../../nemesis/trial.ts'
import type { Call, CutCalls } from './experiments.ts'
import { cutMs, restartMs, say, until, untilRecovered } from './steps.ts'

/** Client programs need a while to start. */
const clientStartMs = 10_000
const healMs = 10_000
const repeatMs = 100

export const noCutCommands = 'cannot partition the nodes: the definition has no `cut` and `heal` commands'
export const noKillCommands = 'cannot kill a node: the definition has no `kill` and `restart` commands'

/**
 * Cuts all connections between nodes while clients repeat `requests`, and reports which of them carried data. Returns the
 * responses too.
 */
export async function cutLinks(
  system: System,
  events: readonly SystemEvent[],
  requests: readonly Request[],
): Promise<CutCalls & { readonly areCut: boolean }> {
  const { links } = system.controls
  if (system.nodes.length === 1) return { areCut: true, healthy: [], isolated: [] }
  if (links === undefined) return { areCut: say(false, noCutCommands), healthy: [], isolated: [] }
  const clients = servingNodesOf(system).flatMap((node) =>
    requests.map((request) => {
      const connection = system.connect(node)
      const ask = (timeoutMs: number): Promise<Call> =>
        new Promise((resolve) =>
          connection.call(request, timeoutMs, (reply, response) => resolve({ node, request, reply, response })),
        )
      return { connection, ask }
    }),
  )
  const healthy = await Promise.all(clients.map(({ ask }) => ask(clientStartMs)))
  const served = clients.filter((_client, at) => healthy[at]?.reply.type === 'ok')
  healthy.push(...(await Promise.all(served.map(({ ask }) => ask(cutMs)))))
  links.cut(system.links)
  const isolated: Call[] = []
  let isCut = true
  // Closing the connections ends the calls that still wait.
  void Promise.all(
    clients.map(async ({ ask }) => {
      for (; isCut; await sleep(repeatMs)) isolated.push(await ask(cutMs))
    }),
  )
  await sleep(cutMs)
  isCut = false
  for (const { connection } of clients) connection.close()
  links.heal(system.links)
  await until(() => events.filter(({ type }) => type === 'link-healed').length === system.links.length, healMs)
  return { areCut: tellUsedLinks(events), healthy, isolated }
}

function tellUsedLinks(events: readonly SystemEvent[]): boolean {
  const used = events
    .filter((event) => event.type === 'link-healed')
    .filter(({ held, destroyed }) => held + destroyed > 0)
    .map(({ link }) => [link.from, link.to].sort().join(' and '))
  if (used.length > 0) return say(true, `connections can be cut: ${[...new Set(used)].join(', ')}`)
  return say(
    false,
    `no data passed between nodes in ${cutMs / 1000} s. Unless they communicate less often, they bypass faultline's proxies, and partitions have no effect. ` +
      'Give each node the `shown` addresses of the others, not their `listen` addresses',
  )
}

export async function restart(system: System, events: readonly SystemEvent[], node: string): Promise<boolean> {
  const { crash } = system.controls
  if (crash === undefined) return say(false, noKillCommands)
  const seen = events.length
  const startMs = performance.now()
  crash.kill(node)
  crash.restart(node)
  const isEnd = (event: SystemEvent): boolean =>
    event.type === 'node-ready' || event.type === 'harness' || (event.type === 'node-dead' && !event.wanted)
  await until(() => events.slice(seen).some(isEnd), restartMs)
  const took = `${((performance.now() - startMs) / 1000).toFixed(1)} s`
  const end = events.slice(seen).find(isEnd)
  if (end?.type === 'node-ready') return say(true, `${node} was killed, and was ready again after ${took}`)
  if (end?.type === 'harness') return say(false, end.what)
  const what = end?.type === 'node-dead' ? `exited during its restart (${end.how})` : 'did not become ready again'
  const log = system.logs()[node] ?? ''
  return say(false, `${node} was killed, and ${what} after ${took}. Its log ends with:\n${tailOf(log)}`)
}

/** Begins and ends each fault, on a system that has recovered. Returns whether all took effect, and the nodes came back. */
export async function tryFaults(faults: readonly Fault[], system: System, clock: Clock): Promise<boolean> {
  let doAllWork = true
  for (const fault of faults) {
    await untilRecovered(system)
    const { text, works } = await tryFault(fault, system, clock)
    doAllWork = say(works, text) && doAllWork
    await until(() => system.absentNodes?.().length === 0, restartMs)
    const absent = system.absentNodes?.() ?? []
    if (absent.length > 0) return say(false, `${absent.join(', ')} did not come back after the fault ${fault.name}`)
  }
  return doAllWork
}
