/** The words with which `unshare` and `nsenter` work for root and for an ordinary user. */

/** An ordinary user has the rights for the other namespaces only within a user namespace. */
const isRoot = process.getuid?.() === 0
export const newUser = isRoot ? [] : ['--user', '--map-root-user']
export const enterUser = isRoot ? [] : ['--user', '--preserve-credentials']
/** Many programs refuse to run as root. */
export const asBefore = isRoot
  ? []
  : ['unshare', `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`]
