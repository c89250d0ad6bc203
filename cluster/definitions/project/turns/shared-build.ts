/**
 * Lets a command use the build on which another command is running, instead of waiting to repeat it. Parallel test files
 * would otherwise run one after another. In doubt, a build is not shared, which only costs that wait.
 */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { nameFor } from '../../../base/scratch.ts'

export interface Build {
  readonly project: string
  /** Equal for builds that can replace each other. */
  readonly recipe: unknown
  /** The variables of the definition. */
  readonly env: Readonly<Record<string, string | null>>
  /** The folder in which each step records its `status`, and the values of its variables as `inputs`. */
  readonly stepFolders: readonly string[]
  /** A script gets this folder in place of the node's directory. */
  readonly standIn?: string
}

const mostFiles = 20_000
/** These folders change while tests run. */
const notSource = /\/(node_modules|\.git|results\/(runs|campaigns))$/
/**
 * The variables that say in which terminal, login or test worker a command runs. No system call shows which variables a
 * build reads, and a compiler reads some that the project never names, such as `NODE_ENV`. So all others must be equal.
 */
const ofSession = [
  /^(TMUX|ZELLIJ|KITTY|WEZTERM|ALACRITTY|GHOSTTY|KONSOLE|GNOME_TERMINAL|TERMINATOR|TILIX|ITERM|VTE|WT|VSCODE)(_\w+)?$/,
  /^(TERM|SSH|(XDG|DBUS|SHELL|STARSHIP|ATUIN)_SESSION)(_\w+)?$/,
  /^(STY|WINDOW|WINDOWID|DISPLAY|COLORTERM|COLUMNS|LINES|GPG_TTY|WSL_INTEROP|OLDPWD|SHLVL)$/,
  /^(VITEST_(POOL|WORKER)|JEST_WORKER|NODE_TEST_WORKER)_ID$/,
]
/** The shell of a build does not get the caller's directory, and `_` is only the program that started the command. */
const ofCaller = ['PWD', '_']
const plainSuccess = Object.entries({ status: '0\n', inputs: '' })

/** Identifies the build's steps, its variables and the project's files. `undefined` if those cannot all be listed. */
export function stampOf(build: Build): string | undefined {
  const inputs = inputsOf(build)
  return inputs && [inputs.hash, ...inputs.session].join()
}

/** Whether the build has the inputs of this stamp. A variable of the session may differ, unless a file of the project names it. */
export function hasStamp(build: Build, stamp: string): boolean {
  const [hash, ...session] = stamp.split(',')
  const own = inputsOf(build)
  if (own === undefined || own.hash !== hash) return false
  const differing = [...session, ...own.session].filter((each) => session.includes(each) !== own.session.includes(each))
  if (differing.length === 0) return true
  const names = new RegExp(`\\b(${differing.map((each) => RegExp.escape(each.split('=')[0] ?? '')).join('|')})\\b`)
  try {
    return !own.files.some(({ path, size }) => size > 0 && names.test(readFileSync(path, 'latin1')))
  } catch {
    return false
  }
}

interface Inputs {
  /** Covers all inputs but `session`. */
  readonly hash: string
  /** `NAME=HASH` for each variable of the session. */
  readonly session: readonly string[]
  readonly files: readonly { readonly path: string; readonly ctimeMs: number; readonly size: number }[]
}

function inputsOf({ env, project, recipe }: Build): Inputs | undefined {
  const paths = [project]
  const files: Inputs['files'][number][] = []
  try {
    for (const path of paths) {
      if (paths.length > mostFiles) return undefined
      const stats = statSync(path)
      if (!stats.isDirectory()) files.push({ path, ctimeMs: stats.ctimeMs, size: stats.size })
      else
        paths.push(...readdirSync(path).flatMap((name) => (notSource.test(join(path, name)) ? [] : join(path, name))))
    }
  } catch {
    return undefined
  }
  const variables = Object.entries({ ...process.env, ...env }).filter(([name]) => !ofCaller.includes(name))
  const session = variables.filter(([name]) => ofSession.some((pattern) => pattern.test(name)))
  const hash = nameFor([recipe, variables.filter((each) => !session.includes(each)).sort(), files])
  return { hash, session: session.map(([name, value]) => `${name}=${nameFor([hash, value])}`), files }
}

/** Whether each step of a finished build has succeeded, and none depends on the node. */
export function isShareable({ standIn, stepFolders }: Build): boolean {
  const has = (file: string, text: string): boolean => existsSync(file) && readFileSync(file, 'utf8') === text
  const isPlain = (folder: string): boolean => plainSuccess.every(([name, text]) => has(join(folder, name), text))
  const isEmpty = (folder: string): boolean => existsSync(folder) && readdirSync(folder).length === 0
  return stepFolders.every(isPlain) && (standIn === undefined || isEmpty(standIn))
}

/** The script then skips these steps, as it does for the second node. */
export function markAsBuilt({ stepFolders }: Build): void {
  for (const folder of stepFolders) for (const [name, text] of plainSuccess) writeFileSync(join(folder, name), text)
}
