/**
 * Splits a `start` of the form `go run FLAGS PACKAGE ARGUMENTS`. faultline builds that package once, in the project, and runs
 * the program in the directory of each node.
 */
import { basename, resolve } from 'node:path'
import { DefinitionError } from '../../../base/definition-error.ts'
import { realPathOf } from '../files/list-files.ts'
import { withoutVariables } from '../scripts/leading-variables.ts'
import type { Variables } from '../scripts/recorder.ts'

/** What to build. It is the same for all nodes, unless their commands differ in it. */
export interface GoBuild {
  /** The `go` command, as `start` names it. */
  readonly go: string
  readonly directory: string
  /** Each flag is one word, such as `-tags=debug`. */
  readonly flags: readonly string[]
  /** One package, or files that end in `.go`. */
  readonly targets: readonly string[]
  /** The variables of `start` that the `go` command reads. */
  readonly env: Variables
}

export interface GoRun {
  readonly build: GoBuild
  readonly args: readonly string[]
  /** All variables that `start` sets. */
  readonly env: Readonly<Record<string, string>>
}

const flagWithValue =
  /^-(C|p|(asm|gc|gccgo|ld)flags|buildmode|compiler|cover(mode|pkg)|exec|installsuffix|mod(file)?|overlay|pgo|pkgdir|tags|toolexec)$/
/** The other variables with these beginnings, such as `GOGC` and `GOSSIP_PORT`, are for the program. */
const ofBuild =
  /^(CGO_\w+|CC|CXX|PATH|GO(111MODULE|AMD64|ARM64|CACHE|ENV|EXPERIMENT|FIPS140|FLAGS|INSECURE|MODCACHE|NOPROXY|NOSUMDB|PATH|PRIVATE|PROXY|ROOT|SUMDB|TMPDIR|TOOLCHAIN|WORK))$/

/**
 * Returns `undefined` for any other command. Throws a `DefinitionError` if it names no package. `forNode` has the same
 * words with the full paths that a node needs, while Go itself resolves those of the build.
 */
export function goRunIn(command: readonly string[], project: string, forNode = command): GoRun | undefined {
  const { env, words } = withoutVariables(forNode)
  const [go = ''] = words
  const rest = withoutVariables(command).words.slice(1)
  if (basename(go) !== 'go') return undefined
  const flags = takeFlags(rest)
  if (rest.shift() !== 'run') return undefined
  flags.push(...takeFlags(rest))
  const files = rest.findIndex((word) => !word.endsWith('.go'))
  const targets = rest.splice(0, files === -1 ? rest.length : Math.max(1, files))
  if (targets.length === 0) throw new DefinitionError('`go run` in start names no package, such as . or ./cmd/server')
  if (flagValue(flags, '-exec') !== undefined)
    throw new DefinitionError('`go run` in start has -exec, but faultline starts the program itself')
  const build = {
    go,
    directory: resolve(realPathOf(project), flagValue(flags, '-C') ?? '.'),
    flags: flags.filter((flag) => !flag.startsWith('-C=')),
    targets,
    env: Object.fromEntries(Object.entries(env).filter(([name]) => ofBuild.test(name))),
  }
  return { build, args: words.slice(words.length - rest.length), env }
}

/** The last one counts. */
export function flagValue(flags: readonly string[], name: string): string | undefined {
  return flags.findLast((flag) => flag.startsWith(`${name}=`))?.slice(name.length + 1)
}

/** Removes the flags at the beginning of `words`, and returns them. */
function takeFlags(words: string[]): string[] {
  const flags: string[] = []
  while (words[0]?.startsWith('-')) {
    const flag = (words.shift() ?? '').replace(/^--/, '-')
    flags.push(flagWithValue.test(flag) ? `${flag}=${words.shift() ?? ''}` : flag)
  }
  return flags
}
