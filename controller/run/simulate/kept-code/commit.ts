/** Takes the code of a run from the user's git repository, as for a run that another machine has made. */
import { lstatSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { git } from '../../../../cluster/base/git.ts'
import type { StoreCode } from '../../../../cluster/interfaces/system-kind.ts'
import type { Revision } from '../../../../results/store/run.ts'
import { type Archive, archiveOf, isCode } from './archive.ts'

/**
 * Whether the run had exactly the files of a commit that the checked-out branch contains. A run can name any commit, and a
 * repository may hold some that its owner has only fetched.
 */
export function hasCommit(base: string, revision: Revision | undefined): revision is Revision {
  if (revision?.dirty !== false || !/^[\da-f]{40,64}$/.test(revision.commit)) return false
  return git(base, 'merge-base', '--is-ancestor', revision.commit, 'HEAD') !== undefined
}

/**
 * The code of the repository, and its other files that have changed since the commit, as they were then. The files from which
 * the store is `built` today count as code, also those that git ignores.
 */
export function archiveOfCommit(base: string, { commit }: Revision, built: StoreCode['built']): Archive {
  const top = git(base, 'rev-parse', '--show-toplevel')?.trim() ?? base
  const list = (...words: string[]): string[] => (git(top, ...words) ?? '').split('\0').filter(Boolean)
  const differing = (kinds: string): string[] =>
    list('diff', '--name-only', '-z', '--no-renames', '--no-ext-diff', `--diff-filter=${kinds}`, commit)
  const changed = differing('MD')
  const added = [...differing('A'), ...list('ls-files', '-z', '--others', '--exclude-standard')]
  const texts = changed.flatMap((path) => {
    const text = git(top, 'cat-file', 'blob', `${commit}:${path}`)
    return text === undefined || text.includes('\0') ? [] : [[join(top, path), Buffer.from(text)] as const]
  })
  // A module that is only linked into the mirror would import its neighbours from today's project. Go embeds no link.
  const modules = list('ls-files', '-z')
    .map((path) => join(top, path))
    .filter((file) => isCode(file) && lstatSync(file, { throwIfNoEntry: false })?.isFile())
  const ofToday = new Set([...changed, ...added].map((path) => join(top, path)))
  const others = [...modules, ...built.keys()]
    .filter((file) => !ofToday.has(file))
    .map((file) => [file, readFileSync(built.get(file) ?? file)] as const)
  return archiveOf(new Map([...others, ...texts]), base)
}
