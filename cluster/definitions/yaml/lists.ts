/** The field `lists` of a definition in YAML: the user's own placeholders, which have a value for each node. */
import * as v from 'valibot'
import { fill, fillWords, Words } from '../../base/placeholders.ts'
import { described, isObject, object, record, scalar } from '../../base/schema.ts'
import { warn } from '../../base/warnings.ts'
import { words } from '../command-words.ts'
import type { DefinedNode } from '../definition.ts'

export type Lists = v.InferOutput<typeof lists>

const element = v.union([v.string(), v.array(scalar)], 'a string, or a list of words')

const byPosition = object({
  first: described('The words for the first node, unless it was wiped. Default: no word.', v.optional(element)),
  others: described(
    'The words for all other nodes, which may need startsInOrder. Default: no word.',
    v.optional(element),
  ),
})

export const lists = record(
  v.union([...element.options, byPosition], 'a string, a list of words, or an object with first and others'),
)

/**
 * Adds each list as a property of all nodes: with `sites: '{id}=http://{shown.http}'`, `{all.sites}` is the whole list. Also
 * adds `seen`, which is `listen` for this node and `shown` for the others. A function in TypeScript can make that choice itself.
 */
export function withLists(node: DefinedNode, given: Lists | null | undefined): object {
  const entries = Object.entries(given ?? {})
  const add = (each: DefinedNode): object => {
    const [seen, seenPort] = each.id === node.id ? [each.listen, each.port] : [each.shown, each.shownPort]
    const viewed = { ...each, seen, seenPort }
    return { ...viewed, ...Object.fromEntries(entries.map(([name, list]) => [name, valueFor(viewed, list)])) }
  }
  const members = 'members' in (given ?? {}) ? {} : { members: (node.members ?? node.all).map(add) }
  return { ...add(node), ...members, all: node.all.map(add), others: node.others.map(add) }
}

/** Flags that are joined by commas are almost certainly meant to be repeated. */
export function warnOfJoinedFlags(command: readonly string[], given: Lists | null | undefined): void {
  for (const word of command) {
    const [, name = ''] = /^\{(?:all|others|members)\.([\w-]+)\}$/.exec(word) ?? []
    const list = given?.[name]
    if (typeof list !== 'string' || !/^--?[a-z]/i.test(list)) continue
    const words = list.split(/\s+/).map((each) => `'${each.replaceAll("'", "''")}'`)
    warn(
      `In the definition, ${word} is one word, joined by commas. To repeat the flag, write \`${name}: [${words.join(', ')}]\` in lists.`,
    )
  }
}

function valueFor(node: DefinedNode, list: Lists[string]): string | Words {
  if (typeof list === 'string') return fill(list, node)
  if (!isObject(list)) return new Words(fillWords(list.map(String), node))
  // A wiped first node would bootstrap a second cluster.
  const own = (node.index === 0 && !node.joins ? list.first : list.others) ?? []
  return valueFor(node, typeof own === 'string' ? words(own) : own)
}
