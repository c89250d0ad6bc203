/** Tells kinds of responses apart by their status, shape and constant parts. No word and no field's name has a meaning here. */
import { anyNumber, anyText, type Outline, type Part, wordGap } from '../../../../workloads/clients/outlines.ts'
import type { Sample } from './samples.ts'

/** One entry of a condition such as `ok`. */
export interface Mark {
  readonly path: string
  /** As YAML. */
  readonly expected: string
  fits(part: Part | undefined): boolean
}

/** Successes may begin with so many different words, such as `CREATED` and `UPDATED`. */
const maxAlternatives = 3

export function hasMarks({ outline }: Sample, marks: readonly Mark[]): boolean {
  return marks.every(({ fits, path }) => fits(outline.get(path)))
}

/** What all `successes` have in common, as far as it sets other samples of `all` apart. */
export function marksOf(successes: readonly Sample[], all: readonly Sample[]): Mark[] {
  const outlines = [...new Set(successes.map(({ outline }) => outline))]
  if (outlines.length === 0) return []
  const paths = new Set(
    [...new Set([...outlines, ...all.map(({ outline }) => outline)])].flatMap((each) => [...each.keys()]),
  )
  const fields = [...paths].map((path) => ({ path, parts: outlines.map((outline) => outline.get(path)) }))
  const inBody = fields.filter(({ path }) => path !== '$status')
  const values = inBody.filter(({ path }) => !namesNode(path, all))
  const flags = inBody.flatMap((field) => constantMark(field, 'boolean'))
  const statuses = fields.flatMap(statusMark)
  // A response with the flags of a success, such as `ok: true`, is an acknowledgement even if it has other fields.
  const trueFlags = flags.filter(({ fits }) => fits(true))
  if (trueFlags.length > 0) return fewest([...statuses, ...trueFlags], all)
  // Beside the words of a success, it may name another term, or leave out an index.
  const words = values.flatMap(wordsMark)
  const numbers = values
    .flatMap((field) => constantMark(field, 'number'))
    .filter((mark) => (words.length === 0 || mark.fits(0)) && recurs(mark, all))
  const shape = inBody.flatMap(shapeMark).filter(({ fits }) => words.length === 0 || fits(undefined))
  return fewest([...statuses, ...flags, ...words, ...numbers, ...shape], all)
}

/** Equal for responses that differ only in numbers other than 0, and in the ends of their strings. */
export function kindOf({ outline }: Sample): string {
  return JSON.stringify(
    [...outline].map(([path, part]) => [path, path === '$status' || part === 0 ? part : wordsOf(part).slice(0, 2)]),
  )
}

/** Whether a response lacks all that could say "done" in a success: its true flags, its first word, or all its fields. */
export function contradicts(outline: Outline, success: Outline): boolean {
  if (success.has('$body')) return wordsOf(outline.get('$body'))[0] !== wordsOf(success.get('$body'))[0]
  const paths = [...success.keys()].filter((path) => path !== '$status')
  const flags = paths.filter((path) => success.get(path) === true)
  if (flags.length > 0) return flags.every((path) => outline.get(path) !== true)
  return paths.length > 0 && !paths.some((path) => outline.has(path))
}

interface Field {
  readonly path: string
  /** Its values in the successes. */
  readonly parts: readonly (Part | undefined)[]
}

function statusMark({ parts, path }: Field): Mark[] {
  if (path !== '$status' || parts.includes(undefined)) return []
  const statuses = [...new Set(parts.map(String))].sort()
  return [{ path, expected: listOf(statuses), fits: (part) => statuses.includes(String(part)) }]
}

function constantMark({ parts, path }: Field, type: 'boolean' | 'number'): Mark[] {
  const [first] = parts
  if (typeof first !== type || parts.some((part) => part !== first)) return []
  return [{ path, expected: String(first), fits: (part) => part === first }]
}

/** The words with which all values begin. The whole body may have a few different first words instead. */
function wordsMark({ parts, path }: Field): Mark[] {
  if (parts.some((part) => part === undefined || typeof part === 'boolean')) return []
  const texts = parts.map(wordsOf)
  const [first = []] = texts
  const end = first.findIndex((word, at) => word === anyText || texts.some((words) => words[at] !== word))
  const common = end < 0 ? first : first.slice(0, end)
  const prefix = common.slice(0, common.findLastIndex((word) => word !== anyNumber) + 1)
  if (prefix.length === 0 && path !== '$body') return []
  const starts = prefix.length > 0 ? [prefix] : [...new Set(texts.map(([word = '']) => word))].map((word) => [word])
  if (starts.length > maxAlternatives || starts.flat().includes(anyText)) return []
  const isWhole = texts.every((words) => words.length === 1)
  const fits = (part: Part | undefined): boolean =>
    starts.some((start) => start.every((word, at) => wordsOf(part)[at] === word))
  return [{ path, expected: listOf(starts.map((start) => yamlOf(start, isWhole))), fits }]
}

function shapeMark({ parts, path }: Field): Mark[] {
  if (!parts.includes(undefined)) return [{ path, expected: '{ not: null }', fits: (part) => part !== undefined }]
  if (parts.some((part) => part !== undefined)) return []
  // An outline has no `$body` if the body is an object.
  return [{ path, expected: path === '$body' ? "[null, '/^[{]/']" : 'null', fits: (part) => part === undefined }]
}

/** Whether each node has its own value, and always the same. */
function namesNode(path: string, all: readonly Sample[]): boolean {
  const distinct = (keyOf: (sample: Sample) => unknown): number => new Set(all.map(keyOf)).size
  const textIn = ({ outline }: Sample): string => String(outline.get(path))
  const nodes = distinct(({ node }) => node)
  const isAlike = distinct(({ outline }) => wordsOf(outline.get(path)).length) === 1
  return (
    nodes > 1 && isAlike && distinct(textIn) === nodes && distinct((each) => `${each.node} ${textIn(each)}`) === nodes
  )
}

/** Whether a node has left this value and returned to it. An error code does that, but no term and no index. */
function recurs(mark: Mark, all: readonly Sample[]): boolean {
  // Only the responses to one process are in order.
  const series = Map.groupBy(all, ({ node, operation }) => `${node} ${operation.invocation.process}`)
  return [...series.values()].some((samples) => {
    const fits = samples.map((sample) => hasMarks(sample, [mark]))
    return fits.slice(fits.indexOf(true), fits.lastIndexOf(true)).includes(false)
  })
}

/** Few marks that reject the same samples as all of them, with one for each path. Earlier marks are preferred. */
function fewest(marks: readonly Mark[], samples: readonly Sample[]): Mark[] {
  const [best] = marks
    .map((mark) => ({ mark, left: samples.filter((sample) => hasMarks(sample, [mark])) }))
    .sort((a, b) => a.left.length - b.left.length)
  if (best === undefined || best.left.length === samples.length) return []
  const others = marks.filter(({ path }) => path !== best.mark.path)
  return [best.mark, ...fewest(others, best.left)]
}

function wordsOf(part: Part | undefined): readonly string[] {
  if (typeof part === 'number') return [anyNumber]
  return typeof part === 'boolean' ? [String(part)] : (part ?? [])
}

function yamlOf(words: readonly string[], isWhole: boolean): string {
  const [first = ''] = words
  if (isWhole && /^[a-z_]*$/i.test(first)) return /^(null|true|false|)$/i.test(first) ? `'${first}'` : first
  // Users copy this pattern, and `RegExp.escape` would write the first letter of each word as a code.
  const patterns = words.map((word) => (word === anyNumber ? '[^\\s:=,]*\\d\\S*' : word.replace(/\W/g, '\\$&')))
  const end = /\w$/.test(words.at(-1) ?? '') ? '\\b' : ''
  return `'/^${patterns.join(wordGap.source).replaceAll("'", "''")}${end}/'`
}

function listOf(values: readonly string[]): string {
  return values.length === 1 ? values.join() : `[${values.join(', ')}]`
}
