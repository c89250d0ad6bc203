#!/usr/bin/env node
/** The executable `porcupine-ts`. */
import module from 'node:module'
import { escapeWorkflowCommands } from '../base/text/workflow-commands.ts'
import { runWatched } from './memory.ts'

const [illegal, damaged, crashed] = [1, 254, 255]

process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  // A closed output pipe, as with `| head`, must not change the exit code.
  if (error.code === 'EPIPE' || error.code === 'ECONNRESET') return
  console.error(`porcupine-ts: the output could not be written: ${error.message}`)
  if (process.exitCode !== illegal) process.exitCode = damaged
})

try {
  const words = process.argv.slice(2)
  process.exitCode = await runWatched(words, 'porcupine-ts')
  process.exitCode ??= await (await loadMain()).main(words, {
    out: (text) => process.stdout.write(escapeWorkflowCommands(text)),
    err: (text) => process.stderr.write(escapeWorkflowCommands(text)),
    hasColour: process.env.NO_COLOR === undefined && process.stdout.isTTY,
  })
} catch (error) {
  console.error('porcupine-ts crashed. This is a bug in porcupine-ts:', error)
  process.exitCode = crashed
}

/** Node.js 20 has no compile cache. It is written at once, because it would not fit after `memory.ts` has set flags of V8. */
async function loadMain() {
  module.enableCompileCache?.()
  const loaded = await import('./main.ts')
  module.flushCompileCache?.()
  return loaded
}
