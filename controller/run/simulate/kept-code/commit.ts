/** Takes the code of a run from the user's git repository, as for a run that another machine has made. */
import { lstatSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { git } from '../../../../cluster/base/git.ts'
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

/** The code of the repository, and its other files that have changed since the commit, as they were then. */
export function archiveOfCommit(base: string, { commit }: Revision): Archive {
  const top = git(base, 'rev-parse', '--show-toplevel')?.trim() ?? base
  const list = (...words: string[]): string[] => (git(top, ...words) ?? '').split('\0').filter(Boolean)
  const changed = new Set(
    list('diff', '--name-only', '-z', '--no-renames', '--no-ext-diff', '--diff-filter=MD', commit),
  )
  const texts = [...changed].flatMap((path) => {
    const text = git(top, 'cat-file', 'blob', `${commit}:${path}`)
    return text === undefined || text.includes('\0') ? [] : [[join(top, path), text] as const]
  })
  // A module that is only linked into the mirror would import its neighbours from today's project.
  const others = list('ls-files', '-z').flatMap((path) => {
    const file = join(top, path)
    const isCopied = isCode(path) && !changed.has(path) && lstatSync(file, { throwIfNoEntry: false })?.isFile()
    return isCopied ? [[file, readFileSync(file, 'utf8')] as const] : []
  })
  return archiveOf(new Map([...others, ...texts]), base)
}
