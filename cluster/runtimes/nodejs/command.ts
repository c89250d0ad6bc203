/** Finds the program that the command of a node runs. */

import { readSync, realpathSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { openedFile } from '../../base/open-file.ts'
import { words } from '../../definitions/command-words.ts'
import type { NodeCommand } from '../../definitions/project/node-start.ts'
import { SimulationRefused } from '../../interfaces/runtime.ts'
import { simulatedProgramOf } from './go/build/build.ts'
import { areHarmless } from './guest/flags.ts'
import type { Program } from './guest/process.ts'

/** The modules that make Node.js itself a launcher, as in `node --import tsx`. */
const launcherModule = /^(tsx|ts-node)(\/(esm|cjs|register)(\/transpile-only)?)?$/

/** Throws `SimulationRefused` if the command runs neither Node.js nor Go, or needs something that is not simulated. */
export function programOf({ env: ofScript, go, managed, words: all }: NodeCommand, cwd: string): Program {
  const refuse = (why: string): never => {
    throw new SimulationRefused(`the command \`${all.slice(0, 3).join(' ')}${all.length > 3 ? ' …' : ''}\` ${why}`)
  }
  if (go) return { go: simulatedProgramOf(go.build), script: '', args: go.args, env: go.env, preloads: [] }
  if (managed)
    refuse(`needs its package manager at each start, because ${managed.why}. Write a Node.js command instead`)
  const { env: own, rest } = withoutWrappers(all)
  const env = { ...ofScript, ...own }
  const [file = '', ...given] = rest
  const name = basename(file)
  if (/^(npm|pnpm|yarn)$/.test(name))
    refuse('runs a package manager, and no script that ends in a plain Node.js command. Write that command instead')
  if (!areHarmless(env.NODE_OPTIONS ?? '')) refuse('sets NODE_OPTIONS')
  let launcher = launcherNamed(name.replace(/-(esm|transpile-only)$/, ''))
  if (launcher === undefined && !/^node(js)?$/.test(name) && file !== process.execPath) {
    const script = nodeScript(resolve(cwd, file)) ?? refuse('is not a Node.js program, and not `go run`')
    return { script, args: given, env, preloads: [] }
  }
  const preloads: string[] = []
  const envFiles = []
  while (given[0]?.startsWith('-')) {
    const flag = given.shift() ?? ''
    if (areHarmless(flag)) continue
    const [, loads, attached] =
      /^(-r|--require|--import|--loader|--env-file|--env-file-if-exists)(?:=(.*))?$/.exec(flag) ?? []
    const value = loads === undefined ? '' : (attached ?? given.shift() ?? '')
    if (loads?.startsWith('--env-file')) envFiles.push({ path: value, isOptional: loads !== '--env-file' })
    else if (launcherModule.test(value)) launcher = launcherNamed(value.split('/')[0])
    else if (loads === undefined || loads === '--loader') refuse(`has the flag ${flag}, which is not simulated`)
    else preloads.push(value)
  }
  const [script = refuse('names no script'), ...args] = given
  return {
    script: resolve(cwd, script),
    args,
    env,
    preloads,
    ...(envFiles.length > 0 && { envFiles }),
    ...(launcher && { launcher }),
  }
}

function launcherNamed(name: string | undefined): Program['launcher'] {
  return name === 'tsx' || name === 'ts-node' ? name : undefined
}

/** Removes `env NAME=VALUE`, `npx`, and a shell around a single command. */
function withoutWrappers(command: readonly string[]): { env: Record<string, string>; rest: readonly string[] } {
  const [first = '', ...others] = command
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(first) ?? []
  if (name !== undefined) {
    const { env, rest } = withoutWrappers(others)
    return { env: { [name]: value, ...env }, rest }
  }
  if (/^(env|cross-env|exec|npx|-y|--yes|--no-install)$/.test(basename(first))) return withoutWrappers(others)
  const [flag, line = ''] = others
  const isPlainShell = /^(ba|da)?sh$/.test(basename(first)) && flag === '-c' && !/[;&|<>$`*?~(\n]/.test(line)
  return isPlainShell ? withoutWrappers(words(line)) : { env: {}, rest: command }
}

/** The file behind an executable that begins with `#!/usr/bin/env node`. */
function nodeScript(path: string): string | undefined {
  try {
    using file = openedFile(path)
    const head = Buffer.alloc(100)
    readSync(file.fd, head)
    return /^#!.*[/ ]node\r?\n/.test(head.toString()) ? realpathSync(path) : undefined
  } catch {
    return undefined
  }
}
