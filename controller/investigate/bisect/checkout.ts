/** Checks that a step of a bisection runs the code of the commit that git has asked about. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, extname, join, relative, resolve } from 'node:path'
import { git } from '../../../cluster/base/git.ts'
import { makeDirectory } from '../../../cluster/base/make-directory.ts'
import { statsOf } from '../../../cluster/definitions/project/files/list-files.ts'
import type { StoreCode } from '../../../cluster/interfaces/system-kind.ts'
import { compiled, scripts } from '../../../cluster/runtimes/code/code-files.ts'

export interface Bisection {
  /** The top of its checkout. */
  readonly top: string
  /** The commit to test. */
  readonly commit: string
  /** The branch or commit that was checked out before. */
  readonly origin: string
  readonly startedAtMs: number
  /** The words of this bisection for both marks, such as `old` and `new`. */
  readonly terms: Readonly<Record<'good' | 'bad', string>>
}

/** Returns `undefined` if the repository of this directory is not being bisected. */
export function bisectionIn(directory: string): Bisection | undefined {
  const parsed = (...args: string[]) => git(directory, 'rev-parse', ...args)?.trimEnd()
  const top = parsed('--show-toplevel')
  const commit = parsed('--verify', 'BISECT_HEAD') ?? parsed('HEAD')
  const start = join(parsed('--absolute-git-dir') ?? '', 'BISECT_START')
  const stats = statsOf(start)
  if (!top || !commit || !stats) return undefined
  const termFor = (mark: string): string => git(top, 'bisect', 'terms', `--term-${mark}`)?.trim() || mark
  const terms = { good: termFor('good'), bad: termFor('bad') }
  return { top, commit, origin: readFileSync(start, 'utf8').trim(), startedAtMs: stats.mtimeMs, terms }
}

/** Whether the directory has another commit of the same history, as a second clone or work tree does. */
export function hasOtherCommit(directory: string, { commit }: Bisection): boolean {
  return (
    git(directory, 'cat-file', '-e', commit) !== undefined && git(directory, 'rev-parse', 'HEAD')?.trim() !== commit
  )
}

/**
 * Gives an old commit a file that was added later. Returns a function that removes it, which git needs for its next checkout,
 * or `undefined` if the file is present or unknown.
 */
export function borrowFile(file: string, { origin, top }: Bisection): (() => void) | undefined {
  const path = resolve(file)
  const text = existsSync(path) ? undefined : git(top, 'cat-file', 'blob', `${origin}:${relative(top, path)}`)
  if (text === undefined) return undefined
  const created = makeDirectory(dirname(path)) ?? path
  writeFileSync(path, text)
  return () => rmSync(created, { recursive: true, force: true })
}

/**
 * Code that no checkout changes, and that no build has written since the bisection began. The nodes surely run `program`.
 * They may load `modules`, as a tracked `bin/kv.js` loads `dist/main.js`.
 */
export function unbuiltCode(
  { files, programs }: Pick<StoreCode, 'files' | 'programs'>,
  { startedAtMs, top }: Bisection,
): { readonly program: string | undefined; readonly modules: readonly string[] } {
  const names = git(top, 'ls-files', '-z', '--recurse-submodules')?.split('\0') ?? []
  const tracked = new Set(names.map((name) => join(top, name)))
  const built = files.filter((path) => !tracked.has(path) && (statsOf(path)?.ctimeMs ?? 0) > startedAtMs)
  // Installed programs beside those of the repository are tools.
  const own = programs.filter(isOwn)
  const [candidates, outputs] = own.length > 0 ? [own, built.filter(isOwn)] : [programs, built]
  // An incremental build may write only another module.
  const isUnbuilt = (path: string): boolean =>
    !tracked.has(path) && !outputs.some((each) => extname(each) === extname(path))
  const modules = files.filter((path) => isOwn(path) && (scripts.test(path) || compiled.test(path)))
  const hasBuilt = built.some((path) => modules.includes(path) || programs.includes(path))
  return { program: candidates.find(isUnbuilt), modules: hasBuilt ? [] : modules.filter(isUnbuilt) }

  function isOwn(path: string): boolean {
    return path.startsWith(`${top}/`) && !/\/(node_modules|site-packages)\//.test(path)
  }
}

/** Whether each step so far has had this mark. Git takes the marks of the ends on trust, and `start` may name several. */
export function isOnlyMark(mark: 'good' | 'bad', { terms, top }: Bisection): boolean {
  const opposite = `# ${mark === 'good' ? terms.bad : terms.good}: `
  const countIn = (log: string): number => log.split('\n').filter((line) => line.startsWith(opposite)).length
  const [ofStart = '', later = ''] = git(top, 'bisect', 'log')?.split(/^git bisect start/m) ?? []
  return countIn(later) <= (countIn(ofStart) > 0 ? 0 : 1)
}

/** Whether git would name a commit after this mark. */
export function isLastStep(mark: 'good' | 'bad', { commit, terms, top }: Bisection): boolean {
  const range = mark === 'bad' ? [commit, '--not'] : [`refs/bisect/${terms.bad}`, '--not', commit]
  return git(top, 'rev-list', '--count', ...range, `--glob=refs/bisect/${terms.good}-*`)?.trim() === '1'
}
