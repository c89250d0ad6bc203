/** Lists the small mistakes of a file with Stryker, in its algorithm and in its handling of errors. */
import { Instrumenter } from '@stryker-mutator/instrumenter'
import type { Edit } from '../edits.ts'

/**
 * - `algorithm`: a dropped statement or part of a condition, or a shifted comparison.
 * - `handler`: the same in a `catch` block or a check of an error, or an emptied `catch` block.
 * - `swallowed`: an empty `catch` block around a disk call whose error went to the caller.
 */
export type Kind = 'algorithm' | 'handler' | 'swallowed'

export interface Mutation {
  readonly kind: Kind
  readonly edit: Edit
}

interface Range {
  readonly start: number
  readonly end: number
}

interface Change extends Range {
  readonly replacement: string
}

/** The part of Babel's node that is needed here. */
interface SyntaxNode extends Range {
  readonly type: string
}

const silent = new Proxy({}, { get: () => () => false }) as ConstructorParameters<typeof Instrumenter>[0]
/** The switches of planted bugs, assertions and logging are no part of the algorithm. */
const incidental = /hasBug\(|^assert\b|^console\./
/** Code that runs only with a planted bug. */
const onlyWithBug = /^if \(hasBug\(|^catch .*\n *if \(!hasBug\(.* throw /
const checkOfError = /'error' in|storageError|bytesWritten|whenStored\(\)\)/

export async function mutationsOf(file: string, source: string): Promise<Mutation[]> {
  const textOf = ({ start, end }: Range): string => source.slice(start, end)
  const { nodes, conditions } = await parse(file, source)
  const ofType = (type: string): SyntaxNode[] => nodes.filter((node) => node.type === type)
  const catches = ofType('CatchClause')
  const isInCatch = (range: Range): boolean => catches.some((clause) => contains(clause, range))
  const isHandler = (range: Range): boolean => isInCatch(range) || checkOfError.test(textOf(range))
  const planted = [...ofType('IfStatement'), ...catches].filter((node) => onlyWithBug.test(textOf(node)))
  const isPlanted = (range: Range): boolean => planted.some((node) => contains(node, range))

  const statements = ofType('ExpressionStatement')
  const exits = [...ofType('ThrowStatement').filter(isInCatch), ...ofType('ReturnStatement').filter(isHandler)]
  const dropped = [...statements, ...exits].map((node) => ({ ...node, replacement: 'void 0' }))
  const small = [...dropped, ...conditions].filter((change) => !incidental.test(textOf(change)) && !isPlanted(change))
  const emptied = catches.map((clause) => ({ ...clause, replacement: 'catch {}' }))
  const diskCalls = source.includes("'node:fs")
    ? statements.filter((node) => /^await |^[\w.]*sync/i.test(textOf(node)))
    : []
  const swallowed = diskCalls
    .filter((node) => !isPlanted(node))
    .map((node) => ({ ...node, replacement: `try { ${textOf(node)} } catch {}` }))

  const as = (kind: Kind, changes: readonly Change[]): Mutation[] =>
    changes.map((change) => ({ kind, edit: { file, ...withContext(change, source) } }))
  return [
    ...as(
      'algorithm',
      small.filter((change) => !isHandler(change)),
    ),
    ...as('handler', [...small.filter(isHandler), ...emptied]),
    ...as('swallowed', swallowed),
  ]
}

/** Returns the nodes of the syntax tree, and Stryker's changes of conditions and comparisons. */
async function parse(file: string, source: string): Promise<{ nodes: SyntaxNode[]; conditions: Change[] }> {
  const nodes: SyntaxNode[] = []
  // Stryker drops only whole blocks, but it shows each node of the syntax tree to this hook.
  const shouldIgnore = (path: unknown): undefined => {
    const { type, start, end } = (path as { node: SyntaxNode }).node
    nodes.push({ type, start, end })
  }
  const { mutants } = await new Instrumenter(silent).instrument([{ name: file, content: source, mutate: true }], {
    plugins: null,
    legacyDecorators: false,
    excludedMutations: [],
    ignorers: [{ shouldIgnore }],
  })
  const lineStarts = [...source.matchAll(/^/gm)].map(({ index }) => index)
  const conditions: Change[] = []
  for (const { mutatorName, location, replacement } of mutants) {
    const [start = 0, end = 0] = [location.start, location.end].map((at) => (lineStarts[at.line] ?? 0) + at.column)
    const isShift = mutatorName === 'EqualityOperator' && isShifted(source.slice(start, end), replacement)
    if (isShift || mutatorName === 'ConditionalExpression') conditions.push({ start, end, replacement })
  }
  return { nodes, conditions }
}

function contains(outer: Range, inner: Range): boolean {
  return outer.start <= inner.start && inner.end <= outer.end
}

/** From `<` to `<=`, for example, and not to `>=`. */
function isShifted(original: string, replacement: string): boolean {
  const strict = (code: string): string => code.replace(/\s/g, '').replace(/([<>])=/g, '$1')
  return strict(original) === strict(replacement)
}

/** Takes whole lines, and as many before them as make the edit unique. It then survives edits elsewhere in the file. */
function withContext({ start, end, replacement }: Change, source: string): Omit<Edit, 'file'> {
  const until = source.indexOf('\n', end)
  let from = source.lastIndexOf('\n', start) + 1
  while (from > 1 && source.split(source.slice(from, until)).length > 2) from = source.lastIndexOf('\n', from - 2) + 1
  return { from: source.slice(from, until), to: source.slice(from, start) + replacement + source.slice(end, until) }
}
