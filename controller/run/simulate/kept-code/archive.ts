/**
 * The source files of a simulated store as one value, and the directory in which they run again. Data files, such as `.env`,
 * are left out. The old code takes them from today's project.
 */
import { isUtf8 } from 'node:buffer'
import * as fs from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as v from 'valibot'
import { makeDirectory } from '../../../../cluster/base/make-directory.ts'
import type { StoreCode } from '../../../../cluster/interfaces/system-kind.ts'
import type { Plan } from '../../../../nemesis/plan/plan.ts'

/** The limit for the text of all files. Dependencies are left out first. */
const mostBytes = 5_000_000

/** All paths start in the directory of the definition. */
const schema = v.object({
  code: v.literal(1),
  files: v.record(v.string(), v.string()),
  /** In base64, the files that are no text, such as an image that a Go program embeds. */
  binaries: v.optional(v.record(v.string(), v.string())),
  /** The symbolic links through which files were found, as in a workspace, and their targets. */
  links: v.record(v.string(), v.string()),
})
export type Archive = v.InferOutput<typeof schema>

export const isCode = (path: string): boolean => /\.([cm]?[jt]sx?|go)$/.test(path)

/**
 * The definition, the modules among the `opened` files, and the files from which the store was `built`. Returns `undefined`
 * if the project's own ones exceed the limit, or are gone.
 */
export function archiveOfLoaded(
  { name }: Plan['system'],
  opened: readonly string[],
  built: StoreCode['built'] = new Map(),
): Archive | undefined {
  // The simulated clients load this package too.
  const ofTester = dirname(createRequire(import.meta.url).resolve('undici/package.json'))
  const modules = opened.filter((path) => isCode(path) && !path.startsWith(`${ofTester}/`) && fs.existsSync(path))
  if (modules.length + built.size === 0 || !fs.existsSync(name)) return undefined
  const base = baseOf(name)
  const all = [...new Set([...[name, ...modules].map((path) => fs.realpathSync(path)), ...built.keys()])]
  const dependenciesOf = (path: string): string => (built.has(path) ? 'vendor' : 'node_modules')
  const own = all.filter((path) => !relative(base, path).split('/').includes(dependenciesOf(path)))
  const sizeOf = (path: string): number => fs.statSync(built.get(path) ?? path).size
  const kept = [all, own].find((paths) => paths.reduce((sum, path) => sum + sizeOf(path), 0) <= mostBytes)
  return kept && archiveOf(new Map(kept.map((path) => [path, fs.readFileSync(built.get(path) ?? path)])), base)
}

/** `contents` has absolute paths. */
export function archiveOf(contents: ReadonlyMap<string, Buffer>, base: string): Archive {
  const links = linksTo([...contents.keys()]).map((paths) => paths.map((path) => relative(base, path)))
  const { utf8 = [], base64 } = Object.groupBy(contents, ([path, bytes]) =>
    isCode(path) || isUtf8(bytes) ? 'utf8' : 'base64',
  )
  const encoded = (files: readonly [string, Buffer][], encoding: BufferEncoding): Record<string, string> =>
    Object.fromEntries(files.map(([path, bytes]) => [relative(base, path), bytes.toString(encoding)]))
  return {
    code: 1,
    files: encoded(utf8, 'utf8'),
    ...(base64 && { binaries: encoded(base64, 'base64') }),
    links: Object.fromEntries(links),
  }
}

/** Whether the store will find its files in another directory, because no definition or Go module has their absolute paths. */
export function isMovable({ files }: Archive, { name, options }: Plan['system']): boolean {
  const manifests = Object.keys(files).filter((path) => /(^|\/)go\.(mod|work)$/.test(path))
  const settings = [
    fs.readFileSync(name, 'utf8'),
    JSON.stringify(options),
    ...manifests.map((path) => files[path]),
  ].join()
  const own = Object.keys(files).filter((path) => !path.split('/').includes('node_modules'))
  return [...own, ...manifests.map(dirname)].every((path) => !settings.includes(resolve(baseOf(name), path)))
}

/** The directory of a definition. */
export function baseOf(definition: string): string {
  return fs.realpathSync(dirname(resolve(definition)))
}

export function packed(archive: Archive): Uint8Array {
  return gzipSync(JSON.stringify(archive))
}

/** Throws if the bytes are no archive. */
export function unpacked(bytes: Uint8Array): Archive {
  return v.parse(schema, JSON.parse(gunzipSync(bytes).toString()))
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

/**
 * Builds a mirror of the file system, and returns the place of `base` in it. The directories on the way to a kept file
 * are real, and their other entries are links to today's. So relative paths and `node_modules` work as they did. The mirror is
 * removed when the process exits.
 *
 * A compiler takes all files of a folder. So a file that is `built` today gets no link, or a later fix could join the old code.
 */
export function mirrorOf({ binaries = {}, files, links }: Archive, base: string, built: StoreCode['built']): string {
  const mirror = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'faultline-old-code-')))
  if (mirrors.push(mirror) === 1) process.once('exit', removeMirrors)
  // `resolve` never leaves the root, and no link exists yet, so an archive cannot write outside of the mirror.
  const placeOf = (path: string): string => join(mirror, resolve(base, path))
  const paths = Object.keys({ ...files, ...binaries, ...links }).map((path) => resolve(base, path))
  const directories = new Set([base, ...[base, ...paths].flatMap(ancestorsOf)])
  for (const dir of directories) makeDirectory(placeOf(dir))
  for (const [path, text] of Object.entries(files)) fs.writeFileSync(placeOf(path), text)
  for (const [path, text] of Object.entries(binaries)) fs.writeFileSync(placeOf(path), text, 'base64')
  for (const [link, target] of Object.entries(links)) fs.symlinkSync(placeOf(target), placeOf(link))
  const withCode = new Set(paths.map(dirname))
  for (const path of [...directories].flatMap(entriesOf)) {
    if (path === mirror || built.has(path) || fs.lstatSync(placeOf(path), { throwIfNoEntry: false })) continue
    // A module behind a link would import its neighbours from today's project.
    const isModule = isCode(path) && withCode.has(dirname(path)) && fs.existsSync(path) && fs.statSync(path).isFile()
    if (isModule) fs.copyFileSync(path, placeOf(path))
    else fs.symlinkSync(path, placeOf(path))
  }
  return placeOf('.')
}

/** The stacks of old code name the files of its mirror. */
export function outsideMirror(path: string): string {
  return path.replace(/^(.*\/)?faultline-old-code-\w{6}(?=\/)/, '')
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
