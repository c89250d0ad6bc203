/** Collects the responses of isolated nodes. They include refusals that a healthy cluster never sends. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Call, callOn } from '../../../cluster/definitions/clients/calls.ts'
import { type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import { scratchRequests } from '../../../cluster/interfaces/workload-spec.ts'
import { type CutCalls, cutMs } from './experiments.ts'
import type { Subject } from './healthy.ts'

/** Client programs need a while to start. */
const clientStartMs = 10_000
const intervalMs = 100

/** Cuts all links for a while, and repeats a change and two reads at each node. */
export async function callIsolated(
  system: System,
  { workload, operations, written }: Subject,
  signal?: AbortSignal,
): Promise<CutCalls> {
  const { links } = system.controls
  const { change, read } = scratchRequests(workload, operations, { key: 'faultline-check', number: 1 })
  const requests = [
    ...(change ? [change] : []),
    ...(read?.f === 'read' ? [read, { ...read, key: 'faultline-unused' }] : []),
  ]
  const clients = servingNodesOf(system).flatMap((node) =>
    requests.map((request) => {
      const connection = system.connect(node)
      return { connection, ask: (timeoutMs: number) => callOn(connection, { node, request, written }, timeoutMs) }
    }),
  )
  const healthy = await Promise.all(clients.map(({ ask }) => ask(clientStartMs)))
  const served = clients.filter((_client, at) => healthy[at]?.reply.type === 'ok')
  healthy.push(...(await Promise.all(served.map(({ ask }) => ask(cutMs)))))
  // After an abort, the system is being stopped.
  if (!signal?.aborted) links?.cut(system.links)
  const isolated: Call[] = []
  let isCut = true
  // Closing the connections ends the calls that still wait.
  void Promise.all(
    clients.map(async ({ ask }) => {
      for (; isCut; await sleep(intervalMs)) isolated.push(await ask(cutMs))
    }),
  )
  await sleep(cutMs)
  isCut = false
  for (const { connection } of clients) connection.close()
  if (!signal?.aborted) links?.heal(system.links)
  return { healthy, isolated }
}
