/** `faultline save FINDING|RUN FILE`: writes a reproducer as a regression test, or as a script for `git bisect run`. */
import { chmodSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { Command } from 'commander'
import { makeDirectory } from '../../../cluster/base/make-directory.ts'
import { storedOptions } from '../../../cluster/base/secrets.ts'
import type { Options } from '../../../cluster/base/settings.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { onMachine } from '../../../cluster/interfaces/runtime.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { runOrFinding } from '../../../results/findings/resolve.ts'
import { plural } from '../../../results/format/figures.ts'
import { commandOn, quoted } from '../../../results/format/shell.ts'
import { wrapStoreError } from '../../../results/store/disk.ts'
import { defaultRoot } from '../../../results/store/run.ts'
import { passesOfGoodCommit } from '../../investigate/bisect/judge-commit.ts'
import { savedPassesNeeded } from '../../investigate/ledger/chance.ts'
import { rateOf } from '../../investigate/ledger/counts.ts'
import { ratedTriesIn, shownForm } from '../../investigate/ledger/rates.ts'
import { type Assignments, changesOf, runnablePlan } from '../../investigate/verify/options.ts'
import { type Reproducer, reproducerGiven } from '../../investigate/verify/reproducer.ts'
import { isReproducerText, reproducerText } from '../../investigate/verify/reproducer-file.ts'
import { setOption } from '../options.ts'
import { bisectScript } from './bisect-script.ts'

interface SaveOptions {
  readonly set: Assignments
  readonly root: string
}

interface Measured {
  readonly reproducer: Reproducer
  readonly rate: Rate
  /** The options that differ from those of the reproducer. */
  readonly changes: Options
}

export function saveCommand(): Command {
  return new Command('save')
    .description(
      'Write a reproducer to a small YAML file for your repository. `verify` runs it, as a command or in a test. If the fix is an option, pass it with --set. A file that ends in .sh becomes a script with which `git bisect run` finds the commit of the bug.',
    )
    .argument('<finding>', runOrFinding)
    .argument('<file>', 'the file to write, such as test/lost-write.yaml or bisect.sh')
    .addOption(setOption())
    .option('--root <dir>', 'directory of stored runs', defaultRoot)
    .action(save)
}

function save(given: string, file: string, { root, set }: SaveOptions): void {
  const isScript = file.endsWith('.sh')
  if (!isScript && !/\.ya?ml$/.test(file))
    throw new UsageError({
      given: `the file ${file}`,
      expected: 'the name of a YAML file, or of a .sh file for `git bisect run`',
      type: `${file}.yaml`,
    })
  const folder = dirname(file)
  if (basename(folder) === '.git' && existsSync(folder) && statSync(folder).isFile()) {
    throw new UsageError({
      given: `the file ${file}, but ${folder} is a file, as in a linked worktree or a submodule`,
      expected: 'a file in the directory of git',
      type: `${commandOn('save', given, root)} "$(git rev-parse --git-dir)"/${quoted(basename(file))}`,
    })
  }
  // The definition of the system is a YAML file too.
  const old = existsSync(file) ? wrapStoreError(file, () => readFileSync(file, 'utf8')) : ''
  if (old !== '' && !isReproducerText(old)) {
    throw new UsageError({
      given: `the file ${file}, which exists and is no reproducer`,
      expected: 'a new file, or one that `save` has written',
      type: file.replace(/\.\w+$/, '-reproducer$&'),
    })
  }
  const named = reproducerGiven(root, given)
  const { changes, rate, reproducer } = measured(named, { isScript, root, set })
  if (rate.hits === 0) {
    throw new UsageError({
      given: `${given}, whose reproducer has not failed again yet`,
      expected: 'a reproducer with a measured rate, because that decides how many tries must pass',
      type: `${commandOn(reproducer.mode === 'sim' ? 'shrink' : 'verify', given, root)} --for 10m, with the code that has the bug`,
    })
  }
  // Saving runs nothing, so this machine does not need to support the faults.
  const runnable = (plan: Plan): Plan => onMachine({}, () => runnablePlan(plan, reproducer.mode, changes))
  const { otherPlans = [], plan } = reproducer
  const saved = { ...reproducer, plan: runnable(plan), otherPlans: isScript ? [] : otherPlans.map(runnable), rate }
  const text = isScript ? bisectScript(reproducerText(saved, basename(file))) : reproducerText(saved, file)
  wrapStoreError(file, () => {
    makeDirectory(folder)
    writeFileSync(file, text)
    if (isScript) chmodSync(file, 0o755)
  })
  if (reproducer.finding.signature !== named.finding.signature)
    console.log(
      `The reproducer shows this bug as ${reproducer.finding.signature}, so the script looks for that failure.`,
    )
  if (isScript) {
    console.log(`wrote ${file}; a good commit must pass ${plural(passesOfGoodCommit(rate, reproducer.mode), 'try', 'tries')}
  git bisect start BAD GOOD
  git bisect run ${quoted(resolve(file))}
Unless the definition of each commit builds your store, append the build in quotes, such as 'npm ci && npm run build'.`)
    return
  }
  const needed = savedPassesNeeded(rate, reproducer.mode)
  console.log(`wrote ${file}; it must pass ${plural(needed, 'try', 'tries')} in a row, and a few nearby plans
  command  npx faultline verify ${quoted(file)}
  test     const { answer, text } = await verify({ file: ${JSON.stringify(file)} })
           expect(answer, text).toBe('fixed')`)
}

/** A step of a bisection looks for one failure, so the other forms of the bug are no hits. */
function measured(reproducer: Reproducer, { isScript, root, set }: SaveOptions & { isScript: boolean }): Measured {
  const { finding, mode, plan } = reproducer
  const changes = changesOf(plan, mode, storedOptions(set))
  const rated = ratedTriesIn(root, reproducer, changes)
  const form = isScript ? shownForm(rated, finding.signature) : undefined
  if (form === undefined) return { changes, rate: rateOf(rated), reproducer }
  return { changes, rate: form.rate, reproducer: { ...reproducer, finding: { ...finding, signature: form.signature } } }
}
