/** A program that takes the place of another one, and reports how it was called. */

import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, existsSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { whileBuilding } from '../../../base/building.ts'
import { DefinitionError } from '../../../base/definition-error.ts'
import { programDirectory } from '../../../base/program-directory.ts'
import { nameFor, remembered, scratchFile, scratchFolder, writeWhole } from '../../../base/scratch.ts'
import { masked } from '../../../base/secrets.ts'

/** Changes to the tester's environment. `null` removes a variable. */
export type Variables = Readonly<Record<string, string | null>>

export interface Invocation {
  readonly words: readonly string[]
  readonly env: Variables
  readonly directory: string
}

export interface Recording {
  /** The calls of the recorder, in their order. The words are its arguments. */
  readonly calls: readonly Invocation[]
  /** The end of all other output. */
  readonly output: string
  /** How the program has failed, such as `exit 2`. Absent if it has succeeded. */
  readonly failure?: string
}

/** Thrown for a script that must be left to the package manager. The message completes "because …". */
export class NotRecordable extends Error {}

/** Only a step that never ends, such as a watcher, should reach this limit. */
const limitMinutes = 10
const outputLines = 30

/** Holds a line for the shell that runs before each build. */
export const overridesVariable = 'FAULTLINE_OVERRIDES'

/** Each shell sets the first four for itself, and a node has another working directory. */
const shellVariables = ['PWD', 'OLDPWD', 'SHLVL', '_', overridesVariable]

const [begin, end] = ['\0faultline-call\0', '\0faultline-end\0']
const program = `#!/bin/sh
printf '\\000%s\\000' faultline-call
printf '%s\\000' "$(pwd -P)" $# "$@"
/usr/bin/env -0 && printf '\\000%s\\000' faultline-end
`

/** Throws `NotRecordable` if it cannot be executed anywhere. */
export function recorderPath(): string {
  const directory = remembered('programs', programDirectory)
  if (!directory)
    throw new NotRecordable(
      `faultline cannot execute its recorder in ${tmpdir()} (set TMPDIR to a folder without noexec)`,
    )
  if (directory === tmpdir()) return scratchFile('recorder', program)
  const file = join(directory, `recorder-${nameFor(program)}`)
  if (!existsSync(file)) writeWhole(file, program)
  return file
}

/** Runs a command to its end. Throws a `DefinitionError` if its program is not installed. */
export function record({ directory, env, words: [file = '', ...args] }: Invocation): Recording {
  // A daemon that a step leaves behind would keep a pipe open.
  const path = join(scratchFolder('output'), randomUUID())
  const log = openSync(path, 'w')
  const { error, signal, status } = whileBuilding(() =>
    spawnSync(file, args, {
      cwd: directory,
      env: { ...environmentWith(env), PWD: directory },
      stdio: ['ignore', log, log],
      timeout: limitMinutes * 60_000,
    }),
  )
  closeSync(log)
  const [first = '', ...parts] = readFileSync(path, 'utf8').split(begin)
  rmSync(path)
  const code = error && 'code' in error ? error.code : undefined
  if (code === 'ENOENT') throw new DefinitionError(`the command '${file}' is not installed`)
  const sections = parts.map((part) => part.split(end))
  const text = [first, ...sections.map(([, after = '']) => after)].join('')
  const how = code === 'ETIMEDOUT' ? `no end after ${limitMinutes} minutes` : (code ?? signal ?? `exit ${status}`)
  return {
    calls: sections.flatMap(([call = '', after]) => (after === undefined ? [] : callIn(call, env))),
    output: masked(text).trim().split('\n').slice(-outputLines).join('\n'),
    ...(status !== 0 && { failure: String(how) }),
  }
}

export function failureText(subject: string, { failure, output }: Recording): string {
  return `${subject} has failed (${failure})${output && `:\n${output}`}`
}

/** The tester's environment after these changes. */
export function environmentWith(changes: Variables): Record<string, string> {
  const all = Object.entries({ ...process.env, ...changes })
  return Object.fromEntries(all.filter((entry): entry is [string, string] => typeof entry[1] === 'string'))
}

/** The result has the variables that differ from the tester's, and all that were `given`. */
function callIn(text: string, given: Variables): Invocation {
  const [directory = '', count, ...fields] = text.split('\0').slice(0, -1)
  const words = fields.splice(0, Number(count))
  const seen = new Map(fields.map((field) => [field.split('=', 1)[0] ?? '', field.slice(field.indexOf('=') + 1)]))
  const names = new Set([...Object.keys({ ...process.env, ...given }), ...seen.keys()])
  const isChanged = (name: string): boolean => name in given || seen.get(name) !== process.env[name]
  const changed = [...names].filter((name) => !shellVariables.includes(name) && isChanged(name))
  return { directory, words, env: Object.fromEntries(changed.map((name) => [name, seen.get(name) ?? null])) }
}
