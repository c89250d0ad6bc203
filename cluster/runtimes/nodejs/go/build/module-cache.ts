/**
 * Go refuses an overlay for a file in its module cache. So the build reaches such a module, or a toolchain that Go has
 * downloaded, through a link.
 */
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { makeDirectory } from '../../../../base/make-directory.ts'
import { nameFor, scratchFolder, writeWhole } from '../../../../base/scratch.ts'
import { userDirectory } from '../../../../base/user-directories.ts'
import { askGo, type Module } from '../../../../definitions/project/go/go-command.ts'
import type { GoBuild } from '../../../../definitions/project/go/go-run.ts'
import type { Overlay } from './linux-files.ts'

/** Go's cache finds a compiled package by its directory, so a link outlives the command if the user has a cache. */
export function linkTo(directory: string): string {
  const cache = userDirectory('XDG_CACHE_HOME')
  const name = join(nameFor(directory).slice(0, 8), basename(directory).replace('@', '-'))
  const link = cache && linked(directory, join(cache, 'go', name))
  return link ?? linked(directory, join(scratchFolder('links'), name)) ?? directory
}

function linked(directory: string, link: string): string | undefined {
  try {
    makeDirectory(dirname(link), 0o700)
    symlinkSync(directory, link)
  } catch {
    // The link may exist already.
  }
  return existsSync(link) ? link : undefined
}

/** Replaces these modules by their links. `file` is the `go.work` of the build, or else its `go.mod`. */
export function replacing(modules: readonly Module[], file: string, build: GoBuild): Overlay {
  const overlay: Overlay = new Map()
  if (modules.length === 0) return overlay
  const flags = modules.map(({ Dir = '', GoMod = '', Path }) => {
    // An old module has no such file, and only its copy in the cache does.
    overlay.set(join(linkTo(Dir), 'go.mod'), readFileSync(GoMod, 'utf8'))
    return `-replace=${Path}=${linkTo(Dir)}`
  })
  const kind = file.endsWith('.work') ? 'work' : 'mod'
  const copy = join(scratchFolder(file), `go.${kind}`)
  writeWhole(copy, readFileSync(file, 'utf8'))
  return overlay.set(file, askGo(build, [kind, 'edit', '-print', ...flags, copy]))
}
