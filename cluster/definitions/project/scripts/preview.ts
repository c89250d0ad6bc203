/**
 * Shows what the steps of a script would get, before any of its programs runs. The shell sets the variables and sources the
 * files, and the recorder takes the place of every other step. The result only serves to refuse a start.
 */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { quote } from 'shlex'
import { remembered } from '../../../base/scratch.ts'
import { commandsIn, leadingWords } from '../../shell-text.ts'
import { type Given, invocationOf, manifestAbove, type Script } from './package-manager.ts'
import { type Invocation, record, recorderPath } from './recorder.ts'
import { isBuild, stepsOf } from './steps.ts'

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
    return `${lastStepVariable}=${isLast} ${quote(recorderPath())} ${leadingWords(step.text)}${separator}`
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
  if ((/^(npm|pnpm|yarn)$/.test(program) || (program === 'node' && words.includes('--run'))) && depth < 5) {
    const { scripts = {} } = manifestAbove(directory)
    const commands = [`pre${args[0]}`, args[0] ?? '']
      .flatMap((name) => commandsIn(String(scripts[name] ?? '')))
      .filter(({ redirections, words: [first] }) => first !== 'mkdir' && (first !== 'echo' || redirections.length > 0))
    return commands.flatMap((command) => [
      ...[...command.words, ...command.redirections].flatMap((word) => word.match(/(?<=\$\{?)\w+/g) ?? []),
      ...namesReadBy(command.words, directory, depth + 1),
    ])
  }
  const path = resolve(directory, (interpreter.test(basename(program)) ? args[0] : program) ?? '')
  const found = path.length < 1000 && existsSync(path) ? statSync(path) : undefined
  const code = found?.isFile() && found.size <= maxProgramSize ? readFileSync(path, 'utf8') : ''
  const inline = interpreter.test(basename(program)) && found === undefined ? (args[0] ?? '') : ''
  return [...new Set(`${code} ${inline}`.match(/\b[A-Z][A-Z\d_]+\b/g))]
}
