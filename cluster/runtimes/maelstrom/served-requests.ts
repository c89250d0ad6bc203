/**
 * Finds out whether a program serves the workload of a run. Programs do not declare their workloads, so only the first
 * requests show it. Depending on its library, a program answers an unknown request with an error, exits, or ignores it.
 */
import { DefinitionError } from '../../base/definition-error.ts'
import { setting, UsageError } from '../../base/usage.ts'
import type { NodeId } from '../../interfaces/system.ts'
import type { ProtocolError } from '../../interfaces/system-event.ts'
import { readable } from '../../machine/processes/program-output.ts'
import { protocolErrorText } from './protocol-errors.ts'
import type { MaelstromClient } from './router.ts'
import type { Body } from './services.ts'

const notSupported = 10
/** The errors with which libraries answer a request of another workload: also `malformed-request` and `crash`. */
const refusingCodes: readonly unknown[] = [notSupported, 12, 13]

export interface ServedRequestsOptions {
  readonly workload: string
  /** All workloads that a program may serve. */
  readonly workloads: readonly string[]
  readonly nodes: readonly NodeId[]
}

export class ServedRequests {
  readonly #options: ServedRequestsOptions
  /** The types of requests that a node has understood. Whether it understands `init` does not depend on the workload. */
  readonly #served = new Set<string | undefined>(['init'])
  /** The other types that were sent, with the last error of each node that has answered. */
  readonly #refusals = new Map<string | undefined, Map<NodeId, Body>>()
  #misaddressed: ProtocolError | undefined
  #largeOffset: bigint | undefined

  constructor(options: ServedRequestsOptions) {
    this.#options = options
  }

  /** Observes the requests of a client. Calls `onUnsupported` if all nodes have answered one with `not-supported`. */
  watch(client: MaelstromClient, node: NodeId, onUnsupported: (what: string) => void): MaelstromClient {
    const request = async (body: Body): Promise<Body> => {
      const { type } = body
      if (this.#served.has(type)) return client.request(body)
      const refusals = this.#refusals.getOrInsertComputed(type, () => new Map())
      const reply = await client.request(body)
      if (typeof reply.offset === 'bigint' && reply.offset > 0) this.#largeOffset = reply.offset
      if (reply.type === 'error' && refusingCodes.includes(reply.code)) refusals.set(node, reply)
      else this.#served.add(type)
      const isUnsupported = this.#options.nodes.every((each) => refusals.get(each)?.code === notSupported)
      if (isUnsupported && !this.#served.has(type)) onUnsupported(`no node supports the request '${type}'`)
      return reply
    }
    return { request, close: () => client.close() }
  }

  /** Remembers a message to a node that does not exist, which may explain why the program served no request. */
  observe(error: ProtocolError): void {
    if (error.kind === 'unknown destination' && this.#misaddressed?.detail !== 'n0') this.#misaddressed = error
  }

  /** Turns the error of a failed start into a `UsageError` if the program does not seem to serve the workload. */
  explain(error: Error): Error {
    const { nodes, workload, workloads } = this.#options
    if (this.#largeOffset !== undefined) {
      const given = `a program that replied to send with the offset ${this.#largeOffset}`
      const expected = 'offsets below 2^53. Maelstrom allows larger ones, but faultline cannot check them; count from 0'
      return new UsageError({ given, expected }, { cause: error })
    }
    if (this.#misaddressed?.detail === 'n0') {
      const given = `a program whose node ${this.#misaddressed.node} sent messages to n0, which does not exist`
      const expected = `the names in its init message (${nodes.join(', ')}), or Maelstrom's names, which begin with n0`
      return new UsageError(
        { given, expected, type: setting('set', { name: 'maelstromNames', value: true }) },
        { cause: error },
      )
    }
    if (this.#misaddressed !== undefined)
      return new Error(`${protocolErrorText(this.#misaddressed)}; ${error.message}`, { cause: error })
    const why = this.#whyUnserved(error)
    if (why === undefined) return error
    return new UsageError(
      {
        given: `the workload '${workload}', ${why}`,
        expected: `the workload that the program was written for: one of ${workloads.join(', ')}`,
        type: setting('workload', 'NAME'),
      },
      { cause: error },
    )
  }

  #whyUnserved(error: Error): string | undefined {
    if (error instanceof DefinitionError) return `but the program's reply does not fit it: ${error.message}`
    const [type, refusals] = [...this.#refusals].find(([each]) => !this.#served.has(each)) ?? []
    if (refusals === undefined) return undefined
    const [refusal] = refusals
    if (refusal === undefined) return `but the program never replied to the request '${type}': ${error.message}`
    const [node, { code, text = 'no text' }] = refusal
    const name = code === notSupported ? ', not supported' : ''
    return `but ${node} replied to the request '${type}' with error ${code}${name}: ${readable(String(text))}`
  }
}
