/** Finds mistakes in a definition before a run begins. */
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { DefinitionError } from '../base/definition-error.ts'
import { isObject, problemOf, unknownFields } from '../base/schema.ts'
import { nearest } from '../base/usage.ts'
import { described } from '../interfaces/user-code.ts'
import type { MaelstromDefinition, ReadyCheck, SystemDefinition } from './definition.ts'
import { commandFields } from './fields.ts'
import { fixedPorts } from './nodes.ts'
import { clusterSchema, maelstromSchema, systemSchema } from './schema.ts'

/** Checks the form of a definition, as far as it can be seen without starting anything. Throws a `DefinitionError`. */
export function checkDefinition(value: unknown): asserts value is SystemDefinition | MaelstromDefinition {
  checkForm(value)
}

/** The same for a definition of any kind, also that of a running cluster. */
export function checkForm(value: unknown): void {
  const problem = described('a getter', () => problemOf(schemaOf(value), value, 'the definition'))
  // A misspelled name may be the reason why a field is missing.
  if (problem !== undefined) throw new DefinitionError([problem, ...definitionWarnings(value)].join('\n'))
  const { options = {}, upgrade, vary } = value as Pick<SystemDefinition, 'options' | 'upgrade' | 'vary'>
  const known = Object.keys(options)
  for (const [field, given] of Object.entries({ vary, upgrade })) {
    const unknown = Object.keys(given?.options ?? {}).find((name) => !known.includes(name))
    if (unknown === undefined) continue
    const advice = known.length === 0 ? 'the definition has no options' : `did you mean '${nearest(unknown, known)}'?`
    throw new DefinitionError(`${field}.options.${unknown} is not in options; ${advice}`)
  }
  if (schemaOf(value) === systemSchema) checkFixedPorts(value as SystemDefinition)
}

function checkFixedPorts(definition: SystemDefinition): void {
  const lists = fixedPorts(definition)
  const count = lists[0]?.length
  if (count === undefined) return
  if (lists.some(({ length }) => length !== count))
    throw new DefinitionError('the lists in ports differ in length; expected one number for each node in each list')
  const { defaults, hosts, minNodes, nodes, ports, vary } = definition
  const repeated = Object.values(ports)
    .flat()
    .find((port, at, all) => all.indexOf(port) < at)
  if (repeated !== undefined)
    throw new DefinitionError(
      `ports has ${repeated} twice; expected different numbers. For a port that is the same on all nodes, write one number instead of a list`,
    )
  if (hosts === false) throw new DefinitionError('lists in ports need namespaces, which `hosts: false` turns off')
  const sizes = { nodes, minNodes, 'defaults.nodes': defaults?.nodes, 'vary.nodes': vary?.nodes }
  for (const [field, size = 0] of Object.entries(sizes)) {
    const most = Math.max(...[size].flat())
    if (most > count) throw new DefinitionError(`${field} asks for ${most} nodes, but ports has numbers for ${count}`)
  }
}

/** Unknown fields are no errors, because the functions of a definition may use them through `this`. */
export function definitionWarnings(value: unknown): string[] {
  const unknown = unknownFields(schemaOf(value), value, 'the definition').map(
    ({ field, owner, similar }) =>
      `The unknown field '${field}' of ${owner} is ignored. Did you mean '${jepsenNames.get(field) ?? similar}'?`,
  )
  const isUnused = isObject(value) && isObject(value.audit) && value.protocol === undefined
  const unused = isUnused ? ['The field audit is ignored without `protocol: raft`.'] : []
  return [...unknown, ...unused]
}

const jepsenNames = new Map([['nemesis', 'faults']])

/** Whether a definition describes a cluster that already runs, even if its fields are wrong. */
export function describesCluster(value: unknown): boolean {
  if (!isObject(value) || 'start' in value || describesMaelstrom(value)) return false
  const hasAddresses = value.nodes !== undefined && typeof value.nodes !== 'number'
  return hasAddresses || Object.keys(commandFields).some((name) => name in value)
}

/** Whether a definition describes a program for Maelstrom, even if its fields are wrong. */
export function describesMaelstrom(value: unknown): value is Pick<MaelstromDefinition, 'protocol'> {
  if (!isObject(value) || value.protocol === undefined || value.protocol === 'raft') return false
  // With a misspelled protocol, the other fields show which kind of definition was meant.
  return value.protocol === 'maelstrom' || !('operations' in value)
}

function schemaOf(value: unknown) {
  if (describesCluster(value)) return clusterSchema
  return describesMaelstrom(value) ? maelstromSchema : systemSchema
}

/** The checks of the process with this name, or that it accepts connections on all ports of the node. */
export function checksOf(
  { ports, ready }: Pick<SystemDefinition, 'ports' | 'ready'>,
  name: string,
): readonly ReadyCheck[] {
  if (ready === undefined) return name === '' ? Object.keys(ports).map((port) => ({ port })) : []
  if (name === '') return [ready as ReadyCheck]
  const check = (ready as Readonly<Record<string, ReadyCheck>>)[name]
  return check === undefined ? [] : [check]
}

export function isInstalled(command: string): boolean {
  if (command.includes('/')) return true // Relative to the node's directory, which does not exist yet.
  return (process.env.PATH ?? '').split(delimiter).some((directory) => {
    try {
      accessSync(join(directory, command), constants.X_OK)
      return true
    } catch {
      return false
    }
  })
}
