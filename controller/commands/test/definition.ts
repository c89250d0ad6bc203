/** Finds the definition for `faultline test` without an argument, or with a folder. No file is executed to find out what it is. */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { isObject } from '../../../cluster/base/schema.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { parseYaml } from '../../../cluster/base/yaml-text.ts'
import { listProjectFiles, realPathOf } from '../../../cluster/definitions/project/files/list-files.ts'
import { systems } from '../../../cluster/systems/index.ts'
import { type LabelledDefinition, readDefinitions } from '../../../results/findings/definitions.ts'
import { quoted } from '../../../results/format/shell.ts'

/** A larger file holds data. */
const mostBytes = 200_000
const mostListed = 8

/** The definition that `test` used last, or else the only one. Throws a `UsageError` if there are none or several. */
export function usualDefinition(root: string, directory = process.cwd()): string {
  const pathOf = ({ fromRoot, links = [], path }: LabelledDefinition): string[] => {
    const places = [...links, { fromRoot, path }].flatMap((each) => [
      resolve(realpathSync(root), each.fromRoot),
      each.path,
    ])
    return places.filter(existsSync).slice(0, 1)
  }
  const known = readDefinitions(root)
  const tested = known
    .filter((each) => each.tested)
    .sort((a, b) => (b.tested?.at ?? '').localeCompare(a.tested?.at ?? ''))
  const [last] = tested.flatMap(pathOf)
  if (last !== undefined) return typed(last, directory)
  return onlyOf([...known.flatMap(pathOf), ...definitionsIn(directory)], { directory, given: 'test without a file' })
}

/** A folder stands for its only definition. Returns any other name as it is. */
export function definitionNamed(name: string, directory = process.cwd()): string {
  const folder = resolve(directory, name)
  if (Object.hasOwn(systems, name) || !existsSync(folder) || !statSync(folder).isDirectory()) return name
  return onlyOf(definitionsIn(folder), { directory, folder, given: `test with the folder ${name}` })
}

function definitionsIn(folder: string): string[] {
  return [...listProjectFiles(folder)].flatMap(([path, { size }]) =>
    size <= mostBytes && isDefinition(path) ? path : [],
  )
}

function onlyOf(
  found: readonly string[],
  { directory, folder = directory, given }: { directory: string; folder?: string; given: string },
): string {
  const paths = new Set(found.map(realPathOf))
  const [only, ...others] = [...paths].map((path) => typed(path, realPathOf(directory)))
  if (only !== undefined && others.length === 0) return only
  if (only === undefined)
    throw new UsageError({
      given: `${given}, and no definition in ${folder}`,
      expected: 'the file of a definition, or the name of a built-in system',
      type: 'npx faultline init my-store.yaml',
    })
  const listed = [only, ...others].slice(0, mostListed).join(', ')
  throw new UsageError({
    given: `${given}, and several definitions: ${listed}${paths.size > mostListed ? ' and others' : ''}`,
    expected: 'one of them. `test` then remembers your choice',
    type: `npx faultline test ${quoted(only)}`,
  })
}

function typed(path: string, directory: string): string {
  const name = relative(directory, path)
  return name.startsWith('../') ? name : `./${name}`
}

function isDefinition(path: string): boolean {
  try {
    if (/(?<!\.(test|spec|d))\.[cm]?[jt]s$/.test(path))
      return /export default (defineSystem|defineCluster)\b/.test(readFileSync(path, 'utf8'))
    if (!/\.(ya?ml|json)$/.test(path)) return false
    const text = readFileSync(path, 'utf8')
    // A definition with a syntax error should be chosen too, so that its error is reported.
    if (/^(start|nodes):/m.test(text) && /^(operations:|protocol: *maelstrom)/m.test(text)) return true
    const fields: unknown =
      text.includes('operations') || text.includes('maelstrom') ? parseYaml(text).toJS() : undefined
    return (
      isObject(fields) &&
      ('start' in fields || 'nodes' in fields) &&
      ('operations' in fields || fields.protocol === 'maelstrom')
    )
  } catch {
    return false // Other programs have their own dialects of YAML, and may keep their files private.
  }
}
