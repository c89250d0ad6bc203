/**
 * Keeps the source files of a failed simulation, so that its bug can be shrunk and measured after it was fixed.
 *
 * Only code is kept. Data files, such as `.env` and configurations, may hold secrets. A source file is left out too if it
 * contains a known secret or a password. A run of the old code takes all files that were left out from today's project.
 */
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as v from 'valibot'
import { masked, maskedDefinition } from '../../cluster/base/secrets.ts'
import { warn } from '../../cluster/base/warnings.ts'
import type { Plan } from '../../nemesis/plan.ts'
import { reasonOf } from '../../results/store/disk.ts'
import { keptCodeFile, type RunWithoutHistory } from '../../results/store/run.ts'

/** The limit for the text of all files. Dependencies are left out first. */
export const mostKeptBytes = 5_000_000

const isCode = (path: string): boolean => /\.[cm]?[jt]sx?$/.test(path)

/** All paths start in the directory of the definition. */
const schema = v.object({
  code: v.literal(1),
  /** `null`: the file was loaded, but is left out. */
  files: v.record(v.string(), v.nullable(v.string())),
  /** The symbolic links through which files were found, as in a workspace, and their targets. */
  links: v.record(v.string(), v.string()),
})
type Archive = v.InferOutput<typeof schema>

/** The content of `keptCodeFile`. Returns `undefined` if the project's own files exceed the limit, or are gone. */
export function packedCode(definition: string, opened: readonly string[]): Buffer | undefined {
  const loaded = [resolve(definition), ...opened.filter(isCode)].filter((path) => fs.existsSync(path))
  if (loaded.length < 2) return undefined
  const base = fs.realpathSync(dirname(resolve(definition)))
  const all = [...new Set(loaded.map((path) => fs.realpathSync(path)))]
  const own = all.filter((path) => !relative(base, path).split('/').includes('node_modules'))
  const fits = (paths: readonly string[]): boolean =>
    paths.reduce((sum, path) => sum + fs.statSync(path).size, 0) <= mostKeptBytes
  const kept = [all, own].find(fits)
  if (kept === undefined) return undefined
  const archive: Archive = {
    code: 1,
    files: Object.fromEntries(kept.map((path) => [relative(base, path), textWithoutSecrets(path)])),
    links: Object.fromEntries(
      linksTo(kept).map(([link, target]) => [relative(base, link), relative(base, target)] as const),
    ),
  }
  return gzipSync(JSON.stringify(archive))
}

function textWithoutSecrets(path: string): string | null {
  const text = fs.readFileSync(path, 'utf8')
  return masked(text) === text && (isCode(path) || maskedDefinition(text) === text) ? text : null
}

/** The packages in the `node_modules` above these files that are links to a directory with one of them. */
function linksTo(files: readonly string[]): (readonly [link: string, target: string])[] {
  const directories = new Set(files.flatMap(ancestorsOf))
  const packagesIn = (dir: string): string[] =>
    entriesOf(dir).flatMap((path) => (basename(path).startsWith('@') ? entriesOf(path) : path))
  return [...directories]
    .flatMap((dir) => packagesIn(join(dir, 'node_modules')))
    .filter((path) => fs.lstatSync(path).isSymbolicLink() && fs.existsSync(path))
    .map((path) => [path, fs.realpathSync(path)] as const)
    .filter(([, target]) => directories.has(target))
}

/** The code of a stored run, in a temporary directory. */
export interface OldCode {
  readonly run: RunWithoutHistory
  /** The same plan with the old code. */
  planOf(plan: Plan): Plan
  /** The reverse, for a plan that is stored. */
  withOwnName(plan: Plan): Plan
}

/** Returns `undefined` if the run has no code, or a damaged file. The directory is removed when the process exits. */
export function oldCodeOf(run: RunWithoutHistory): OldCode | undefined {
  const file = join(run.dir, keptCodeFile)
  const { name } = run.plan.system
  if (!fs.existsSync(file) || !fs.existsSync(name)) return undefined
  try {
    const archive = v.parse(schema, JSON.parse(gunzipSync(fs.readFileSync(file)).toString()))
    const copy = join(unpack(archive, fs.realpathSync(dirname(resolve(name)))), basename(name))
    const named = (plan: Plan, as: string): Plan => ({ ...plan, system: { ...plan.system, name: as } })
    return { run, planOf: (plan) => named(plan, copy), withOwnName: (plan) => named(plan, name) }
  } catch (error) {
    warn(`the code in ${file} cannot be used: ${reasonOf(error)}`)
    return undefined
  }
}

/**
 * Builds a mirror of the file system, and returns the place of `base` in it. The directories on the way to a kept file
 * are real, and their other entries are links to today's. So relative paths and `node_modules` work as they did.
 */
function unpack({ files, links }: Archive, base: string): string {
  const mirror = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'faultline-old-code-')))
  process.once('exit', () => fs.rmSync(mirror, { recursive: true, force: true }))
  // `resolve` never leaves the root, and no link exists yet, so an archive cannot write outside of the mirror.
  const placeOf = (path: string): string => join(mirror, resolve(base, path))
  const paths = [...Object.keys(files), ...Object.keys(links)].map((path) => resolve(base, path))
  const directories = new Set(paths.flatMap(ancestorsOf))
  for (const dir of directories) fs.mkdirSync(placeOf(dir), { recursive: true })
  for (const [path, text] of Object.entries(files)) if (text !== null) fs.writeFileSync(placeOf(path), text)
  for (const [link, target] of Object.entries(links)) fs.symlinkSync(placeOf(target), placeOf(link))
  const withCode = new Set(paths.map(dirname))
  for (const path of [...directories].flatMap(entriesOf)) {
    if (path === mirror || fs.lstatSync(placeOf(path), { throwIfNoEntry: false })) continue
    // A module behind a link would import its neighbours from today's project.
    const isModule = isCode(path) && withCode.has(dirname(path)) && fs.existsSync(path) && fs.statSync(path).isFile()
    if (isModule) fs.copyFileSync(path, placeOf(path))
    else fs.symlinkSync(path, placeOf(path))
  }
  return placeOf('.')
}

function ancestorsOf(path: string): string[] {
  const parent = dirname(path)
  return parent === path ? [] : [parent, ...ancestorsOf(parent)]
}

/** A directory that is missing, or may not be listed, has no entries. */
function entriesOf(dir: string): string[] {
  try {
    return fs.readdirSync(dir).map((name) => join(dir, name))
  } catch {
    return []
  }
}
