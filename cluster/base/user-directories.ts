/** The user's directories, by the XDG Base Directory Specification. A relative path would lie in the project, so it is ignored. */
import { userInfo } from 'node:os'
import { isAbsolute, join } from 'node:path'

const belowHome = { XDG_CACHE_HOME: '.cache', XDG_STATE_HOME: '.local/state' } as const

/** The directory of faultline for this purpose. `undefined` if the variable has no absolute path, and the user no home. */
export function userDirectory(variable: keyof typeof belowHome): string | undefined {
  const given = absolute(process.env[variable])
  if (given !== undefined) return join(given, 'faultline')
  const home = homeDirectory()
  return home && join(home, belowHome[variable], 'faultline')
}

export function homeDirectory(): string | undefined {
  return absolute(process.env[process.platform === 'win32' ? 'USERPROFILE' : 'HOME']) ?? absolute(homeOfAccount())
}

function absolute(path: string | undefined): string | undefined {
  return path !== undefined && isAbsolute(path) ? path : undefined
}

/** A user id may have no passwd entry. */
function homeOfAccount(): string | undefined {
  try {
    return userInfo().homedir
  } catch {
    return undefined
  }
}
