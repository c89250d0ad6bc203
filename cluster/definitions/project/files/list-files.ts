/** Lists the files of a project, whether or not git tracks them. */
import { type Dirent, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'

export type FileFacts = Pick<Stats, 'ctimeMs' | 'ino' | 'mode' | 'mtimeMs' | 'size'>

export type Filter = (path: string, stats: Stats) => boolean

/** No deeper level of folders is entered after so many names. */
const mostEntries = 30_000
/** A folder is listed only up to so many names. */
const mostInFolder = 5_000

/** Begins the name of a temporary folder for nodes, which may lie in a project. */
export const nodeDirectoryPrefix = '.faultline-nodes-'

export const ofTools =
  /^(node_modules|__pycache__|\.(git(ignore)?|hg|svn|jj|github|idea|vscode|gradle|nyc_output|faultline-nodes-\w+|npm|cache|\w+[_-]cache))$/
/** These files mark a cache, such as Cargo's `target`, or an environment of Python. */
const marks = ['CACHEDIR.TAG', 'pyvenv.cfg', 'conda-meta']
/** Both patterns also match the temporary names of these entries in a `--root`. */
const runFolder = /^(\..*)?\d{8}-\d{6}-.+-/
const besideRuns = /^\.?(latest|reserve|(findings|definitions)\.json|(tries|passed|runs)\.jsonl)\b/

/**
 * The files below `directory` by their full paths, the nearest first. Leaves out version control, installed packages, caches
 * and the results of faultline under any `--root`. A shared folder is listed without its subfolders.
 */
export function listProjectFiles(directory: string, isSkipped?: Filter): Map<string, FileFacts> {
  const files = new Map<string, FileFacts>()
  const [visited, campaigns] = [new Set<string>(), new Set<string>()]
  let [level, count] = [[directory], 0]
  while (level.length > 0 && count < mostEntries) {
    const deeper: string[] = []
    // The campaigns lie beside their runs, which must be recognized first.
    const isLast = (folder: string): number => Number(basename(folder) === 'campaigns')
    for (const folder of level.sort((a, b) => isLast(a) - isLast(b))) {
      const real = realPathOf(folder)
      if (visited.has(real) || campaigns.has(folder)) continue
      visited.add(real)
      const names = entriesOf(folder).map(({ name }) => name)
      const isRoot = names.some((name) => runFolder.test(name) || isIndexOfResults(folder, name))
      if (isRoot) campaigns.add(join(dirname(folder), 'campaigns'))
      const own = names.filter((name) => !(isRoot && (runFolder.test(name) || besideRuns.test(name))))
      if (folder !== directory && isLeftOut(own)) continue
      count += Math.min(own.length, mostInFolder)
      const isShared = isSharedFolder(real)
      for (const path of own
        .sort()
        .slice(0, mostInFolder)
        .flatMap((name) => (ofTools.test(name) ? [] : join(folder, name)))) {
        const stats = statsOf(path)
        if (stats === undefined || isSkipped?.(path, stats)) continue
        if (stats.isFile()) files.set(path, stats)
        else if (stats.isDirectory() && !isShared) deeper.push(path)
      }
    }
    level = deeper
  }
  return files
}

/** Whether a folder holds the files of many programs, as a home or the temporary directory does. */
export function isSharedFolder(path: string): boolean {
  const ofSystem = /^\/(home|root|opt|srv|etc|var|(var\/)?tmp|dev\/shm|usr(\/local)?|(usr\/(local\/)?)?(s?bin|lib))?$/
  return ofSystem.test(path) || [tmpdir(), process.env.HOME].some((each) => each && realPathOf(each) === path)
}

export function isUnchanged(before: FileFacts | undefined, now: FileFacts): boolean {
  return before?.ino === now.ino && before.mtimeMs === now.mtimeMs && before.size === now.size
}

/** The directory and those above it, the nearest first. */
export function upwardsFrom(directory: string): string[] {
  return dirname(directory) === directory ? [directory] : [directory, ...upwardsFrom(dirname(directory))]
}

/** Follows links. Returns `undefined` for a path that is missing, too long or not permitted. */
export function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false })
  } catch {
    return undefined
  }
}

export function isFile(path: string): boolean {
  return statsOf(path)?.isFile() === true
}

export function entriesOf(directory: string): Dirent[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
  } catch {
    return [] // The nodes cannot list it either.
  }
}

export function realPathOf(path: string): string {
  try {
    return realpathSync.native(path)
  } catch {
    return path
  }
}

function isLeftOut(names: readonly string[]): boolean {
  const isRun = names.includes('plan.json') && names.includes('environment.json')
  return isRun || marks.some((mark) => names.includes(mark))
}

function isIndexOfResults(folder: string, name: string): boolean {
  if (name !== 'definitions.json' && name !== 'findings.json') return false
  try {
    return /^\{\s*"(faultline-|definitions":\s*\[.*"label")/s.test(readFileSync(join(folder, name), 'utf8'))
  } catch {
    return false
  }
}
