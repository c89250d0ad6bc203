/** Runs programs that speak Maelstrom's protocol, and carries all messages between them and to the clients. */
import { appendFileSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { stringifyExact } from '../../base/exact-json.ts'
import { seededRandom } from '../../base/random.ts'
import { noteResponse } from '../../definitions/clients/raw-responses.ts'
import type { DefinedNode, MaelstromDefinition, SystemDefinition } from '../../definitions/definition.ts'
import type { NodeId } from '../../interfaces/system.ts'
import type { Wire } from '../../interfaces/wire.ts'
import type { WorkloadSpec } from '../../interfaces/workload-spec.ts'
import type { NodeRunner, RunnerSite } from '../local/node-runner.ts'
import { ThirdPartyRunner } from '../third-party/runner.ts'
import { operationsByWorkload } from './operations.ts'
import { type MaelstromClient, Router } from './router.ts'
import type { ServedRequests } from './served-requests.ts'

export interface MaelstromOptions {
  readonly definition: MaelstromDefinition
  readonly options: DefinedNode['options']
  /** Its name decides the messages of the clients. */
  readonly workload: WorkloadSpec
  readonly seed: string
  readonly latencyMs: number
  /** The neighbours of each node, for the workload `broadcast`. */
  readonly topology: Readonly<Record<NodeId, readonly NodeId[]>>
  readonly requests: ServedRequests
  readonly wire?: Wire | undefined
}

export function maelstromRunner(given: MaelstromOptions, site: RunnerSite): NodeRunner {
  const { harness, nodes } = site
  const log = (node: NodeId, line: string): void => {
    try {
      appendFileSync(site.log(node), `${line}\n`)
    } catch (error) {
      harness(`the log of ${node} could not be written: ${String(error)}`)
    }
  }
  return new ThirdPartyRunner(
    {
      ...routedPrograms(given, { ...site, log }),
      workload: given.workload,
      options: given.options,
      ports: Object.fromEntries(nodes.map((node) => [node, {}])),
      areHosts: false,
      disks: undefined,
    },
    site,
  )
}

interface RouterSite extends Pick<RunnerSite, 'clock' | 'emit' | 'nodes'> {
  log(node: NodeId, line: string): void
}

/** A definition whose clients and nodes talk through a router. Real processes and the simulation both run it. */
export function routedPrograms(
  { definition, latencyMs, requests, seed, topology, wire, workload }: MaelstromOptions,
  { clock, emit, nodes, ...site }: RouterSite,
): { readonly definition: SystemDefinition; readonly router: Router; readonly workingDirectory: string } {
  const operations = operationsByWorkload[workload.name]
  if (operations === undefined) throw new Error(`Maelstrom has no workload like ${workload.name}`)
  const log = (node: NodeId, text: string): void => site.log(node, `faultline: ${text}`)
  const harness = (what: string): void => emit({ type: 'harness', what })
  const observe: typeof emit = (event) => {
    if (event.type === 'protocol-error') requests.observe(event)
    emit(event)
  }
  const random = seededRandom(seed).fork('weather')
  const router = new Router({ nodes, clock, emit: observe, log, latencyMs, random, listener: wire?.listener })
  const connect = ({ id }: DefinedNode): MaelstromClient => {
    const client = requests.watch(router.client(id), id, harness)
    return {
      ...client,
      async request(body) {
        const reply = await client.request(body)
        noteResponse(stringifyExact(reply))
        return reply
      },
    }
  }

  /** Returns when the node has confirmed the requests that come before all others. */
  async function greet(node: DefinedNode): Promise<boolean> {
    await nextTurn() // The node can receive lines when it has started.
    const client = connect(node)
    const init = { type: 'init', node_id: node.id, node_ids: nodes }
    for (const request of workload.name === 'broadcast' ? [init, { type: 'topology', topology }] : [init]) {
      const { type, text } = await client.request(request)
      if (type !== `${request.type}_ok`) throw new Error(`the node replied to ${request.type} with ${type}: ${text}`)
    }
    client.close()
    return true
  }

  const { allowOutside = [], start } = definition
  const directory = definition.directory ?? process.cwd()
  const program = { start, allowOutside, directory }
  return {
    definition: { ...program, ports: {}, ready: greet, connect, operations: operations(), retries: true },
    router,
    workingDirectory: directory,
  }
}
