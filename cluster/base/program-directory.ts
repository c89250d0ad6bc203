/** Finds a place for the small programs that faultline writes. Hardened machines mount the temporary directory `noexec`. */
import { randomUUID } from 'node:crypto'
import { accessSync, constants, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeDirectory } from './make-directory.ts'
import { userDirectory } from './user-directories.ts'

/** The temporary directory, or else the user's cache. Returns `undefined` if neither allows programs. */
export function programDirectory(): string | undefined {
  return [tmpdir(), userDirectory('XDG_CACHE_HOME')].find((each) => each !== undefined && allowsPrograms(each))
}

function allowsPrograms(directory: string): boolean {
  const file = join(directory, `faultline-${randomUUID()}`)
  try {
    makeDirectory(directory, 0o700)
    writeFileSync(file, '', { mode: 0o700 })
    try {
      accessSync(file, constants.X_OK)
    } finally {
      rmSync(file)
    }
    return true
  } catch {
    return false
  }
}
