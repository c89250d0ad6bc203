/** The definition of a cluster that already runs: its addresses, and commands for what the tester may do to its nodes. */

import { DefinitionError } from '../../base/definition-error.ts'
import { isObject } from '../../base/schema.ts'
import { checkForm, describesCluster } from '../../definitions/check-definition.ts'
import { commandFor } from '../../definitions/command-words.ts'
import type {
  DefinedNode,
  DefinitionFor,
  Operations,
  SystemDefinition,
  TypedDefinition,
  Untyped,
} from '../../definitions/definition.ts'
import type { ClusterCommands } from '../../definitions/fields.ts'
import { clusterSchema } from '../../definitions/schema.ts'
import { parseText, readFields } from '../../definitions/yaml/read-fields.ts'
import { clusterFile } from '../../definitions/yaml/schema.ts'
import { clientFields, generalFields } from '../../definitions/yaml/template.ts'
import type { TxnPart } from '../../interfaces/operation.ts'
import type { NodeId } from '../../interfaces/system.ts'
import type { WorkloadSpec } from '../../interfaces/workload-spec.ts'

export type { ClusterCommands }

type ClientSide<Client> = Omit<
  SystemDefinition<Client>,
  | 'nodes'
  | 'minNodes'
  | 'ports'
  | 'files'
  | 'start'
  | 'startsInOrder'
  | 'ready'
  | 'logEvents'
  | 'packages'
  | 'needs'
  | 'members'
>

export interface ClusterDefinition<Client = unknown> extends ClientSide<Client>, ClusterCommands {
  /** The address of each node for clients, by the name of the node: `{ a: '10.0.0.1:2379' }`. */
  readonly nodes: Readonly<Record<NodeId, string>>
  /** The working directory of the commands. Default: that of the definition's file, otherwise the current one. */
  readonly directory?: string
}

/** Returns the definition unchanged. Its types check a definition while you write it. */
export function defineCluster<Client, const Workloads extends readonly WorkloadSpec[]>(
  definition: DefinitionFor<ClusterDefinition<Client>, Client, Workloads>,
): TypedDefinition<ClusterDefinition<Client>, Client, Workloads>
export function defineCluster<Client>(definition: ClusterDefinition<Client> & Untyped): ClusterDefinition<Client>
// The first overload is repeated for its errors, as in `defineSystem`.
export function defineCluster<Client, const Workloads extends readonly WorkloadSpec[]>(
  definition: DefinitionFor<ClusterDefinition<Client>, Client, Workloads>,
): TypedDefinition<ClusterDefinition<Client>, Client, Workloads>
export function defineCluster(definition: object): object {
  return definition
}

export const commandNames = ['kill', 'restart', 'pause', 'resume', 'cut', 'heal', 'logs'] as const

export function isCluster(definition: unknown): definition is ClusterDefinition {
  return describesCluster(definition)
}

/** Reads a definition in YAML or JSON. Returns `undefined` if it starts its nodes. */
export function clusterTemplate(text: string, directory: string, file?: string): ClusterDefinition | undefined {
  const given = parseText(text)
  if (!describesCluster(given)) return undefined
  if (isObject(given) && 'members' in given) {
    throw new DefinitionError('members needs `start`, because faultline cannot wipe the nodes of a running cluster')
  }
  const fields = readFields(clusterFile, text, clusterSchema)
  const definition = {
    ...generalFields(fields),
    // `clientFields` reads the scheme.
    nodes: Object.fromEntries(
      Object.entries(fields.nodes).map(([id, url]) => [id, url.replace(/^https?:\/\/|\/$/g, '')]),
    ),
    ...clientFields(fields, directory, file),
    ...Object.fromEntries(commandNames.flatMap((name) => (name in fields ? [[name, fields[name]]] : []))),
  }
  if (!fields.client) refuseSharedObjects(fields.operations)
  return definition as ClusterDefinition // Only the functions of this definition use its clients.
}

/** Without the key of the run, an operation would read or change what others have stored. */
function refuseSharedObjects(operations: object): void {
  for (const [name, operation] of Object.entries(operations)) {
    if (/\{key[|}]/.test(JSON.stringify(operation))) continue
    throw new DefinitionError(`operations.${name} has no {key}, so it would touch data that is already in the cluster`)
  }
}

/** Throws a `DefinitionError` for a mistake that shows without asking the nodes. */
export function checkCluster(definition: ClusterDefinition): void {
  checkForm(definition)
  const [node] = clusterNodes(
    definition,
    Object.fromEntries(Object.keys(definition.options ?? {}).map((name) => [name, '0'])),
  )
  const more: Partial<Record<(typeof commandNames)[number], object>> = {
    cut: { other: node },
    heal: { other: node },
    logs: { start: '' },
  }
  for (const name of commandNames) if (definition[name]) commandFor(definition[name], { ...node, ...more[name] })
  const own = (definition.faults ?? []).flatMap((fault) =>
    'code' in fault ? Object.values(fault.code.commands ?? {}) : [],
  )
  for (const command of own) if (command) commandFor(command, { ...node })
}

/** The same clients, for functions that work with any system. */
export function asSystem(definition: ClusterDefinition): SystemDefinition {
  return { ...definition, nodes: Object.keys(definition.nodes).length, ports: { client: 'clients' }, start: () => [] }
}

type KeyedOperation = (client: unknown, key: string, ...values: readonly unknown[]) => unknown

/** Gives all keys of a run a prefix, so that it neither reads nor changes what other clients have stored. */
export function withPrefix(definition: SystemDefinition, prefix: string): SystemDefinition {
  const { echo, txn, ...keyed } = definition.operations
  const prefixed = Object.entries(keyed as Readonly<Record<string, KeyedOperation>>).map(([name, operation]) => [
    name,
    (client: unknown, key: string, ...values: readonly unknown[]) => operation(client, `${prefix}${key}`, ...values),
  ])
  const operations: Operations<unknown> = {
    ...Object.fromEntries(prefixed),
    ...(echo && { echo }),
    ...(txn && {
      async txn(client, parts) {
        const answers = await txn(
          client,
          parts.map((part) => renamed(part, `${prefix}${part[1]}`)),
        )
        return answers.map((part) => renamed(part, part[1].slice(prefix.length)))
      },
    }),
  }
  return { ...definition, operations }
}

function renamed([f, , value]: TxnPart, key: string): TxnPart {
  return f === 'r' ? [f, key, value] : [f, key, value]
}

export function clusterNodes({ nodes }: ClusterDefinition, options: DefinedNode['options']): DefinedNode[] {
  const all: DefinedNode[] = []
  for (const [id, address] of Object.entries(nodes)) {
    const [, host = '', digits = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? []
    const [port, listen] = [{ client: Number(digits) }, { client: address }]
    const known = {
      id,
      index: all.length,
      number: all.length + 1,
      dir: '',
      host,
      address,
      port,
      listen,
      shownPort: port,
      shown: listen,
    }
    all.push({
      ...known,
      generation: 0,
      joins: false,
      members: all,
      all,
      get others() {
        return all.filter((node) => node.id !== id)
      },
      options,
    })
  }
  return all
}
