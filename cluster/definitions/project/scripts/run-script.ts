/**
 * Lets the shell run a script up to its last command, and records that command instead of running it.
 *
 * The last command differs between nodes, as in `. ./env.sh && tsc && node dist/main.js --raft $((PORT + 1))`. So the shell
 * runs the script again for each node, but every *build*, which is a step that runs a program, runs only the first time.
 * Later it only repeats its exit code. Steps that set variables, change the directory or test something always run.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { quote } from 'shlex'
import { DefinitionError } from '../../../base/definition-error.ts'
import { remembered, scratchFolder } from '../../../base/scratch.ts'
import { type Script, withArguments } from './package-manager.ts'
import { type Invocation, NotRecordable, record, recorderPath, type Variables } from './recorder.ts'
import { type SimpleCommand, type Step, stepsOf } from './steps.ts'
import { isNpxTool, nodeOrWatcher } from './watchers.ts'

export interface ScriptOptions {
  /** The directory of the definition. */
  readonly project: string
  /** The directory of the node. It may not exist, so builds get another one in its place. */
  readonly nodeDirectory: string
  /** Called before any build runs in a package. May throw. */
  beforeBuild(place: Omit<Invocation, 'words'>): void
  onWarning(text: string): void
}

/** The commands that change or inspect the state of the shell. */
const stateWords = String.raw`export|readonly|unset|set|cd|\.|source|eval|alias`
const builtIn = new RegExp(String.raw`^(${stateWords}|\[|test|true|false|:|echo|printf|exit|ulimit|umask)$`)
const changesState = new RegExp(
  String.raw`(^|[;&|{)\n]|\b(then|else|do)\s)\s*((${stateWords}|exit)\s|\w+=\S*\s*($|[;&|}\n])|\w+\s*\(\))`,
)

/** Programs that set variables, and then run the command in their last arguments. */
const launcher = /^(env|cross-env|dotenv|dotenvx|env-cmd)$/
const manager = /^(npm|pnpm|yarn)$/

/** Builds never run for a definition in this directory. The old code of a failure has links into today's project. */
export function forbidBuildsIn(project: string): void {
  writeFileSync(banOf(project), '')
}

/**
 * `scripts` ends with the main one. Throws `NotRecordable` before anything runs if that does not end in a Node.js command,
 * and a `DefinitionError` with the output if a build fails.
 */
export function lastCommandOf(
  scripts: readonly Script[],
  given: { readonly env: Variables; readonly args: readonly string[] },
  options: ScriptOptions,
): Invocation {
  const rewritten = scripts.map((script, at) => rewrite(script, { isMain: at === scripts.length - 1, ...options }))
  const run = (env: Variables): Invocation | { readonly problem: string } => {
    let last: Invocation | undefined
    for (const { directory, env: added, name, shell, text } of rewritten) {
      const variables = Object.entries(added).map(([key, value]) => [key, value && withArguments(value, given.args)])
      const words = [shell, '-c', withArguments(text, given.args)]
      const { calls, failure, output } = record({ directory, env: { ...env, ...Object.fromEntries(variables) }, words })
      last = calls[0]
      if (failure) return { problem: `the script '${name}' has failed (${failure})${output && `:\n${output}`}` }
    }
    return last ?? { problem: `the script '${scripts.at(-1)?.name}' has ended before its last command` }
  }
  const key = rewritten.map(({ directory, text }) => [directory, text])
  const built = remembered(['build', key], () => {
    for (const { builds, directory } of rewritten) if (builds.length > 0) options.beforeBuild({ directory, ...given })
    const standIn = join(scratchFolder(['node', key]), basename(options.nodeDirectory))
    mkdirSync(standIn, { recursive: true })
    const result = run(withPathReplaced(given.env, { from: options.nodeDirectory, to: standIn }))
    return { ...('problem' in result && result), hasWritten: existsSync(standIn) && readdirSync(standIn).length > 0 }
  })
  if (built.problem !== undefined) throw new DefinitionError(built.problem)
  if (built.hasWritten) throw new NotRecordable("one of its steps writes into the node's directory")
  const result = remembered(['command', key, scripts, given], () => run(given.env))
  if ('problem' in result) throw new NotRecordable(result.problem.split('\n').at(-1))
  for (const { statusFile, text } of rewritten.flatMap(({ builds }) => builds)) {
    const status = existsSync(statusFile) ? readFileSync(statusFile, 'utf8').trim() : '0'
    if (status !== '0')
      options.onWarning(
        `\`${text}\` has failed with exit ${status}, and its script went on. The nodes may run old code.`,
      )
  }
  return result
}

interface Rewritten extends Script {
  /** The builds whose failure the script ignores have a `statusFile`. */
  readonly builds: readonly { readonly text: string; readonly statusFile: string }[]
}

function rewrite(
  script: Script,
  { isMain, onWarning, project }: ScriptOptions & { readonly isMain: boolean },
): Rewritten {
  const { directory, shell, text } = script
  const steps: Step[] = isMain ? stepsIn(script) : [{ text: `( ${text}\n)`, separator: '' }]
  const last = isMain ? steps.pop() : undefined
  if (isMain && (last?.command === undefined || steps.at(-1)?.separator === '||'))
    throw new NotRecordable('its last command has a pipe, a redirection or a condition')
  const ending = last?.command ? withRecorder(last.command) : ''
  const mayBuild = !existsSync(banOf(project))
  const builds: Rewritten['builds'][number][] = []
  const lines = steps.map((step, at) => {
    if (/^(ulimit|umask)\s/.test(step.text))
      onWarning(`\`${step.text}\` in the script '${script.name}' has no effect on the nodes.`)
    if (isMain && !isBuild(step)) return `{ ${step.text}\n}${step.separator}`
    const folder = scratchFolder(['step', directory, shell, text.replace(last?.text ?? '', ''), at])
    const isIgnored = step.separator === ';' || step.separator === '\n'
    builds.push({ text: step.text, statusFile: join(folder, isIgnored ? 'status' : 'none') })
    return `${mayBuild ? onlyOnce(step.text, folder) : ':'}${step.separator}`
  })
  return { ...script, text: [...lines, ending].join(' '), builds }
}

function stepsIn({ shell, text }: Script): Step[] {
  const found = remembered<Step[] | string>(['steps', shell, text], () => {
    try {
      return stepsOf(text, shell)
    } catch (error) {
      if (error instanceof NotRecordable) return error.message
      throw error
    }
  })
  if (typeof found === 'string') throw new NotRecordable(found)
  return found
}

function isBuild({ command, text }: Step): boolean {
  if (command === undefined) return text.startsWith('(') || !changesState.test(text)
  return command.words.length > 0 && !builtIn.test(command.words[0] ?? '')
}

/**
 * A build that reads a variable may depend on the node. It fails if the value differs from that of its one run. Nodes get
 * their own directory from faultline, so `mkdir` is exempt.
 */
function onlyOnce(step: string, folder: string): string {
  const read = /^(\( )?mkdir [^;&|]*$/.test(step) ? [] : step.matchAll(/\$\{?([A-Za-z_]\w*)|\$\(\((.*?)\)\)/g)
  const names = [...read].flatMap(([, name, formula = '']) => name ?? formula.match(/[A-Za-z_]\w*/g) ?? [])
  const values = `"${names.map((name) => `\${${name}-}`).join(' ')}"`
  const [status, inputs] = ['status', 'inputs'].map((name) => quote(join(folder, name)))
  const complaint = `\`${step.replace(/^\( |\n\)$/g, '')}\` depends on the node`.replaceAll('\n', ' ')
  return `{
    if [ ! -e ${status} ]; then printf %s ${values} >${inputs}; { ${step}\n}; echo $? >${status}; fi
    [ "$(cat ${inputs})" = "$(printf %s ${values})" ] || { echo ${quote(complaint)}; exit 1; }
    (exit "$(cat ${status})")
  }`
}

/** The recorder comes after the variables of the command, and after the programs that set more of them. */
function withRecorder({ assignments, words: given }: SimpleCommand): string {
  const words = given.slice(given[0] === 'exec' ? 1 : 0)
  const program = basename(words.find(isNpxTool) ?? '')
  const isEnd = (word: string): boolean => nodeOrWatcher.test(word) || manager.test(word)
  const inner = words.findIndex(
    (word, at) => at > 0 && !word.includes('=') && (word === 'npx' || isEnd(basename(word))),
  )
  const at = launcher.test(program) ? inner : isEnd(program) || /^["$]/.test(words[0] ?? '') ? 0 : -1
  if (at < 0) throw new NotRecordable(`it ends in ${program || 'an assignment'}, and not in a Node.js command`)
  return [...assignments, ...words.toSpliced(at, 0, quote(recorderPath()))].join(' ')
}

function withPathReplaced(env: Variables, { from, to }: { readonly from: string; readonly to: string }): Variables {
  const path = new RegExp(`(?<![\\w/])${from.replace(/[^\w/]/g, '\\$&')}(?!\\w)`, 'g')
  return Object.fromEntries(Object.entries(env).map(([name, value]) => [name, value?.replace(path, () => to) ?? null]))
}

function banOf(project: string): string {
  return join(scratchFolder(['project', project]), 'no-builds')
}
