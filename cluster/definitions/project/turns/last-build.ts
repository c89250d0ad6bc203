/**
 * Tells a command whether its build is still in the project. Another command may have run a different build since, or one
 * that failed halfway. Each build therefore leaves a note in the user's cache.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { makeDirectory } from '../../../base/make-directory.ts'
import { nameFor, scratchFolder, writeWhole } from '../../../base/scratch.ts'
import { userDirectory } from '../../../base/user-directories.ts'

/** `recipe` is that of a `Build`, and is absent if the result is unknown. Only a build that others may use has a `stamp`. */
export function noteBuild(project: string, recipe: unknown = randomUUID(), stamp = ''): void {
  const note = nameFor(recipe)
  writeFileSync(join(ownNotes(project), note), '')
  for (const file of notePaths(project)) {
    try {
      makeDirectory(dirname(file), 0o700)
      writeWhole(file, `${note} ${stamp}`)
      return
    } catch {
      // Without a note, the commands still take turns.
    }
  }
}

export function isBuildReplaced(project: string): boolean {
  const own = readdirSync(ownNotes(project))
  const last = lastBuild(project)
  return own.length > 0 && last !== undefined && !own.includes(last.note)
}

export function lastBuild(project: string): { readonly note: string; readonly stamp: string } | undefined {
  const file = notePaths(project).find(existsSync)
  if (file === undefined) return undefined
  const [note = '', stamp = ''] = readFileSync(file, 'utf8').split(' ')
  return { note, stamp }
}

/** Is part of the key of each remembered build. */
export function buildGeneration(project: string): number {
  return readdirSync(scratchFolder(['generations', project])).length
}

export function forgetBuilds(project: string): void {
  writeFileSync(join(scratchFolder(['generations', project]), randomUUID()), '')
}

function ownNotes(project: string): string {
  return scratchFolder(['notes', project, buildGeneration(project)])
}

/** The second path is for a user without a writable home. */
function notePaths(project: string): string[] {
  const places = [userDirectory('XDG_CACHE_HOME') ?? [], join(tmpdir(), `faultline-${process.getuid?.()}`)].flat()
  return places.map((place) => join(place, 'builds', nameFor(project)))
}
