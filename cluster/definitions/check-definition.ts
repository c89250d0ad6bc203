/** Finds mistakes in a definition before a run begins. */
import { accessSync, constants } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { DefinitionError } from '../definition-error.ts'
import type {
  CommandLine,
  DefinedNode,
  LogEventName,
  MaelstromDefinition,
  ReadyCheck,
  SystemDefinition,
} from './definition.ts'
import { fieldsOf } from './fields.ts'
import { assignPorts, definedNodes, servingNodes } from './nodes.ts'
import { varyField } from './vary.ts'

/** Checks the form of a definition, as far as it can be seen without starting anything. Throws a `DefinitionError`. */
export function checkDefinition(value: unknown): asserts value is SystemDefinition | MaelstromDefinition {
  const definition = fieldsOf(value, 'the definition')
  definition.function('start')
  varyField(definition)
  const protocol = definition.any('protocol')
  if (protocol === 'maelstrom') return
  if (protocol !== undefined) {
    throw new DefinitionError(`protocol is ${JSON.stringify(protocol)}; expected 'maelstrom', or no protocol`)
  }
  const ports = definition.scalars('ports')
  const areNumbered = typeof Object.values(ports)[0] === 'number'
  for (const [name, use] of Object.entries(ports)) {
    const isValid = areNumbered ? isPort(use) : portUses.some((known) => known === use)
    if (!isValid) {
      const expected = areNumbered ? 'a port, because the first one has a number' : `one of ${portUses.join(', ')}`
      throw new DefinitionError(`ports.${name} is ${JSON.stringify(use)}; expected ${expected}`)
    }
  }
  if (!areNumbered && !Object.values(ports).some((use) => use === 'clients' || use === 'both')) {
    throw new DefinitionError("ports has no port for clients; expected one that is 'clients' or 'both'")
  }
  definition.function('connect')
  const operations = definition.fields('operations')
  operations.refuseUnknown(operationNames)
  operations.function(operations.has('enqueue') ? 'dequeue' : 'read')
  const known = operationNames.filter((name) => operations.has(name))
  for (const name of known) operations.function(name)
  for (const name of ['servesClients', 'leads', 'group', 'applied', 'isolation']) {
    if (definition.has(name)) definition.function(name)
  }
  for (const [name, pattern] of Object.entries(definition.any('logEvents') ?? {})) {
    if (!logEventNames.some((known) => known === name)) {
      throw new DefinitionError(`logEvents.${name} is unknown; expected one of ${logEventNames.join(', ')}`)
    }
    if (!(pattern instanceof RegExp)) {
      throw new DefinitionError(`logEvents.${name} is ${JSON.stringify(pattern)}; expected a regular expression`)
    }
  }
  if (known.length === 1) {
    throw new DefinitionError('operations has only read; expected also write, cas, append or add')
  }
}

const portUses = ['clients', 'peers', 'both'] satisfies SystemDefinition['ports'][string][]
const logEventNames: readonly LogEventName[] = [
  'leader-elected',
  'leader-deposed',
  'snapshot-taken',
  'snapshot-installed',
]

export const operationNames = [
  'read',
  'write',
  'cas',
  'delete',
  'append',
  'txn',
  'add',
  'enqueue',
  'dequeue',
  'echo',
] as const

/** Calls the functions that describe a node, and looks for the commands, packages and ports that it names. */
export function checkCommands(
  definition: Pick<SystemDefinition, 'ports' | 'files' | 'start' | 'ready' | 'servesClients' | 'install' | 'packages'>,
  options: DefinedNode['options'],
  count: number,
): void {
  const missing = definition.packages?.filter((name) => !isPackage(name)) ?? []
  if (missing.length > 0) {
    throw new DefinitionError(`a package that it needs is not installed. Install it: npm install ${missing.join(' ')}`)
  }
  const ids = Array.from({ length: count }, (_none, at) => `n${at + 1}`)
  const ports = assignPorts(definition, ids)
  const nodes = definedNodes({ definition, directory: '/', ports, shared: {}, options })
  described('servesClients', () => servingNodes(definition, nodes))
  for (const node of nodes) {
    described('files', () => definition.files?.(node))
    for (const [name, command] of Object.entries(described('start', () => commandsOf(definition.start(node))))) {
      const what = name === '' ? 'start' : `start.${name}`
      if (!Array.isArray(command)) throw new DefinitionError(`${what} is not a list of words`)
      for (const [at, word] of command.entries()) {
        if (typeof word === 'string' || typeof word === 'number') continue
        throw new DefinitionError(`word ${at + 1} of ${what} is ${word}: ${command.slice(0, at + 1).join(' ')}`)
      }
      const [file = ''] = command
      if (!isInstalled(String(file))) {
        const { install } = definition
        const advice = /^\w+=/.test(String(file))
          ? '. No shell runs it: write `env` before variables'
          : install && `. Install it: ${install}`
        throw new DefinitionError(`the command '${file}' is not installed${advice ?? ''}`)
      }
      for (const check of checksOf(definition, name)) {
        if (typeof check === 'function') continue
        const port = 'http' in check ? check.http : 'say' in check ? check.say : check.port
        if (Object.hasOwn(definition.ports, port)) continue
        throw new DefinitionError(`ready names the port '${port}', which is not in ports`)
      }
    }
  }
}

/** Calls a function of the definition. Its exceptions are mistakes of the definition, not of the tester. */
function described<Result>(name: string, call: () => Result): Result {
  try {
    return call()
  } catch (cause) {
    if (cause instanceof DefinitionError) throw cause
    const [text, place = ''] = (cause instanceof Error ? (cause.stack ?? cause.message) : String(cause)).split('\n')
    throw new DefinitionError(`${name} threw ${text} ${place.trim()}`.trim(), { cause })
  }
}

/** Several processes have names; a single one has the name ''. */
export function commandsOf(start: ReturnType<SystemDefinition['start']>): Readonly<Record<string, CommandLine>> {
  return Array.isArray(start) ? { '': start } : (start as Readonly<Record<string, CommandLine>>)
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

function isPackage(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(name)
    return true
  } catch {
    return false
  }
}

function isPort(value: unknown): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value > 0 && value < 65_536
}
