/**
 * Lets the shell run a script up to its last command, and records that command instead of running it.
 *
 * The last command differs between nodes, as in `. ./env.sh && tsc && node dist/main.js --raft $((PORT + 1))`. So the shell
 * runs the script again for each node, but every *build*, which is a step that runs a program, runs only the first time.
 * Later it only repeats its exit code. Steps that set variables, change the directory or test something always run.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { quote } from 'shlex'
import { DefinitionError } from '../../../base/definition-error.ts'
import { makeDirectory } from '../../../base/make-directory.ts'
import { remembered, scratchFolder } from '../../../base/scratch.ts'
import { buildGeneration } from '../turns/last-build.ts'
import { buildInTurn, turnProjectOf, useProject } from '../turns/turns.ts'
import { type Given, invocationOf, type Script } from './package-manager.ts'
import { isLastStep, namesReadBy, previewOf } from './preview.ts'
import {
  failureText,
  type Invocation,
  NotRecordable,
  overridesVariable,
  type Recording,
  record,
  recorderPath,
  type Variables,
} from './recorder.ts'
import { isBuild, type SimpleCommand, type Step, stepsOf } from './steps.ts'
import { isNpxTool, nodeOrWatcher } from './watchers.ts'
import { inYarnShell, withoutBinFolder } from './yarn-shell.ts'

export interface ScriptOptions {
  /** The directory of the node. It may not exist, so builds get another one in its place. */
  readonly nodeDirectory: string
  /** Gets the steps of each main script as `previewOf` sees them, also if it cannot be recorded. */
  onPreview(steps: readonly Invocation[]): void
  /** Called before any build runs. May throw. Returns the variables whose given value must win over that of the script. */
  beforeBuilds(builds: readonly Invocation[]): readonly string[]
  onWarning(text: string): void
}

/** Programs that set variables, and then run the command in their last arguments. */
const launcher = /^(env|cross-env|dotenv|dotenvx|env-cmd)$/
const manager = /^(npm|pnpm|yarn)$/
const overriding = `eval "$${overridesVariable}";`

/**
 * `scripts` ends with the main one. Throws `NotRecordable` before anything runs if that does not end in a Node.js command,
 * and a `DefinitionError` with the output if a build fails.
 */
export function lastCommandOf(scripts: readonly Script[], given: Given, options: ScriptOptions): Invocation {
  const home = scripts.at(-1)?.directory ?? '.'
  useProject(home)
  const project = turnProjectOf(home)
  const generation = buildGeneration(project)
  const previews = scripts.map((script) => previewOf(script, given))
  const main = previews.pop() ?? []
  options.onPreview(main)
  const rewritten = scripts.map((script, at) =>
    rewrite(script, { isMain: at === scripts.length - 1, generation, ...options }),
  )
  const builds = [...previews.flat(), ...main.filter((step) => !isLastStep(step))]
  const overridden = options.beforeBuilds(builds)
  const run = (env: Variables): Invocation | { readonly problem: string } => {
    let last: Invocation | undefined
    for (const script of rewritten) {
      const recording = recordScript(script, { ...given, env }, overridden)
      last = recording.calls[0]
      if (recording.failure) return { problem: failureText(`the script '${script.name}'`, recording) }
    }
    return last ?? { problem: `the script '${scripts.at(-1)?.name}' has ended before its last command` }
  }
  const key = rewritten.map(({ directory, text }) => [directory, text])
  const built = remembered(['build', key], () => {
    const standIn = join(scratchFolder(['node', key]), basename(options.nodeDirectory))
    makeDirectory(standIn)
    const env = withPathReplaced(given.env, { from: options.nodeDirectory, to: standIn })
    const names = builds.flatMap(({ directory, words }) => namesReadBy(words, directory))
    const read = names.filter((name) => name in env)
    const steps = rewritten.flatMap(({ builds, directory }) => builds.map(({ text }) => [directory, text]))
    const recipe = [steps, builds.map(({ words }) => words), names.map((name) => env[name] ?? process.env[name])]
    const stepFolders = rewritten.flatMap(({ builds }) => builds.map(({ statusFile }) => dirname(statusFile)))
    const build = { project, recipe, env: given.env, stepFolders, standIn }
    const result = steps.length > 0 ? buildInTurn(build, () => run(env)) : run(env)
    const hasWritten = existsSync(standIn) && readdirSync(standIn).length > 0
    return { ...('problem' in result && result), hasWritten, inputs: read.map((name) => [name, env[name]] as const) }
  })
  if (built.problem !== undefined) throw new DefinitionError(built.problem)
  if (built.hasWritten) throw new NotRecordable("one of its steps writes into the node's directory")
  const [differing] = built.inputs.find(([name, value]) => given.env[name] !== value) ?? []
  if (differing) throw new NotRecordable(`a build reads ${differing}, which depends on the node`)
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

/** The builds get the given values of the `overridden` variables. */
function recordScript(script: Script, given: Given, overridden: readonly string[]): Recording {
  const assignments = overridden.map((name) => `${name}=${quote(given.env[name] ?? '')};`)
  const { directory, yarn } = script
  if (yarn === undefined) {
    const overrides = assignments.map((each) => `export ${each}`).join(' ')
    return record(invocationOf(script, { ...given, env: { ...given.env, [overridesVariable]: overrides } }))
  }
  // Yarn's shell has no `eval`, and exports each assignment.
  const text = script.text.replaceAll(overriding, () => assignments.join(' '))
  const { calls, ...end } = record(inYarnShell(yarn, { ...script, text }, given))
  return { ...end, calls: calls.map((call) => withoutBinFolder(call, directory, yarn.manager[0] ?? 'yarn')) }
}

interface Rewritten extends Script {
  /** The builds whose failure the script ignores have a `statusFile`. */
  readonly builds: readonly { readonly text: string; readonly statusFile: string }[]
}

interface RewriteOptions extends ScriptOptions {
  readonly isMain: boolean
  /** The builds run once for each value of `buildGeneration`. */
  readonly generation: number
}

function rewrite(script: Script, { generation, isMain, onWarning }: RewriteOptions): Rewritten {
  const { directory, shell, text, yarn } = script
  const all = stepsOf(text, shell)
  if (all.some(({ separator }) => separator === '&')) throw new NotRecordable('it starts a command in the background')
  // A `pre` script has its own shell, so all of it is one build.
  const whole = all.map((step) => `{ ${overriding} ${step.text}\n}${step.separator}`).join(' ')
  const steps: Step[] = isMain ? all : [{ text, separator: '' }]
  const last = isMain ? steps.pop() : undefined
  if (isMain && (last?.command === undefined || steps.at(-1)?.separator === '||'))
    throw new NotRecordable('its last command has a pipe, a redirection or a condition')
  const ending = last?.command ? withRecorder(last.command, script) : ''
  const builds: Rewritten['builds'][number][] = []
  const lines = steps.map((step, at) => {
    if (/^(ulimit|umask)\s/.test(step.text))
      onWarning(`\`${step.text}\` in the script '${script.name}' has no effect on the nodes.`)
    if (isMain && /^exec\s/.test(step.text)) throw new NotRecordable('it has `exec` before its last command')
    if (isMain && !isBuild(step)) return `${yarn ? `${step.text} ` : `{ ${step.text}\n}`}${step.separator}`
    if (yarn && /\$\{?[\d@#]/.test(step.text.replace(/'[^']*'/g, '')))
      throw new NotRecordable(`\`${step.text}\` reads the arguments of the node`)
    const folder = scratchFolder(['step', generation, directory, shell, text.replace(last?.text ?? '', ''), at])
    const isIgnored = step.separator === ';' || step.separator === '\n'
    builds.push({ text: step.text, statusFile: join(folder, isIgnored ? 'status' : 'none') })
    const code = `${isMain ? `${overriding} ${step.text}` : whole || ':'}${yarn ? '' : '\n'}`
    const once = onlyOnce(step.text, { code, folder })
    return `${isMain && !yarn ? unlessInShell(step.text, once) : once}${step.separator}`
  })
  return { ...script, text: [...lines, ending].join(' '), builds }
}

/**
 * A build that reads a variable may depend on the node. It fails if the value differs from that of its one run. Nodes get
 * their own directory from faultline, so `mkdir` is exempt. The result uses only syntax that Yarn's shell has too.
 */
function onlyOnce(step: string, { code, folder }: { readonly code: string; readonly folder: string }): string {
  const read = /^mkdir [^;&|]*$/.test(step) ? [] : step.matchAll(/\$\{?([A-Za-z_]\w*)|\$\(\((.*?)\)\)/g)
  const names = [...read].flatMap(([, name, formula = '']) => name ?? formula.match(/[A-Za-z_]\w*/g) ?? [])
  const values = `"${names.map((name) => `\${${name}:-}`).join(' ')}"`
  const [status, inputs] = ['status', 'inputs'].map((name) => quote(join(folder, name)))
  const complaint = `\`${step}\` depends on the node`.replaceAll('\n', ' ')
  const lines = [
    `test -e ${status} || { printf %s ${values} >${inputs}; ( ${code} ); echo $? >${status}; }`,
    `test "x$(cat ${inputs})" = "x$(printf %s ${values})" || { echo ${quote(complaint)}; exit 1; }`,
    `(exit "$(cat ${status})")`,
  ]
  return `{ ${lines.join('; ')}; }`
}

/** A function or a built-in command such as `read` may set variables, so it runs for each node. */
function unlessInShell(step: string, once: string): string {
  const [, name] = /^([\w-]+)(?:\s|$)/.exec(step) ?? []
  if (name === undefined || /^(echo|printf|true|pwd|kill|test|if|for|while|until|case|time)$/.test(name)) return once
  return `if [ "$(command -v ${name})" = ${name} ]; then ${step}\nelse ${once}; fi`
}

/** The recorder comes after the variables of the command, and after the programs that set more of them. */
function withRecorder({ assignments, words: given }: SimpleCommand, { yarn }: Script): string {
  const words = given.slice(given[0] === 'exec' ? 1 : 0)
  const program = basename(words.find(isNpxTool) ?? '')
  const isEnd = (word: string): boolean =>
    nodeOrWatcher.test(word) || manager.test(word) || (yarn !== undefined && word === 'run')
  const inner = words.findIndex(
    (word, at) => at > 0 && !word.includes('=') && (word === 'npx' || isEnd(basename(word))),
  )
  // A first word that is quoted or a variable may stand for Node.js.
  const direct = isEnd(program) || /^["$]/.test(words[0] ?? '') ? 0 : -1
  const at = launcher.test(program) ? inner : direct
  if (at < 0) throw new NotRecordable(`it ends in ${program || 'an assignment'}, and not in a Node.js command`)
  return [...assignments, ...words.toSpliced(at, 0, quote(recorderPath()))].join(' ')
}

function withPathReplaced(env: Variables, { from, to }: { readonly from: string; readonly to: string }): Variables {
  const path = new RegExp(`(?<![\\w/])${RegExp.escape(from)}(?!\\w)`, 'g')
  return Object.fromEntries(Object.entries(env).map(([name, value]) => [name, value?.replace(path, () => to) ?? null]))
}
