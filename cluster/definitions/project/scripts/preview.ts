/**
 * Shows what the steps of a script would get, before any of its programs runs. The shell sets the variables and sources the
 * files, and the recorder takes the place of every other step. The result only serves to refuse a start.
 */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { quote } from 'shlex'
import { remembered } from '../../../base/scratch.ts'
import { type Given, invocationOf, manifestAbove, type Script } from './package-manager.ts'
import { type Invocation, record, recorderPath } from './recorder.ts'
import { isBuild, stepsOf } from './steps.ts'

/** The words of a step up to its first pipe, redirection or command substitution. */
const firstWords = /^(?:"(?:[^"`$\\]|\$(?!\())*"|'[^']*'|\$(?!\()|[^\n;|&<>()"'`$\\#])*/

const lastStepVariable = 'FAULTLINE_LAST_STEP'
const interpreter = /^(node|tsx|ts-node|sh|bash|python3?)$/
const maxProgramSize = 1 << 20

/** The words of each result begin with its `NAME=VALUE` words. */
export function previewOf(script: Script, given: Given): Invocation[] {
  const steps = stepsOf(script.text, script.shell)
  const lines = steps.map((step, at) => {
    const isLast = at === steps.length - 1
    const separator = /^(&&|\|\|)$/.test(step.separator) ? step.separator : '\n'
    if (step.command !== undefined && !isBuild(step) && !isLast) return `{ ${step.text}\n}${separator}`
    return `${lastStepVariable}=${isLast} ${quote(recorderPath())} ${firstWords.exec(step.text)?.[0]}${separator}`
  })
  const args = script.yarn ? given.args.map(quote) : []
  const text = args.length > 0 ? [lines.join(' ').trimEnd(), ...args].join(' ') : lines.join(' ')
  const command = invocationOf({ ...script, text }, given)
  return remembered(['preview', command], () => [...record(command).calls])
}

/** A preview can end before its last step, if an earlier one needs the result of a build. */
export function isLastStep({ env }: Invocation): boolean {
  return env[lastStepVariable] === 'true'
}

/** The names in the file that a step executes, or in the scripts that it calls. A build may read these variables. */
export function namesReadBy(words: readonly string[], directory: string, depth = 0): string[] {
  const [program = '', ...args] = (words[0] === 'run' ? ['yarn', ...words] : words).filter(
    (word) => !/^\w+=|^-|^(npx|run|run-script)$/.test(word),
  )
  if (/^(npm|pnpm|yarn)$/.test(program) && depth < 5) {
    const { scripts = {} } = manifestAbove(directory)
    const text = [`pre${args[0]}`, args[0] ?? ''].map((name) => scripts[name] ?? '').join(';')
    const steps = text.split(/[;&|\n]+/).filter((step) => !/^\s*(mkdir |echo [^>]*$)/.test(step))
    return steps.flatMap((step) => [
      ...(step.match(/(?<=\$\{?)\w+/g) ?? []),
      ...namesReadBy(step.trim().split(/\s+/), directory, depth + 1),
    ])
  }
  const path = resolve(directory, (interpreter.test(basename(program)) ? args[0] : program) ?? '')
  const found = path.length < 1000 && existsSync(path) ? statSync(path) : undefined
  const code = found?.isFile() && found.size <= maxProgramSize ? readFileSync(path, 'utf8') : ''
  const inline = interpreter.test(basename(program)) && found === undefined ? (args[0] ?? '') : ''
  return [...new Set(`${code} ${inline}`.match(/\b[A-Z][A-Z\d_]+\b/g))]
}
