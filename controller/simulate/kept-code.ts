/**
 * Keeps the source files of a failed simulation, so that its bug can be shrunk and measured after it was fixed.
 *
 * Only code is kept. Data files, such as `.env` and configurations, may hold secrets. A source file is left out too if it
 * seems to contain a secret. The old code takes all files that were left out from today's project, and is used only if it
 * still repeats its run.
 */
import * as fs from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as v from 'valibot'
import { isSecretName, masked, maskedDefinition } from '../../cluster/base/secrets.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { warn } from '../../cluster/base/warnings.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { reasonOf } from '../../results/store/disk.ts'
import { readRun } from '../../results/store/load.ts'
import { keptCodeFile, type RunWithoutHistory } from '../../results/store/run.ts'
import { differences, differenceText } from './differences.ts'
import { runSimulated, type SimulatedRun } from './simulate.ts'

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

export interface PackedCode {
  /** The content of `keptCodeFile`. */
  readonly bytes: Buffer
  /** It has all of the project's own files, and the definition will find them in another directory. */
  readonly isComplete: boolean
}

/** Returns `undefined` if the project's own files exceed the limit, or are gone. */
export function packedCode({ name, options }: Plan['system'], opened: readonly string[]): PackedCode | undefined {
  // The simulated clients load this package too.
  const ofTester = dirname(createRequire(import.meta.url).resolve('undici/package.json'))
  const modules = opened.filter((path) => isCode(path) && !path.startsWith(`${ofTester}/`) && fs.existsSync(path))
  if (modules.length === 0 || !fs.existsSync(name)) return undefined
  const base = fs.realpathSync(dirname(resolve(name)))
  const all = [...new Set([name, ...modules].map((path) => fs.realpathSync(path)))]
  const own = all.filter((path) => !relative(base, path).split('/').includes('node_modules'))
  const fits = (paths: readonly string[]): boolean =>
    paths.reduce((sum, path) => sum + fs.statSync(path).size, 0) <= mostKeptBytes
  const kept = [all, own].find(fits)
  if (kept === undefined) return undefined
  const archive: Archive = {
    code: 1,
    files: Object.fromEntries(kept.map((path) => [relative(base, path), textWithoutSecrets(path, own.includes(path))])),
    links: Object.fromEntries(
      linksTo(kept).map(([link, target]) => [relative(base, link), relative(base, target)] as const),
    ),
  }
  const settings = fs.readFileSync(name, 'utf8') + JSON.stringify(options)
  const isComplete = own.every((path) => archive.files[relative(base, path)] !== null && !settings.includes(path))
  return { bytes: gzipSync(JSON.stringify(archive)), isComplete }
}

/** A string that is assigned to a name, as in `password = "…"` or `apiKey: '…'`. */
const assignments = /(\w+)["']?\s*[:=]\s*(["'`])[^"'`\s$]{8,}\2/g

function textWithoutSecrets(path: string, isOwn: boolean): string | null {
  const text = fs.readFileSync(path, 'utf8')
  const hasSecret = isCode(path)
    ? isOwn && [...text.matchAll(assignments)].some(([, name = '']) => isSecretName(name))
    : maskedDefinition(text) !== text
  return hasSecret || masked(text) !== text ? null : text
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
  /** That run, as the old code has repeated it. */
  readonly again: SimulatedRun
  /** The same plan with the old code. */
  planOf(plan: Plan): Plan
  /** The reverse, for a plan that is stored. */
  withOwnName(plan: Plan): Plan
}

export function hasOldCode({ dir }: Pick<RunWithoutHistory, 'dir'>): boolean {
  return fs.existsSync(join(dir, keptCodeFile))
}

/**
 * Returns `undefined` if the run has no code, or that code does not repeat it. Old code with today's data files may have
 * other bugs, and their rate would make an unfixed bug look fixed. The directory is removed when the process exits.
 */
export async function oldCodeOf(run: RunWithoutHistory): Promise<OldCode | undefined> {
  const file = join(run.dir, keptCodeFile)
  const { name } = run.plan.system
  if (!hasOldCode(run) || !fs.existsSync(name)) return undefined
  try {
    const archive = v.parse(schema, JSON.parse(gunzipSync(fs.readFileSync(file)).toString()))
    const copy = join(unpack(archive, fs.realpathSync(dirname(resolve(name)))), basename(name))
    const named = (plan: Plan, as: string): Plan => ({ ...plan, system: { ...plan.system, name: as } })
    const failFast = run.environment.hasFailedFast === true
    const again = await runSimulated(named(run.plan, copy), {
      repeats: 'never',
      failFast,
      cutoff: run.environment.cutoff,
    })
    const different = differences(readRun(run.dir), again)
    if (different.length === 0)
      return { run, again, planOf: (plan) => named(plan, copy), withOwnName: (plan) => named(plan, name) }
    warn(`the code in ${file} is not used, because it needs a file that has changed. ${differenceText(different)}`)
  } catch (error) {
    warn(`the code in ${file} cannot be used: ${error instanceof UsageError ? error.usage.given : reasonOf(error)}`)
  }
  return undefined
}

/**
 * Builds a mirror of the file system, and returns the place of `base` in it. The directories on the way to a kept file
 * are real, and their other entries are links to today's. So relative paths and `node_modules` work as they did.
 */
function unpack({ files, links }: Archive, base: string): string {
  const mirror = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'faultline-old-code-')))
  if (mirrors.push(mirror) === 1) process.once('exit', removeMirrors)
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

const mirrors: string[] = []

function removeMirrors(): void {
  for (const mirror of mirrors) fs.rmSync(mirror, { recursive: true, force: true })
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
