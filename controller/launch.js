#!/usr/bin/env node
/**
 * Starts the command line. The npm package contains compiled code, but a clone runs from its sources.
 *
 * With `--json`, the command runs in a child whose standard output is our standard error, because a definition and its
 * child processes may print to descriptor 1. The child writes its object to another descriptor (`terminal/json-output.ts`).
 */
import { fork } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath } from 'node:url'

const [major, minor] = process.versions.node.split('.').map(Number)
if (major < 26 || (major === 26 && minor < 1)) {
  console.error(
    `faultline needs Node.js 26.1 or later, and this is ${process.version}. Install it from https://nodejs.org.`,
  )
  process.exit(254)
}

const isClone = existsSync(new URL('./cli.ts', import.meta.url))
const words = process.argv.slice(2)
// `--watch` starts a launcher each time that it runs the command.
const needsJsonOutput = words.includes('--json') && !words.includes('--watch') && !process.env.FAULTLINE_JSON_FD

if (process.env.npm_command !== undefined) endWithNpm()
if (process.connected) endWithLauncher()
if (needsJsonOutput) {
  startChild()
} else {
  module.enableCompileCache() // Saves two thirds of the start-up time.
  await import(isClone ? './cli.ts' : '../dist/controller/cli.js')
}

function startChild() {
  const stdio = [0, 2, 2]
  // A shell passes `<(command)` as an open file.
  for (const word of words) {
    const file = Number(/(?:^|=)\/(?:dev|proc\/self)\/fd\/(\d{1,4})$/.exec(word)?.[1])
    if (file > 2 && existsSync(`/dev/fd/${file}`)) stdio[file] = file
  }
  const jsonFd = stdio.push('ipc', 'pipe') - 1
  const child = fork(fileURLToPath(import.meta.url), words, {
    stdio: Array.from(stdio, (each) => each ?? 'ignore'),
    env: { ...process.env, FAULTLINE_JSON_FD: String(jsonFd) },
  })
  child.stdio[jsonFd].on('data', (json) => process.stdout.write(json))
  child.on('message', (message) => process.send?.(message))
  process.stdout.on('error', (error) => {
    // A closed output pipe, as with `| head`, must not change the exit code.
    if (error.code === 'EPIPE' || error.code === 'ECONNRESET') return
    console.error(`harness: the output could not be written: ${error.message}`)
    process.once('exit', () => {
      if ([0, 2].includes(process.exitCode)) process.exitCode = 3
    })
  })
  // `kill -INT` reaches only this process. Ctrl-C also reaches the child directly, which ignores the second signal.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill(signal))
  child.on('exit', (code, signal) => {
    process.exitCode = code ?? 255
    if (signal !== null) process.removeAllListeners(signal).kill(process.pid, signal)
  })
}

/** Ends when the launcher is killed, whose end closes the channel between both. */
function endWithLauncher() {
  process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'))
  process.channel?.unref()
}

/** Ends when npm has ended. npm starts a shell that starts this process, and a signal that ends npm or the shell does not reach it. */
function endWithNpm() {
  const parent = process.ppid
  // Some shells replace themselves with their last command.
  const isChildOfNpm = fromProc(`${parent}/comm`)?.startsWith('npm ')
  const findNpm = () => (isChildOfNpm ? String(parent) : parentOf(parent))
  const npm = findNpm()
  const timer = setInterval(() => {
    if (process.ppid === parent && findNpm() === npm) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, 500).unref()
}

function parentOf(pid) {
  return fromProc(`${pid}/stat`)?.split(') ').at(-1)?.split(' ')[1]
}

function fromProc(path) {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    return undefined // The process has exited, or this is not Linux.
  }
}
