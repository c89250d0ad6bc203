/**
 * The steps behind `.ci/run`. They run one after another, also after a failure. The output ends with the slowest files,
 * the counts and the failed steps.
 *
 * Without arguments, it runs the gate, with the same seed for each commit. `--all [PART…]` draws a new seed, and runs all
 * tests of the named parts, or of every part.
 */
import { randomInt } from 'node:crypto'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { Argument, program } from 'commander'
import { $ } from 'zx'
import { installAll, installForGate, installOldestGo, installOldestNode } from './install.ts'
import { gateFiles, partNames, testFiles } from './parts.ts'
import { type FileResult, readResults, resultsFile, storeResults, summaryLines } from './results.ts'

const results: FileResult[] = []
const failedSteps: string[] = []

program
  .name('.ci/run')
  .description('Run the gate of each commit. CONTRIBUTING.md describes the parts.')
  .option('--all', 'run all tests instead, or those of the named parts')
  .addArgument(new Argument('[parts...]', 'for --all').choices(partNames))
  .parse()
const parts = program.args
const isAll = program.opts().all === true
if (parts.length > 0 && !isAll) program.error(`error: a part needs --all. Run .ci/run --all ${parts.join(' ')}`)

if (isAll) process.env.FAULTLINE_TEST_SEED ||= String(randomInt(2 ** 31))
process.env.FAULTLINE_CASES = 'all'
printSeed()
await (isAll ? installAll() : installForGate())
await packForJourneys()
if (parts.length === 0) {
  await step('lint', ['npm', 'run', 'lint'])
  await step('lint of Go', ['node', 'scripts/lint-go.ts'])
  await step('types', ['npm', 'run', 'types'])
}
if (!isAll) await runGate()
else for (const part of parts.length > 0 ? new Set(parts) : partNames) await runPart(part)

printSeed()
storeResults(results)
console.log(summaryLines(results).join('\n'))
for (const name of failedSteps) console.log(`FAILED: ${name}`)
process.exitCode = failedSteps.length === 0 ? 0 : 1

async function runGate(): Promise<void> {
  const { slow, whole } = gateFiles()
  await testStep('the slow tests of the gate', ['--tags-filter=slow', '--tags-filter=!long', ...slow])
  await testStep('the other tests of the gate', ['--tags-filter=!long', ...whole])
}

async function runPart(name: string): Promise<void> {
  const files = testFiles().flatMap(({ part, path }) => (part === name ? path : []))
  await testStep(name, files)
  if (name !== 'simulation') return
  // The simulation uses internals of Node.js and of Go.
  await testStep('the oldest Node.js', ['--project=guests', ...files], [await installOldestNode()])
  const go = await installOldestGo()
  if (go === undefined) return
  const withOldestGo = ['env', `PATH=${go}${delimiter}${process.env.PATH}`, process.execPath]
  await testStep('the oldest Go', ['cluster/runtimes/nodejs/go/'], withOldestGo)
}

async function testStep(name: string, filters: readonly string[], node = [process.execPath]): Promise<void> {
  rmSync(resultsFile, { force: true })
  await step(name, [...node, 'node_modules/vitest/vitest.mjs', 'run', ...filters])
  // If Vitest has crashed, the step has failed.
  if (existsSync(resultsFile)) results.push(...readResults())
}

async function step(name: string, words: readonly string[]): Promise<void> {
  console.log(`\n# ${name}`)
  const { duration, ok } = await $({ nothrow: true, stdio: ['ignore', 'inherit', 'inherit'] })`${words}`
  console.log(`# ${name} ${ok ? 'passed' : 'FAILED'} in ${Math.round(duration / 1000)} s\n`)
  if (!ok) failedSteps.push(name)
}

function printSeed(): void {
  const seed = process.env.FAULTLINE_TEST_SEED
  if (!seed) return
  console.log(`The tests have the seed ${seed}. To repeat one file:`)
  console.log(`  FAULTLINE_TEST_SEED=${seed} FAULTLINE_CASES=all npx vitest run FILE`)
}

/** Packs what `npm ci` has just built, so that the journeys need not build it again. */
async function packForJourneys(): Promise<void> {
  mkdirSync('.cache', { recursive: true })
  const packed = await $`npm pack --silent --ignore-scripts --pack-destination .cache`
  process.env.FAULTLINE_PACKAGE = resolve('.cache', packed.lines().at(-1) ?? '')
}
