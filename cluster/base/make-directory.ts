/**
 * Replaces the recursive `mkdir` of Node.js. That one loops for ever, and handles no signal meanwhile, if a parent exists but
 * reports ENOENT for each new entry. A deleted working directory does so, and so does `/proc`.
 */
import { existsSync, mkdirSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

/** Creates a directory and its missing parents. Returns the outermost one that it has created. */
export function makeDirectory(path: string, mode = 0o777): string | undefined {
  if (isDirectory(path)) return undefined
  const parent = dirname(path)
  const outermost = parent === path || existsSync(parent) ? undefined : makeDirectory(parent, mode)
  try {
    mkdirSync(path, mode)
    return outermost ?? path
  } catch (error) {
    // Another process may have been quicker.
    if (isDirectory(path)) return outermost
    throw error
  }
}

function isDirectory(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory()
}
