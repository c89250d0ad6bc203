/** Builds the view of a node that the functions of a definition get. */
import { randomInt } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DefinitionError } from '../base/definition-error.ts'
import type { NodeId } from '../interfaces/system.ts'
import { freePorts } from '../machine/network/free-ports.ts'
import type { NodePorts, SharedPort } from '../machine/network/links.ts'
import { isListening } from '../machine/network/socket-table.ts'
import type { DefinedNode, SystemDefinition } from './definition.ts'
import { checkHostNames } from './host-names.ts'

/** Creates the directory of a node, and the files of its definition that are not there yet. Returns their names. */
export function prepareDirectory(definition: SystemDefinition, node: DefinedNode): string[] {
  mkdirSync(node.dir, { recursive: true })
  const missing = Object.entries(definition.files?.(node) ?? {}).filter(([name]) => !existsSync(join(node.dir, name)))
  for (const [name, text] of missing) {
    const path = join(node.dir, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
  }
  return missing.map(([name]) => name)
}

export function nodeNamed(id: NodeId, nodes: readonly DefinedNode[]): DefinedNode {
  const node = nodes.find((each) => each.id === id)
  if (node === undefined) throw new Error(`there is no node ${id}`)
  return node
}

export const loopback = '127.0.0.1'

/** Whether the definition gives the numbers of its ports. Otherwise the tester chooses them. */
export function hasNumbers({ ports }: Pick<SystemDefinition, 'ports'>): boolean {
  return Object.values(ports).some((use) => typeof use !== 'string')
}

/** The ports at which the nodes find each other on localhost. Each list has one number for each node. */
export function fixedPorts({ ports }: Pick<SystemDefinition, 'ports'>): (readonly number[])[] {
  return Object.values(ports).filter((use) => typeof use === 'object')
}

export function hasFixedPorts(definition: Pick<SystemDefinition, 'ports'>): boolean {
  return fixedPorts(definition).length > 0
}

/** Gives each port without a number one that is free. */
export function assignPorts(
  definition: Pick<SystemDefinition, 'ports'>,
  nodes: readonly NodeId[],
  unused: (count: number) => number[] = freePorts,
): NodePorts {
  const uses = Object.entries(definition.ports)
  const free = unused(nodes.length * uses.length)
  const portsOf = (index: number) =>
    uses.map(([name, use]) => {
      if (typeof use === 'string') return [name, free.pop()]
      return [name, typeof use === 'number' ? use : use[index]]
    })
  return Object.fromEntries(nodes.map((node, index) => [node, Object.fromEntries(portsOf(index))]))
}

/** The name of the port at which clients connect. */
export function clientPort({ ports }: Pick<SystemDefinition, 'ports'>): string {
  return Object.entries(ports).find(([, use]) => use !== 'peers')?.[0] ?? ''
}

/** The ports that need a proxy, because other nodes connect to them. */
export function sharedPorts(definition: SystemDefinition, ports: NodePorts): SharedPort[] {
  return Object.entries(ports).flatMap(([node, byName]) =>
    Object.entries(byName)
      .filter(([name]) => definition.ports[name] === 'peers' || definition.ports[name] === 'both')
      .map(([name, target]) => ({ node, name, target })),
  )
}

/** The nodes that clients send requests to. Throws a `DefinitionError` if there is none. */
export function servingNodes(
  { servesClients }: Pick<SystemDefinition, 'servesClients'>,
  nodes: readonly DefinedNode[],
): readonly DefinedNode[] {
  const serving = nodes.filter((node) => servesClients?.(node) ?? servesClients === undefined)
  if (serving.length > 0) return serving
  throw new DefinitionError(`servesClients includes none of the nodes ${nodes.map(({ id }) => id).join(', ')}`)
}

export interface NodeViewOptions {
  readonly definition: Pick<SystemDefinition, 'hostname' | 'ports'>
  readonly directory: string
  readonly ports: NodePorts
  /** The ports of the proxies. */
  readonly shared: NodePorts
  readonly options: DefinedNode['options']
  /** Whether each node has its own network. Default: false. */
  readonly areHosts?: boolean
  /** Default: all nodes are members, and have bootstrapped the cluster. */
  readonly roster?: Roster
}

/** What has changed since the cluster was bootstrapped. The views of the nodes follow it. */
export interface Roster {
  /** Only of nodes that were wiped. */
  readonly generations: Map<NodeId, number>
  /** Absent until the members were listed. */
  members?: readonly NodeId[]
}

export interface NodeViews {
  /** For the processes and files of the nodes. */
  readonly inside: readonly DefinedNode[]
  /** For clients and commands on the tester's machine. */
  readonly outside: readonly DefinedNode[]
}

/**
 * The two views differ only with fixed ports, and with numbers that the tester cannot open on its machine. Outside, `port`,
 * `listen` and `address` are then free ports that lead to those of the node, and `shown` keeps the numbers.
 */
export function nodeViews(given: NodeViewOptions): NodeViews {
  const subnet = subnetFor(given)
  const inside = definedNodes(given, subnet)
  const needsOtherPorts =
    hasFixedPorts(given.definition) ||
    (given.areHosts && hasNumbers(given.definition) && inside.some(hasUnavailablePort))
  if (!needsOtherPorts) return { inside, outside: inside }
  const unnumbered = Object.fromEntries(Object.keys(given.definition.ports).map((name) => [name, 'both'] as const))
  const ports = assignPorts({ ports: unnumbered }, Object.keys(given.ports))
  return { inside, outside: definedNodes({ ...given, ports, shared: given.ports }, subnet) }
}

/** Only root may open the ports below this one. */
const firstUnprivilegedPort = 1024

function hasUnavailablePort({ host, port: ports }: DefinedNode): boolean {
  const isRoot = process.getuid?.() === 0
  return Object.values(ports).some((port) => (port < firstUnprivilegedPort && !isRoot) || isListening({ host, port }))
}

/** All addresses that begin with 127 belong to every machine. But many programs listen only at the first one. */
function subnetFor({ areHosts, definition }: NodeViewOptions): string | undefined {
  return areHosts || hasNumbers(definition) ? `127.${randomInt(1, 255)}.${randomInt(1, 255)}.` : undefined
}

export function definedNodes(given: NodeViewOptions, subnet = subnetFor(given)): DefinedNode[] {
  const { definition, directory, ports, shared, options, roster } = given
  const all: DefinedNode[] = []
  for (const [id, port] of Object.entries(ports)) {
    const shownPort = { ...port, ...shared[id] }
    const host = subnet === undefined ? loopback : `${subnet}${all.length + 1}`
    all.push({
      id,
      index: all.length,
      number: all.length + 1,
      dir: join(directory, id),
      host,
      hostname: id,
      port,
      listen: addressesOf(host, port),
      address: addressesOf(host, port)[clientPort(definition)] ?? '',
      shownPort,
      shown: addressesOf(host, shownPort),
      all,
      get others() {
        return all.filter((node) => node.id !== id)
      },
      get generation() {
        return roster?.generations.get(id) ?? 0
      },
      get joins() {
        return roster?.generations.has(id) ?? false
      },
      get members() {
        return all.filter((node) => roster?.members?.includes(node.id) ?? true)
      },
      options,
      steps: {},
    })
  }
  if (definition.hostname === undefined) return all
  for (const node of all) Object.assign(node, { hostname: definition.hostname(node) })
  checkHostNames(all)
  return all
}

/** The name that a node sees as that of its machine. Without `hostname` in the definition, the machine keeps its name. */
export function ownHostname(node: DefinedNode, definition: Pick<SystemDefinition, 'hostname'>): string | undefined {
  return definition.hostname && node.hostname
}

function addressesOf(host: string, ports: Readonly<Record<string, number>>): Record<string, string> {
  return Object.fromEntries(Object.entries(ports).map(([name, port]) => [name, `${host}:${port}`]))
}
