#!/usr/bin/env node
/**
 * Starts the command line. The npm package contains compiled code, but a clone runs from its sources. An older Node.js,
 * which cannot run TypeScript, starts the newer one that npm has installed in the clone.
 */
import { fork } from 'node:child_process'
import { existsSync, readFileSync, readlinkSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath } from 'node:url'

const isClone = existsSync(new URL('./cli.ts', import.meta.url))

if (!isClone || process.features.typescript) {
  if (process.env.npm_command !== undefined) endWithNpm()
  if (process.connected) endWithLauncher()
  module.enableCompileCache?.() // Saves two thirds of the start-up time.
  await import(isClone ? './cli.ts' : '../dist/controller/cli.js')
} else {
  startWithNewerNode()
}

function startWithNewerNode() {
  const name = `node-${process.platform}-${process.arch}`
  try {
    const execPath = module.createRequire(import.meta.url).resolve(`${name}/bin/node`)
    const child = fork(fileURLToPath(import.meta.url), process.argv.slice(2), { execPath })
    // `kill -INT` reaches only this process. Ctrl-C also reaches the child directly, which ignores the second signal.
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill(signal))
    child.on('exit', (code, signal) => {
      if (signal !== null) console.error(`faultline was killed by ${signal}`)
      process.exitCode = code ?? 255
    })
  } catch {
    console.error(
      `a clone of faultline needs Node.js 22.18 or later; this is ${process.version}, and npm has not installed ${name}. ` +
        'Install Node.js from https://nodejs.org, or run `npm install --include=optional`.',
    )
    process.exitCode = 254
  }
}

/** Ends when the launcher is killed, whose end closes the channel between both. */
function endWithLauncher() {
  process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'))
  process.channel?.unref()
}

/**
 * Ends when npm has ended. npm starts a shell that starts this process, and a signal that ends npm or the shell does
 * not reach it. Also ends when a script is killed while it waits for npm, which is how CI cancels a step.
 */
function endWithNpm() {
  const parent = process.ppid
  // Some shells replace themselves with their last command.
  const isChildOfNpm = fromProc(`${parent}/comm`)?.startsWith('npm ')
  const findNpm = () => (isChildOfNpm ? String(parent) : statusOf(parent).parent)
  const npm = findNpm()
  const script = statusOf(npm).parent
  // One sample could fall between two commands of a script that has left npm in the background.
  let waitingSamples = 0
  const timer = setInterval(() => {
    const isWaiting = waitsOnlyFor(script, npm)
    const isCancelled = statusOf(npm).parent !== script && waitingSamples >= 2
    waitingSamples = isWaiting ? waitingSamples + 1 : 0
    if (process.ppid === parent && findNpm() === npm && !isCancelled) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, 500).unref()
}

/** A child with its own output or process group, as after `nohup` or `setsid`, is meant to outlive its parent. */
function waitsOnlyFor(parent, child) {
  return (
    fromProc(`${parent}/wchan`) === 'do_wait' &&
    fromProc(`${parent}/task/${parent}/children`)?.trim() === child &&
    statusOf(parent).group === statusOf(child).group &&
    fromProc(`${parent}/fd/1`, readlinkSync) === fromProc(`${child}/fd/1`, readlinkSync)
  )
}

function statusOf(pid) {
  const [, parent, group] = fromProc(`${pid}/stat`)?.split(') ').at(-1)?.split(' ') ?? []
  return { parent, group }
}

function fromProc(path, read = readFileSync) {
  try {
    return read(`/proc/${path}`, 'utf8')
  } catch {
    return undefined // The process has exited, or this is not Linux.
  }
}
