/** Finds mistakes in the commands of a definition before a run begins. It also runs its builds. */
import { createRequire } from 'node:module'
import { DefinitionError } from '../../base/definition-error.ts'
import { warn } from '../../base/warnings.ts'
import { described } from '../../interfaces/user-code.ts'
import { checksOf, isInstalled } from '../check-definition.ts'
import type { DefinedNode, SystemDefinition } from '../definition.ts'
import { assignPorts, definedNodes, servingNodes } from '../nodes.ts'
import { nativeWords } from './go/native.ts'
import { type NodeCommand, startOf } from './node-start.ts'
import { withoutVariables } from './scripts/leading-variables.ts'

/** Calls the functions that describe a node, and looks for the commands, packages and ports that it names. */
export function checkCommands(
  definition: Pick<
    SystemDefinition,
    'ports' | 'hostname' | 'files' | 'start' | 'ready' | 'servesClients' | 'install' | 'packages' | 'members'
  >,
  options: DefinedNode['options'],
  count: number,
): void {
  const missing = definition.packages?.filter((name) => !isPackage(name)) ?? []
  if (missing.length > 0) {
    throw new DefinitionError(`a package that it needs is not installed. Install it: npm install ${missing.join(' ')}`)
  }
  const ids = Array.from({ length: count }, (_none, at) => `n${at + 1}`)
  const ports = assignPorts(definition, ids)
  const nodes = described('hostname', () => definedNodes({ definition, directory: '/', ports, shared: {}, options }))
  described('servesClients', () => servingNodes(definition, nodes))
  for (const node of nodes) {
    described('files', () => definition.files?.(node))
    const given = described('start', () => definition.start(node))
    const { commands, warnings } = startOf(definition, node, given)
    warnings.forEach(warn)
    for (const [name, command] of Object.entries(commands)) {
      const file = programIn({ ...command, words: nativeWords(command) })
      if (file !== undefined && !isInstalled(file)) {
        const { install } = definition
        const advice = install && `. Install it: ${install}`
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
  if (definition.members === undefined) return
  // A node that joins may have another script, which must be built and checked before the run.
  const roster = { generations: new Map([['n1', 1]]) }
  const [joining] = definedNodes({ definition, directory: '/', ports, shared: {}, options, roster })
  if (joining === undefined) return
  const { commands } = described('start', () => startOf(definition, joining))
  Object.values(commands).forEach(nativeWords)
}

/** Returns `undefined` if a flag of `env`, or the command's own `PATH`, decides which program runs. */
function programIn({ env, words }: NodeCommand): string | undefined {
  if (words[0] !== 'env') return words[0]
  const inner = withoutVariables(words)
  const [file] = inner.words
  return file?.startsWith('-') || 'PATH' in { ...env, ...inner.env } ? undefined : file
}

function isPackage(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(name)
    return true
  } catch {
    return false
  }
}
