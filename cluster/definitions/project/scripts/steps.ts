/**
 * Groups the tokens of a script into steps, which end at `&&`, `||`, `;`, `&` and line breaks. The steps are run, so the shell
 * confirms each end with `-n`, which only checks the syntax. For example, the first `;` in `if a; then b; fi` ends no step,
 * because `{ if a; (:); }` is a syntax error.
 */
import { spawnSync } from 'node:child_process'
import { remembered } from '../../../base/scratch.ts'
import { tokensOf } from '../../shell-text.ts'

export interface Step {
  readonly text: string
  /** `&&`, `||`, `;`, `&` or a line break. Empty at the end of the script. */
  readonly separator: string
  /** Absent unless the step consists of words alone, without a pipe, a redirection or a keyword. */
  readonly command?: SimpleCommand
}

export interface SimpleCommand {
  /** The leading `NAME=VALUE` words, as they are written. */
  readonly assignments: readonly string[]
  /** The other words, as they are written. */
  readonly words: readonly string[]
}

/** The commands that change or inspect the state of the shell. */
const stateWords = String.raw`export|readonly|unset|set|cd|\.|source|eval|alias`
const builtIn = new RegExp(String.raw`^(${stateWords}|\[|test|true|false|:|echo|printf|exit|ulimit|umask)$`)
const changesState = new RegExp(
  String.raw`(^|[;&|{)\n]|\b(then|else|do)\s)\s*((${stateWords}|exit)\s|\w+=\S*\s*($|[;&|}\n])|\w+\s*\(\))`,
)

export function stepsOf(script: string, shell: string): Step[] {
  return remembered(['steps', shell, script], () => split(script, shell))
}

/** Whether a step runs a program, and leaves the state of the shell alone. */
export function isBuild({ command, text }: Step): boolean {
  if (command === undefined) return text.startsWith('(') || !changesState.test(text)
  return command.words.length > 0 && !builtIn.test(command.words[0] ?? '')
}

const separators = ['&&', '||', ';', '&', '\n']

function split(script: string, shell: string): Step[] {
  const parses = (text: string): boolean => spawnSync(shell, ['-n', '-c', text], { stdio: 'ignore' }).status === 0
  const steps: Step[] = []
  const add = (text: string, separator: string): void => {
    const command = simpleCommandOf(text, parses)
    const isBlank = command !== undefined && command.assignments.length + command.words.length === 0
    if (!isBlank) steps.push({ text: text.trim(), separator, ...(command && { command }) })
  }
  let from = 0
  for (const { from: end, to, type, value: separator } of tokensOf(script)) {
    if (type !== 'operator' || !separators.includes(separator)) continue
    const text = script.slice(from, end)
    if (/\|\s*$/.test(text) || !parses(`{ ${text}${separator} (:); }`)) continue
    add(text, separator)
    from = to
  }
  add(script.slice(from), '')
  return steps
}

const keyword = /^(if|for|while|until|case|function|time|!|\{|\[\[)$/

/** The list of a `for` loop accepts only words. */
function simpleCommandOf(text: string, parses: (text: string) => boolean): SimpleCommand | undefined {
  const isPlain = /^[\w\s=./:,@+-]*$/.test(text)
  if (!isPlain && !parses(`for _ in ${text}\ndo :; done`)) return undefined
  const tokens = tokensOf(text).filter(({ type, value }) => type !== 'operator' || value !== '\n')
  if (tokens.some(({ type }) => type !== 'word')) return undefined
  const words = tokens.map(({ from, to }) => text.slice(from, to))
  const first = words.findIndex((each) => !/^[A-Za-z_]\w*=/.test(each))
  const assignments = words.splice(0, first < 0 ? words.length : first)
  return keyword.test(words[0] ?? '') ? undefined : { assignments, words }
}
