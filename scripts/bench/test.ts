/** Measures `faultline test`: `npm run bench:test -- --help`. It uses only the command line. */
import { mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { fixedStores } from '../../calibration/false-fixes/many-bugs.ts'
import { mutantsOf, sets } from '../../calibration/mutants/mutants.ts'
import { wholeNumber } from './contenders.ts'
import { callRow, callsHeader, mutantRow } from './test-calls.ts'
import { falseFixesAfterTest } from './test-false-fixes.ts'
import { ratiosTable, recordedStore } from './test-replay.ts'

const checkout = resolve(import.meta.dirname, '../..')

const program = new Command('npm run bench:test --').option(
  '--projects <dir>',
  'keeps the projects and the output of their commands (default: a temporary directory)',
)

program
  .command('calls')
  .description('Calls `test` on a store several times, each time as if it were the first.')
  .argument('<definition>')
  .argument('[flags...]', 'further flags of `test`, after --')
  .option('--calls <n>', 'the number of calls', wholeNumber, 1)
  .option('--release <dir>', 'the checkout whose command line is measured', checkout)
  .action(async (system: string, flags: string[], { calls, release }: { calls: number; release: string }) => {
    const measured = { release: resolve(release), projects: projects() }
    console.log(callsHeader)
    for (let at = 1; at <= calls; at++) console.log(await callRow(String(at), [resolve(system), ...flags], measured))
  })

program
  .command('mutants')
  .description('Calls `test` once on each harmful mutant of calibration/mutants.')
  .argument('<mutants...>', `the sets ${sets.join(' and ')}, or names such as example-7`)
  .option('--release <dir>', 'the checkout whose command line is measured', checkout)
  .action(async (chosen: string[], { release }: { release: string }) => {
    const measured = { release: resolve(release), projects: projects() }
    const named = sets.flatMap((set) =>
      mutantsOf(set).filter(({ name }) => chosen.includes(set) || chosen.includes(name)),
    )
    console.log(callsHeader)
    for (const mutant of named) if (!mutant.harmless) console.log(await mutantRow(mutant, measured))
  })

program
  .command('false-fixes')
  .description(
    'Counts the false and the true fixes that pass `test`, and those that also pass the `verify` that it advises.',
  )
  .argument('[cases...]', 'names of bugs, of cases such as no-sync/2 and no-sync/true, or true or false (default: all)')
  .option('--no-verify', 'count only those that pass `test`')
  .action(async (chosen: string[], { verify }: { verify: boolean }) => {
    console.log(await falseFixesAfterTest(chosen, { release: checkout, projects: projects(), verifies: verify }))
  })

program
  .command('replay')
  .description('Replays recorded fixes with `test`, and with the advice of a release. Prints the ratios of CPU time.')
  .requiredOption('--release <dir>', 'a checkout of version 0.8.0')
  .option('--short', 'measure only the edit that fixes nothing, and the first call', false)
  .argument(
    '[stores...]',
    `${fixedStores.map(({ name }) => name).join(', ')}, or a folder with the store after each fix in 0, 1, 2 and so on, each with kv.yaml (default: the first two)`,
  )
  .action(async (names: string[], { release, short }: { release: string; short: boolean }) => {
    const named = names.map((name) => fixedStores.find((each) => each.name === name) ?? recordedStore(resolve(name)))
    const stores = names.length === 0 ? fixedStores : named
    console.log(
      await ratiosTable(stores, { checkout, release: resolve(release), projects: projects() }, { isShort: short }),
    )
  })

await program.parseAsync()

function projects(): string {
  const folder = resolve(
    program.opts<{ projects?: string }>().projects ?? mkdtempSync(join(tmpdir(), 'faultline-test-')),
  )
  mkdirSync(folder, { recursive: true })
  console.error(`The projects and the output of their commands stay in ${folder}.`)
  return folder
}
