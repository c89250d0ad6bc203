/** Imitates a machine that has only Node.js, a shell and basic utilities, so that CI notices a test that needs more. */
import { chmodSync, copyFileSync, existsSync, mkdirSync, realpathSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { $, which } from 'zx'

const basicUtilities =
  `sh bash env test true false echo printf cat cp mv rm mkdir rmdir ln ls touch chmod sleep head tail
  wc tr cut sort seq date dirname basename id uname mkfifo mktemp dd sync tee yes grep sed tar gzip`.split(/\s+/)

/** The folders in which faultline and its tests find programs, also without PATH. */
const programFolders = ['/usr/lib/postgresql', '/usr/local/bin', '/usr/sbin', '/sbin', '/usr/bin', '/bin']

interface BareMachine {
  /** A new folder for copies of the utilities. */
  readonly folder: string
  /** The folder with `node`, `npm` and `npx`. */
  readonly nodeFolder: string
  /** The words that make a command run as another user, if any. */
  readonly asUser: readonly string[]
}

/**
 * Returns the words to put before a command. They hide all other programs in a private mount namespace. Without the right
 * to make one, they only set PATH.
 */
export function onBareMachine({ folder, nodeFolder, asUser }: BareMachine): string[] {
  const [bin, tools] = [join(folder, 'bin'), join(folder, 'tools')]
  for (const name of basicUtilities) copyProgram(name, bin)
  const withPath = ['env', `PATH=${nodeFolder}${delimiter}${bin}`]
  if (!$.sync({ nothrow: true, quiet: true })`unshare --mount true`.ok) return [...asUser, ...withPath]

  const mount = copyProgram('mount', tools)
  const hidden = new Set(programFolders.filter(existsSync).map((path) => realpathSync(path)))
  const script = [...[...hidden].map((path) => `${mount} --bind ${bin} ${path}`), 'exec "$@"'].join(' && ')
  const changeUser = asUser.map((word, at) => (at === 0 ? copyProgram(word, tools) : word))
  return ['unshare', '--mount', 'sh', '-c', script, 'sh', ...changeUser, ...withPath]
}

function copyProgram(name: string, folder: string): string {
  const copy = join(folder, name)
  mkdirSync(folder, { recursive: true })
  copyFileSync(which.sync(name), copy)
  chmodSync(copy, 0o755) // The copy must not keep a set-user-ID bit.
  return copy
}
