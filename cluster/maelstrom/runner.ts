/** Runs programs that speak Maelstrom's protocol, and carries all messages between them and to the clients. */
import { appendFileSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { DefinedNode, MaelstromDefinition } from '../definitions/definition.ts'
import type { NodeRunner, RunnerSite } from '../local/node-runner.ts'
import { seededRandom } from '../random.ts'
import type { NodeId } from '../system.ts'
import { ExternalRunner } from '../third-party/external-runner.ts'
import type { WorkloadSpec } from '../workload-spec.ts'
import { operationsOf } from './operations.ts'
import { Router } from './router.ts'
import type { Body } from './services.ts'

export interface MaelstromOptions {
  readonly definition: MaelstromDefinition
  readonly options: DefinedNode['options']
  /** Its name decides the messages of the clients. */
  readonly workload: WorkloadSpec
  readonly seed: string
}

export function maelstromRunner(
  given: MaelstromOptions,
  { clock, emit, harness, nodes, ...site }: RunnerSite,
): NodeRunner {
  const { definition, options, seed, workload } = given
  const operations = operationsOf[workload.name]
  if (operations === undefined) throw new Error(`Maelstrom has no workload like ${workload.name}`)
  const log = (node: NodeId, text: string): void => {
    try {
      appendFileSync(site.log(node), `faultline: ${text}\n`)
    } catch (error) {
      harness(`the log of ${node} could not be written: ${String(error)}`)
    }
  }
  const router = new Router({ nodes, clock, emit, log, random: seededRandom(seed).fork('weather') })

  /** Returns when the node has confirmed the requests that come before all others. */
  async function greet({ id }: DefinedNode): Promise<boolean> {
    await nextTurn() // The node can receive lines when it has started.
    const client = router.client(id)
    for (const request of greetings(id, nodes, workload.name)) {
      const { type, text } = await client.request(request)
      if (type !== `${request.type}_ok`) throw new Error(`the node answered ${request.type} with ${type}: ${text}`)
    }
    client.close()
    return true
  }

  return new ExternalRunner(
    {
      definition: {
        ports: {},
        start: definition.start,
        ready: greet,
        connect: ({ id }) => router.client(id),
        operations: operations(),
        retries: true,
      },
      workload,
      options,
      router,
      ports: Object.fromEntries(nodes.map((node) => [node, {}])),
      workingDirectory: definition.directory ?? process.cwd(),
      areHosts: false,
      disks: undefined,
    },
    { clock, emit, harness, nodes, ...site },
  )
}

function greetings(id: NodeId, nodes: readonly NodeId[], workload: string): Body[] {
  const init = { type: 'init', node_id: id, node_ids: nodes }
  if (workload !== 'broadcast') return [init]
  const topology = Object.fromEntries(nodes.map((node) => [node, nodes.filter((other) => other !== node)]))
  return [init, { type: 'topology', topology }]
}
