/** The names under which nodes find each other, and the advice for a name that no node has. */

import { DefinitionError } from '../base/definition-error.ts'
import type { DefinedNode } from '../interfaces/defined-node.ts'
import { describeValue } from '../interfaces/user-code.ts'

/** The address of each name, in lower case. */
export type HostTable = ReadonlyMap<string, string>

type Named = Pick<DefinedNode, 'hostname' | 'id'>

/** The host name of a node, and its id unless that is a host name too. */
export function hostNamesOf({ id, hostname = id }: Named, all: readonly Named[]): string[] {
  const isTaken = id === hostname || all.some((node) => node.hostname?.toLowerCase() === id)
  return isTaken ? [hostname] : [hostname, id]
}

export function hostnamesOf(nodes: readonly Named[]): string[] {
  return nodes.map(({ id, hostname = id }) => hostname)
}

export function hostTable(nodes: readonly (Named & Pick<DefinedNode, 'host'>)[]): HostTable {
  return new Map(nodes.flatMap((node) => hostNamesOf(node, nodes).map((name) => [plainName(name), node.host])))
}

/** Lookups ignore the case of a name, and a final dot. */
export function plainName(name: string): string {
  return name.toLowerCase().replace(/\.$/, '')
}

/** Linux limits the name of a machine to 64 characters. Resolvers read a name of digits and dots as an address. */
const validName = /^(?=.{1,64}$)(?![\d.]+$)\w[\w-]*(\.\w[\w-]*)*$/

/** Throws a `DefinitionError` unless each node has its own valid name. */
export function checkHostNames(nodes: readonly Named[]): void {
  const owners = new Map<string, string>()
  for (const { hostname, id } of nodes) {
    const given = `hostname is ${describeValue(hostname)} for ${id}`
    if (typeof hostname !== 'string' || !validName.test(hostname) || /(^|\.)localhost$/i.test(hostname))
      throw new DefinitionError(`${given}; expected a name such as raft-1, without a port, and not localhost`)
    const owner = owners.get(plainName(hostname))
    if (owner !== undefined)
      throw new DefinitionError(`${given} and for ${owner}; expected a name for each node, as with 'raft-{number}'`)
    owners.set(plainName(hostname), id)
  }
}

/** Whether a name looks like that of a service in a compose file, and not like a server on the internet. */
export function mayNameNode(name: string): boolean {
  return !name.includes('.') || /^[^.]*\d|\.(local|internal|svc)$/.test(name)
}

/** A clause about names that were looked up in vain. */
export function unknownHosts(names: readonly string[], known: readonly string[]): string {
  const hosts = names.length === 1 ? 'host' : 'hosts'
  return `the unknown ${hosts} ${names.join(', ')} (the nodes are ${known.join(', ')})`
}

/** An instruction that makes these names resolve. `known` are the host names of the nodes. */
export function hostnameAdvice(unknown: readonly string[], known: readonly string[]): string {
  const numbered = unknown.filter((name) => mayNameNode(name) && nodeNumber.test(name))
  const [name = ''] = numbered
  const patternOf = (each: string): string => each.replace(nodeNumber, '{number}')
  const numbers = numbered.filter((each) => patternOf(each) === patternOf(name)).map(numberIn)
  const isKnown = known.some((each) => patternOf(plainName(each)) === patternOf(name))
  if (numbers.length === 0) {
    const named = "`hostname: 'raft-{number}'` or `hostname: [alpha, beta, gamma]`"
    return `name the nodes in the definition, as with ${named}. Only real processes with \`hosts: false\` reach a server outside the system`
  }
  if (numbers.includes(0)) return `write \`hostname: '${name.replace(nodeNumber, '{index}')}'\` in the definition`
  const most = Math.max(...numbers)
  if (!isKnown || most <= known.length) return `write \`hostname: '${patternOf(name)}'\` in the definition`
  return `write \`nodes: ${most}\` in the definition, or correct its \`hostname\``
}

/** The last number in the first part of a name, without its leading zeros. */
const nodeNumber = /(?<=^[^.]*)(?:[1-9]\d*|0)(?=[^\d.]*(?:\.|$))/

function numberIn(name: string): number {
  return Number(nodeNumber.exec(name)?.[0])
}
