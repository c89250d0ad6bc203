/** Runs nodes with the programs of this project. Each process reports its events on its standard output. */
import { dirname, join } from 'node:path'
import type { Agent } from 'undici'
import { undici } from '../../base/lazy-packages.ts'
import { seededRandom } from '../../base/random.ts'
import { firstOptions, upgradeOptions, versionsOf } from '../../base/upgrade.ts'
import { http } from '../../definitions/clients/http.ts'
import type { DefinedNode } from '../../interfaces/defined-node.ts'
import { MemberApi } from '../../interfaces/program/member-api.ts'
import { traceSuffix } from '../../interfaces/program/program.ts'
import { type ApiAnswer, type ApiRequest, fromApi, parseStatus, toApi } from '../../interfaces/program/program-api.ts'
import type { RealSetup, SessionSettings } from '../../interfaces/runtime.ts'
import type { Unreachable } from '../../interfaces/system.ts'
import {
  type Connection,
  type NodeAccess,
  type NodeId,
  type NodeStatus,
  replyToUnreachable,
  type System,
} from '../../interfaces/system.ts'
import { freePorts } from '../../machine/network/free-ports.ts'
import type { NodePorts } from '../../machine/network/links.ts'
import { startChild } from '../../machine/processes/children.ts'
import { realClock } from '../../machine/processes/clock.ts'
import { type ApiConnection, SessionClient } from '../session-client.ts'
import type { NodeProcess, NodeRunner, ProcessEvents, RunnerSite } from './node-runner.ts'
import type { NodeConfig, NodeLine } from './run-child.ts'
import { type ProcessSystemOptions, processSystem } from './system.ts'

export interface ProgramRunnerOptions {
  /** Name of the program, as known to `childEntry`. */
  readonly program: string
  /** The program's own options. */
  readonly options: Readonly<Record<string, unknown>>
  readonly seed: string
  /** The script of a node's process, which calls `runChild`. */
  readonly childEntry: string
  /** The ports `client` and `peer` at which each node listens. */
  readonly ports: NodePorts
  /** Present if the clients use sessions and retry. */
  readonly sessions?: SessionSettings | undefined
}

const host = '127.0.0.1'

/** How long an idle connection stays open. A new connection for each op would slow the machine down. */
const keepAliveMs = 600_000

export type RealSystemOptions = Omit<ProcessSystemOptions, 'createRunner' | 'machineRandom'> &
  Omit<ProgramRunnerOptions, 'ports'> &
  Pick<RealSetup, 'usedControls' | 'wire'>

/** Creates a system of this project's nodes, which is not started yet. */
export function realSystem(options: RealSystemOptions): System {
  const { links, nodes, seed } = options
  const free = freePorts(2 * nodes.length)
  const ports = Object.fromEntries(
    nodes.map((node, at) => [node, { client: free[2 * at] ?? 0, peer: free[2 * at + 1] ?? 0 }]),
  )
  const sharedPorts = nodes.flatMap((node) => {
    const { client = 0, peer = 0 } = ports[node] ?? {}
    if (links === 'clients') return [{ node, name: 'clients', target: client, from: 'clients' }]
    return nodes.filter((from) => from !== node).map((from) => ({ node, name: from, target: peer, from }))
  })
  return processSystem({
    ...options,
    sharedPorts,
    hasFrames: links === 'peers',
    traffic: {
      records: 'all',
      wire: options.wire,
      holds: options.usedControls?.includes('holds') ? { mapping: {} } : undefined,
    },
    machineRandom: seededRandom(seed).fork('machines'),
    createRunner: (site) => new ProgramRunner({ ...options, ports }, site),
  })
}

export class ProgramRunner implements NodeRunner {
  /** Programs without members refuse these requests. */
  readonly members: MemberApi
  readonly leadership: MemberApi
  readonly #options: ProgramRunnerOptions
  readonly #site: RunnerSite
  readonly #agent: Agent
  /** The options of the nodes that were upgraded. */
  readonly #upgraded = new Map<NodeId, DefinedNode['options']>()
  readonly upgrade?: NonNullable<NodeRunner['upgrade']>

  constructor(options: ProgramRunnerOptions, site: RunnerSite) {
    const given = options.options as DefinedNode['options'] // A plan has only such values.
    const [first, changes] = [firstOptions(given), upgradeOptions(given)]
    this.#options = { ...options, options: first }
    if (Object.keys(changes).length > 0) {
      this.upgrade = (node) => {
        this.#upgraded.set(node, { ...first, ...changes })
        return versionsOf(first, changes)
      }
    }
    this.#site = site
    this.members = new MemberApi(
      ({ node, timeoutMs }, request, done) => void this.#send(node, request, AbortSignal.timeout(timeoutMs)).then(done),
      site.emit,
    )
    this.leadership = this.members
    this.#agent = new (undici().Agent)({
      keepAliveTimeout: keepAliveMs,
      keepAliveMaxTimeout: keepAliveMs,
      // Each request has its own time limit.
      headersTimeout: 0,
      bodyTimeout: 0,
    })
  }

  start(node: NodeId, incarnation: number, events: ProcessEvents): NodeProcess {
    const child = startChild({
      entry: this.#options.childEntry,
      name: node,
      log: this.#site.log(node),
      onLine: (text) => {
        const line: NodeLine = JSON.parse(text) // Written by `run-child.ts`.
        if (line.event === 'ready') events.ready()
        else if (line.event === 'disk') events.diskFault(line.effect)
        else events.trace(line.trace)
      },
      onExit: (exit) => events.exit(exit),
    })
    child.write(JSON.stringify(this.#configFor(node, incarnation)))
    return { ...child, stop: child.signal, setFaults: (faults) => child.write(JSON.stringify(faults)) }
  }

  connect(node: NodeId): Connection {
    const { sessions } = this.#options
    const open = (to: NodeId): ApiConnection => this.#connectApi(to)
    if (sessions) return new SessionClient({ ...sessions, node, nodes: this.#site.nodes, clock: realClock(), open })
    const { send, close } = open(node)
    return {
      call: (request, timeoutMs, done) =>
        send(toApi(request), timeoutMs, (end) =>
          done('lost' in end ? replyToUnreachable(end.lost) : fromApi(request, end)),
        ),
      close,
    }
  }

  #connectApi(node: NodeId): ApiConnection {
    const closing = new AbortController()
    return {
      send: (request, timeoutMs, done) => {
        if (closing.signal.aborted) return void setImmediate(() => done({ lost: 'refused' }))
        // A time-out also closes the connection: the next op must not get a late answer.
        const signal = AbortSignal.any([closing.signal, AbortSignal.timeout(timeoutMs)])
        void this.#send(node, request, signal).then((end) => done(typeof end === 'string' ? { lost: end } : end))
      },
      close: () => closing.abort(),
    }
  }

  /** The client of these nodes is that of their HTTP API. */
  get access(): NodeAccess {
    const all: DefinedNode[] = []
    for (const id of this.#site.nodes) {
      const port = this.#options.ports[id] ?? {}
      const listen = { client: `${host}:${port.client}`, peer: `${host}:${port.peer}` }
      all.push({
        id,
        index: all.length,
        dir: join(this.#site.directory, id),
        host,
        address: listen.client,
        port,
        listen,
        shownPort: port,
        shown: listen,
        all,
        generation: 0,
        joins: false,
        members: all,
        get others() {
          return all.filter((node) => node.id !== id)
        },
        options: this.#options.options as DefinedNode['options'], // A plan has only such values.
      })
    }
    return {
      nodes: all,
      open({ address }) {
        const client = http(address)
        return { client: Promise.resolve(client), close: client.close }
      },
    }
  }

  status(node: NodeId, timeoutMs: number, done: (status: NodeStatus | undefined) => void): void {
    void this.#send(node, { method: 'GET', path: '/status', body: undefined }, AbortSignal.timeout(timeoutMs)).then(
      (answer) => done(typeof answer === 'string' ? undefined : parseStatus(node, answer)),
    )
  }

  addresses(): Readonly<Record<NodeId, string>> {
    const { nodes, ports } = this.#site
    // The port of the proxy, if faults can cut the clients off.
    const portOf = (node: NodeId): number | undefined => ports[node]?.clients ?? this.#options.ports[node]?.client
    return Object.fromEntries(nodes.map((node) => [node, `http://${host}:${portOf(node)}`]))
  }

  /** Open requests end as `reset` soon after. */
  close(): void {
    void this.#agent.destroy()
  }

  #configFor(id: NodeId, incarnation: number): NodeConfig {
    const { program, ports, seed } = this.#options
    const options = this.#upgraded.get(id) ?? this.#options.options
    const { directory, log, nodes, ports: proxies } = this.#site
    return {
      program,
      setup: { id, nodes, ...this.members.identityOf(id), addresses: this.addresses(), options },
      directory: join(directory, id),
      clientListen: { host, port: ports[id]?.client ?? 0 },
      peerListen: { host, port: ports[id]?.peer ?? 0 },
      peers: Object.fromEntries(nodes.map((node) => [node, { host, port: proxies[node]?.[id] ?? 0 }])),
      seed,
      incarnation,
      traceFile: join(dirname(log(id)), `${id}${traceSuffix}`),
    }
  }

  /** Only a refused connection proves that the request was never sent. A request is never sent twice. */
  async #send(node: NodeId, { method, path, body }: ApiRequest, signal: AbortSignal): Promise<ApiAnswer | Unreachable> {
    const content = body !== undefined && {
      body: JSON.stringify(body),
      headers: { 'content-type': 'application/json' },
    }
    try {
      const answer = await this.#agent.request({
        origin: this.addresses()[node] ?? '',
        method,
        path,
        signal,
        ...content,
      })
      // An incomplete answer counts as a missing one: neither shows whether the request took effect.
      return { status: answer.statusCode, body: (await answer.body.json()) as ApiAnswer['body'] }
    } catch (error) {
      if (error instanceof Error && error.name === 'TimeoutError') return 'timeout'
      return error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED' ? 'refused' : 'reset'
    }
  }
}
