/**
 * Stops a test whose nodes would reach the user's own servers. The settings of a project are made for its ordinary start, so
 * `.env` or a script may name a database in production. What the definition says is never doubted.
 */
import { readFileSync, statSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { DefinitionError } from '../../../base/definition-error.ts'
import { scratchFile } from '../../../base/scratch.ts'
import { maskSecretVariables } from '../../../base/secrets.ts'
import type { Written } from '../../../interfaces/system-kind.ts'
import { isWithin } from '../../../machine/confinement/write-rule.ts'
import type { Variables } from '../scripts/recorder.ts'
import { type Destination, destinationOf, type Setting } from './destinations.ts'

export interface Guard {
  readonly nodeDirectory: string
  /** The host names of the nodes. */
  readonly hostnames: readonly string[]
  /** The field `allowOutside`. */
  readonly allowed: readonly string[]
  /** Advice quotes the commands as the user has written them. */
  readonly written: Written
}

export interface Escape extends Setting {
  readonly destination: Destination
  /** Where it is set, such as `.env`. */
  readonly source: string
  /** Whether only a change of the script can override it. */
  readonly isFixed?: boolean
}

/** Linux passes no larger environment to a program. */
const mostBytes = 2_000_000

/** The variables of the package managers describe the package. */
const ofManager =
  /^(p?npm_|PNPM_|YARN_|COREPACK_|BERRY_|NODE_RUN_|(NODE|INIT_CWD|PROJECT_CWD|HOME|EDITOR|NODE_OPTIONS)$)/

/**
 * Reads a file of variables, and masks its secrets from now on. `env` has the variables of the node's command. Some programs
 * let the file win over those. So if they override an escape or a folder, `path` is that of a copy without its line.
 */
export function readEnvFile(path: string, env: Variables, guard: Guard): { path: string; escapes: Escape[] } {
  const settings = settingsInFile(path, env)
  const inFile = settings.flatMap((setting) => escapeOf(setting, path, guard))
  const escapes = inFile.flatMap((each) => {
    const value = process.env[each.name]
    if (typeof env[each.name] === 'string') return []
    return value === undefined ? each : escapeOf({ name: each.name, value }, 'your environment', guard)
  })
  const moved = settings.filter((each) => isMovedIntoNode(each, env, guard))
  const overridden = [...inFile.filter((each) => !escapes.includes(each)), ...moved]
  if (overridden.length === 0 || escapes.length > 0) return { path, escapes }
  const names = overridden.map(({ name }) => RegExp.escape(name)).join('|')
  const lines = new RegExp(String.raw`^[ \t]*(export[ \t]+)?(${names})[ \t]*=.*$`, 'gm')
  return { path: scratchFile(basename(path), textOf(path).replace(lines, '')), escapes }
}

/** The variables of a file, with their references expanded. Masks its secrets from now on. */
export function settingsInFile(path: string, env: Variables): Setting[] {
  const values = parseEnv(textOf(path))
  maskSecretVariables(values, basename(path))
  const known = { ...values, ...process.env, ...env }
  let bytes = 0
  const expanded = (value: string, depth = 0): string => {
    bytes += value.length
    checkSize(path, bytes)
    return value.replace(
      /\$(\w+)|\$\{(\w+)(?::?-([^}]{0,4096}))?\}/g,
      (_found, short?: string, long = '', fallback = '') =>
        depth > 5 ? '' : expanded(known[short ?? long] || fallback, depth + 1),
    )
  }
  return Object.entries(values).map(([name, value = '']) => ({ name, value: expanded(value) }))
}

function textOf(path: string): string {
  checkSize(path, statSync(path).size)
  return new TextDecoder().decode(readFileSync(path))
}

function checkSize(path: string, bytes: number): void {
  if (bytes > mostBytes) throw new DefinitionError(`the variables in ${path} take more than ${mostBytes / 1e6} MB`)
}

/** The escapes among the variables that a script has set. If the definition sets one in `own`, it overrides the script. */
export function escapesInVariables(
  env: Variables,
  own: Variables,
  guard: Guard,
): { escapes: Escape[]; overridden: string[] } {
  const set = Object.entries(env).flatMap(([name, value]) =>
    value === null || value === own[name] || ofManager.test(name) ? [] : { name, value },
  )
  const all = set.flatMap((each) => escapeOf(each, 'the script', { ...guard, allowed: [] }))
  const moved = set.filter((each) => isMovedIntoNode(each, own, guard))
  return {
    escapes: all.filter(({ name }) => !(name in own) && !guard.allowed.includes(name)),
    overridden: [...all, ...moved].map(({ name }) => name).filter((name) => name in own),
  }
}

/** The escapes among the arguments of a script's program. `trusted` has the words and values of the definition. */
export function escapesInArguments(args: readonly string[], trusted: readonly unknown[], guard: Guard): Escape[] {
  return args.flatMap((word, at) => {
    const [, attached, value = word] = /^(--?[\w-]+)=(.*)$/s.exec(word) ?? []
    const name = attached ?? (/^--?[\w-]+$/.test(args[at - 1] ?? '') ? args[at - 1] : undefined)
    if (value.startsWith('-') || trusted.includes(word) || trusted.includes(value)) return []
    const found = escapeOf({ name: name ?? '', value }, 'the script', guard)
    // An argument without a flag is allowed by its last part.
    return found
      .map((each) => ({ ...each, name: name ?? basename(value), isFixed: true }))
      .filter((each) => !guard.allowed.includes(each.name))
  })
}

/** Whether the definition gives {dir} to a variable that would lead out of the node's directory. */
function isMovedIntoNode({ name, value }: Setting, own: Variables, { nodeDirectory }: Guard): boolean {
  const path = resolve(nodeDirectory, value.replace(/^([\w:]+:|~)/, '/'))
  return own[name]?.includes(nodeDirectory) === true && !isWithin(path, nodeDirectory)
}

function escapeOf(setting: Setting, source: string, guard: Guard): Escape[] {
  const destination = guard.allowed.includes(setting.name) ? undefined : destinationOf(setting, guard.hostnames)
  return destination ? [{ ...setting, destination, source }] : []
}
