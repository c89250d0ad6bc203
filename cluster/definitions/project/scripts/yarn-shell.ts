/**
 * Runs a script in the built-in shell of Yarn 3 and later, through `yarn exec`. That shell differs from `sh`: `$0` is the
 * first argument, `run` calls another script, and there are no keywords, comments or line breaks.
 */
import { delimiter, join } from 'node:path'
import { quote } from 'shlex'
import type { Invocation, Variables } from './recorder.ts'

export interface YarnShell {
  /** Yarn, and the words that choose its package. */
  readonly manager: readonly string[]
  /** The arguments before those of the node. */
  readonly flags: readonly string[]
  /** Where Yarn is called. */
  readonly directory: string
}

/** Yarn itself appends the arguments, unless the script uses them. */
export function inYarnShell(
  { directory, flags, manager }: YarnShell,
  script: Readonly<Record<'name' | 'text' | 'directory', string>>,
  { args, env }: { readonly args: readonly string[]; readonly env: Variables },
): Invocation {
  return {
    directory,
    env: { ...env, npm_lifecycle_event: script.name },
    words: [...manager, 'exec', `cd ${quote(script.directory)}; ${script.text}`, ...flags, ...args],
  }
}

/** Yarn gives a script a folder with links to `node`, `run` and the programs of its packages, and removes it afterwards. */
export function withoutBinFolder({ directory, env, words }: Invocation, ofPackage: string, yarn: string): Invocation {
  const { BERRY_BIN_FOLDER: removed, ...others } = env
  const bins = [ofPackage, env.PROJECT_CWD ?? ofPackage].map((each) => join(each, 'node_modules/.bin'))
  const PATH = [...new Set(bins), ...(env.PATH ?? '').split(delimiter).filter((each) => each !== removed)].join(
    delimiter,
  )
  const program = words[0]?.replace(`${removed}/`, '') ?? ''
  const start = program === 'run' ? [yarn, 'run'] : [program === 'yarn' ? yarn : program]
  return {
    directory,
    env: { ...others, PATH, npm_execpath: null, npm_node_execpath: null },
    words: [...start, ...words.slice(1)],
  }
}
