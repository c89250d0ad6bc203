/** Measures `faultline test`: `npm run bench:test -- --help`. It uses only the command line. */
import { mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Command } from 'commander'
import { mutantsOf, sets } from '../../calibration/mutants/mutants.ts'
import { wholeNumber } from './contenders.ts'
import { falseFixesAfterTest } from './test-false-fixes.ts'
import { measureHeldOut } from './test-held-out.ts'
import { mutantRow, rowsHeader, testRow } from './test-rows.ts'

const checkout = resolve(import.meta.dirname, '../..')

const program = new Command('npm run bench:test --').option(
  '--projects <dir>',
  'keeps the projects and the output of their commands (default: a temporary directory)',
)

program
  .command('repeat')
  .description('Runs `test` on a store several times, each time as if it were the first.')
  .argument('<definition>')
  .argument('[flags...]', 'further flags of `test`, after --')
  .option('--times <n>', 'how often', wholeNumber, 1)
  .option('--release <dir>', 'the checkout whose command line is measured', checkout)
  .action(async (system: string, flags: string[], { release, times }: { release: string; times: number }) => {
    const measured = { release: resolve(release), projects: projects() }
    console.log(rowsHeader)
    for (let at = 1; at <= times; at++) console.log(await testRow(String(at), [resolve(system), ...flags], measured))
  })

program
  .command('mutants')
  .description('Runs `test` once on each harmful mutant of calibration/mutants.')
  .argument('<mutants...>', `the sets ${sets.join(' and ')}, or names such as example-7`)
  .option('--release <dir>', 'the checkout whose command line is measured', checkout)
  .action(async (chosen: string[], { release }: { release: string }) => {
    const measured = { release: resolve(release), projects: projects() }
    const named = sets.flatMap((set) =>
      mutantsOf(set).filter(({ name }) => chosen.includes(set) || chosen.includes(name)),
    )
    console.log(rowsHeader)
    for (const mutant of named) if (!mutant.harmless) console.log(await mutantRow(mutant, measured))
  })

program
  .command('held-out')
  .description('Runs `test` once on each bug of calibration/held-out.')
  .argument(
    '[cases...]',
    'the stores nodejs and go, names of bugs, or cases such as go/2 and go/none (default: all bugs)',
  )
  .option('--release <dir>', 'the checkout whose command line is measured', checkout)
  .action(async (chosen: string[], { release }: { release: string }) => {
    await measureHeldOut(chosen, { release: resolve(release), projects: projects() })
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

await program.parseAsync()

function projects(): string {
  const folder = resolve(
    program.opts<{ projects?: string }>().projects ?? mkdtempSync(join(tmpdir(), 'faultline-test-')),
  )
  mkdirSync(folder, { recursive: true })
  console.error(`The projects and the output of their commands stay in ${folder}.`)
  return folder
}
