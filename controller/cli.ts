/** The command line: parses the arguments, runs one command, and sets the exit code. */

import module, { type ResolveHookSync } from 'node:module'
import { inspect, styleText } from 'node:util'
import { Command, CommanderError } from 'commander'
import { packageRoot } from '../cluster/base/package-root.ts'
import { asOneCommand, removeLeftovers } from '../cluster/base/scratch.ts'
import { maskInheritedSecrets } from '../cluster/base/secrets.ts'
import { type Usage, UsageError } from '../cluster/base/usage.ts'
import { noteRedirections } from '../cluster/definitions/project/files/output-notes.ts'
import { WaitInterrupted } from '../cluster/definitions/project/turns/wait-limit.ts'
import { DamagedRunError, reasonOf, StoreError } from '../results/store/disk.ts'
import { outcomes } from '../results/store/outcome.ts'
import { helpLayout, listedCommands, loadCommand } from './commands/help.ts'
import { commands } from './commands/index.ts'
import { usageIn, usageOf } from './commands/parse-error.ts'
import { watchCommand } from './commands/waiting.ts'
import { allowUserModules } from './planning/inputs/user-modules.ts'
import { version } from './run/environment.ts'
import { interruptSignal } from './terminal/interrupt.ts'
import { expectJson, printJsonError } from './terminal/json-output.ts'
import { exitAfterOutput } from './terminal/streams.ts'
import { handleUncaught } from './terminal/uncaught.ts'
import './terminal/safe-output.ts'

const exitUsage = 254
const exitCrash = 255

allowUserModules()
maskInheritedSecrets()

process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  // A closed output pipe, as with `| head`, must not change the exit code.
  if (error.code === 'EPIPE' || error.code === 'ECONNRESET') return
  failAsHarness(`the output could not be written: ${error.message}`)
})

let hasUncaughtError = false
// A node has its own handler and exit codes.
if (process.argv[2] !== 'node') {
  handleUncaught({
    onBug: (error) => exitAfterOutput(explain(error)),
    onMistake(what, isInRun) {
      if (!isInRun && !hasUncaughtError) failAsHarness(what)
      hasUncaughtError = true
    },
  })
}

const program = new Command('npx faultline')
  .usage('<command> [options]')
  .description(
    'Injects faults into a distributed system, and checks the history of its clients for linearizability and other guarantees.',
  )
  .version(version, undefined, 'print the version')
  .helpOption('-h, --help', 'show this help')
  .helpCommand(false)
  .configureHelp(helpLayout())
  .configureOutput({ outputError: () => undefined }) // `explain` prints errors in our own format.
  .exitOverride()
  .addHelpText(
    'after',
    `
Exit codes:
  0    passed
  1    illegal, stuck, invariant, node-crash, runaway
  2    unknown, vacuous
  3    harness (the test could not run)
  254  usage error
  255  crash of faultline

Run \`npx faultline <command> --help\` for the options of a command.`,
  )
// Only the command in the first argument is loaded.
if (process.argv[2] === '--') process.argv.splice(2, 1)
// `help NAME` is the same as `NAME --help`, and gives the error of `NAME` alone if the name is unknown.
const [, , first, second = ''] = process.argv
if (first === 'help' && /^\w/.test(second)) {
  process.argv.splice(2, 2, second, ...(Object.hasOwn(commands, second) ? ['--help'] : []))
} else if (first === 'help') process.argv[2] = '--help'
const typed = process.argv[2] ?? ''
if (commands[typed]?.catchesSignals) interruptSignal()
// The parser stops at the first mistake, which may come before this flag.
expectJson(commands[typed]?.hasJsonErrors === true && process.argv.includes('--json'))
const compiled = new URL('dist/', packageRoot).href
/** Our files import each other thousands of times. For each import, Node.js would look for links and a package.json. */
const resolveOwnFile: ResolveHookSync = (specifier, context, next) => {
  const isSource = specifier.endsWith('.ts')
  if (!specifier.startsWith('.') || !(isSource || context.parentURL?.startsWith(compiled)))
    return next(specifier, context)
  const url = new URL(specifier, context.parentURL).href
  return { url, format: isSource ? 'module-typescript' : 'module', shortCircuit: true }
}
const hooks = module.registerHooks({ resolve: resolveOwnFile })
const loaded = await loadCommand(typed)
hooks.deregister()
for (const command of loaded ? [loaded] : listedCommands()) {
  const added = command.copyInheritedSettings(program).configureHelp(helpLayout(command.name()))
  // `check` prints the help of porcupine-ts.
  program.addCommand(typed === 'check' ? added.helpOption(false) : added)
}

let stopWatching: (() => void) | undefined
program.hook('preAction', (_program, command) => {
  stopWatching = watchCommand(command, commands[command.name()])
})

process.once('exit', removeLeftovers)
try {
  if (typed !== 'node') noteRedirections(['.'])
  await asOneCommand(() => program.parseAsync())
} catch (error) {
  process.exitCode = explain(error)
}
stopWatching?.()
// A definition or its client library may leave timers or sockets open. Only a node goes on after its command. The
// error of a failed write is reported first.
if (typed !== 'node') setImmediate(() => exitAfterOutput())

/** Prints a failure outside of a run. It decides the exit code, unless the command finds something worse. */
function failAsHarness(what: string): void {
  console.error(`${red('harness:')} ${what}`)
  process.once('exit', () => {
    const worse: readonly unknown[] = [outcomes.illegal.exitCode, exitUsage, exitCrash]
    if (!worse.includes(process.exitCode)) process.exitCode = outcomes.harness.exitCode
  })
}

/** Prints an error and returns the exit code. */
function explain(error: unknown): number {
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return 0
    return error.code === 'commander.help' ? exitUsage : explainUsage(usageOf(error, process.argv[2]))
  }
  if (error instanceof UsageError) {
    const command = program.commands.find((each) => each.name() === typed)
    return explainUsage(usageIn(command, error))
  }
  if (error instanceof DamagedRunError) {
    return explainUsage({
      given: error.message,
      expected: 'the directory of an undamaged run',
      type: 'npx faultline report NAME, with the name of another run',
    })
  }
  if (error instanceof WaitInterrupted) {
    console.error(error.message)
    return exitWith(error.message, outcomes.unknown.exitCode)
  }
  if (error instanceof StoreError) {
    console.error(`${red('harness:')} ${reasonOf(error)}`)
    return exitWith(reasonOf(error), outcomes.harness.exitCode)
  }
  console.error(red('faultline crashed. This is a bug in faultline:'))
  console.error(error)
  return exitWith(`faultline crashed: ${inspect(error)}`, exitCrash)
}

function explainUsage(usage: Usage): number {
  const { given, expected, type } = usage
  console.error(`${red('given:   ')} ${given}\n${red('expected:')} ${expected}`)
  if (type !== undefined) console.error(`${red('try:     ')} ${type}`)
  return exitWith(usage, exitUsage)
}

function exitWith(cause: Usage | string, exitCode: number): number {
  printJsonError(cause, exitCode)
  return exitCode
}

function red(text: string): string {
  return styleText('red', text, { stream: process.stderr })
}
