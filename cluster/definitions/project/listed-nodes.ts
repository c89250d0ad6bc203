/**
 * Finds the size of the cluster that a definition has written out, as in `--peers n1,n2,n3` or `{all.2.shown.raft}`.
 * A further node would be a stranger to the others, and would make a correct store look stuck.
 */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import type { DefinedNode, SystemDefinition } from '../definition.ts'
import { assignPorts, definedNodes, fixedPorts } from '../nodes.ts'
import { startOf } from './node-start.ts'
import { WaitInterrupted } from './turns/wait-limit.ts'

const mostNodes = 9
const maxConfigurationSize = 65_536

/** Returns `undefined` if the definition fits any number of nodes. `usual` is its default number. */
export function listedNodes(definition: SystemDefinition, options: DefinedNode['options'], usual: number) {
  const count = [...Array(fixedPorts(definition)[0]?.length ?? mostNodes).keys()].map((at) => at + 1)
  for (const size of count.reverse()) {
    const nodes = describedNodes(definition, options, size)
    if (nodes === undefined) continue
    if (size < mostNodes) return size
    const last = lastNamed(nodes)
    // One or two names are often only the contacts through which any number of nodes join.
    return last < mostNodes && last >= Math.max(2, Math.min(3, usual)) ? last : undefined
  }
  return undefined
}

interface Described {
  readonly node: DefinedNode
  /** The names and numbers in its commands and files. */
  readonly tokens: readonly string[]
}

/** Returns `undefined` if the definition cannot describe so many nodes. A run reports why. */
function describedNodes(
  definition: SystemDefinition,
  options: DefinedNode['options'],
  size: number,
): Described[] | undefined {
  const ids = Array.from({ length: size }, (_none, at) => `n${at + 1}`)
  try {
    const ports = assignPorts(definition, ids, (count) => Array.from({ length: count }, (_none, at) => 61_231 + at))
    return definedNodes({ definition, directory: '/', ports, shared: {}, options }, '127.61.23.').map((node) => {
      // Throws if a list has no element for this node.
      const { commands, files } = startOf(definition, node)
      const words = Object.values(commands).flatMap((command) => [
        ...command.words,
        ...Object.values(command.env ?? {}),
      ])
      const texts = [...words, ...Object.values(definition.files?.(node) ?? {})]
      return {
        node,
        tokens: [...texts, ...[...words, ...files.values()].map(configurationIn)].join(' ').split(/[^\w.-]+/),
      }
    })
  } catch (error) {
    if (error instanceof WaitInterrupted) throw error
    return undefined
  }
}

/** The contents of the configuration file that a word names. */
function configurationIn(word: unknown): string {
  const path = String(word).replace(/^-[\w-]+=/, '')
  const isFile =
    isAbsolute(path) && /\.(json|ya?ml|toml|conf|cfg|ini|txt|properties|env)$/.test(path) && existsSync(path)
  return isFile && statSync(path).size <= maxConfigurationSize ? readFileSync(path, 'utf8') : ''
}

/** The number of the last node that another node knows, or 0. */
function lastNamed(nodes: readonly Described[]): number {
  const [before = [], last = []] = nodes.slice(-2).map(({ tokens }) => tokens)
  // With `--id node{number}`, the name of each node stands where only the last one has `node9`.
  const places = last.flatMap((token, at) => (token.length > 2 && !before.includes(token) ? at : []))
  const isNamed = ({ node, tokens }: Described): boolean => {
    const ports = Object.values(node.port).map(String)
    const names = [node.id, node.hostname, node.host, ...ports, ...places.flatMap((at) => tokens[at] ?? [])]
    const isShared = (name: string): boolean => nodes.every((each) => Object.values(each.node.port).includes(+name))
    const own = names.filter((name) => name !== undefined).filter((name) => !isShared(name))
    return nodes.some((other) => other.node !== node && own.some((name) => other.tokens.includes(name)))
  }
  return nodes.findLast(isNamed)?.node.number ?? 0
}
