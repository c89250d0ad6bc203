/** `faultline check FILE…`: runs the command line of porcupine-ts, and tells it about stored runs. */
import { existsSync } from 'node:fs'
import { Command } from 'commander'
import pc from 'picocolors'
import { main, type Output, runWatched } from 'porcupine-ts/cli'
import { UsageError } from '../../../cluster/base/usage.ts'
import { isRunOrFinding, resolveRunOrFinding } from '../../../results/findings/resolve.ts'
import { defaultRoot, latest } from '../../../results/store/run.ts'
import { workloads } from '../../../workloads/index.ts'
import { asWorkloadUsage } from '../../planning/inputs/parts.ts'
import { checkRun } from '../../run/judge/check-run.ts'
import { ownModel } from '../../run/judge/history-header.ts'
import { withoutHeartbeat } from '../../terminal/heartbeat.ts'

const helpOfRuns = `
Runs of faultline
  FILE can also be the name of a run or a finding, or ${latest}. Without --model, a run is checked against the guarantee
  of its workload, with the options in its plan.
  --root DIR          directory of stored runs (default: ${defaultRoot})

Histories of Maelstrom
  Those of echo, unique-ids and broadcast get the check of that workload. So do sets and counters whose final reads are
  marked :final?. For others, pass --model g-set, --model g-counter or --model pn-counter.
`

export function checkCommand(): Command {
  return new Command('check')
    .description('Check whether histories from faultline or other tools are linearizable.')
    .argument('[files...]')
    .allowUnknownOption()
    .action(async () => {
      const words = process.argv.slice(3)
      process.exitCode = await withoutHeartbeat(runWatched(words, 'faultline check'))
      process.exitCode ??= await check(words, {
        out: (text) => process.stdout.write(text),
        err: (text) => process.stderr.write(text),
        hasColour: pc.isColorSupported,
      })
    })
}

/** Returns the exit code. */
export async function check(given: readonly string[], output: Output): Promise<number> {
  const { root, words } = withoutRoot(given)
  return main(
    words,
    { ...output, command: 'npx faultline check' },
    {
      help: helpOfRuns,
      models: [ownModel, ...Object.values(workloads).map(({ modelName }) => modelName)],
      pathOf: (file) =>
        file === '-' || existsSync(file) || !isRunOrFinding(root, file) ? file : resolveRunOrFinding(root, file).dir,
      check: (path, history, options) => asWorkloadUsage(`of ${path}`, () => checkRun(path, history, options)),
    },
  )
}

function withoutRoot(given: readonly string[]): { readonly root: string; readonly words: readonly string[] } {
  const words = given.flatMap((word) => (word.startsWith('--root=') ? ['--root', word.slice('--root='.length)] : word))
  const at = words.indexOf('--root')
  if (at < 0) return { root: defaultRoot, words }
  const root = words[at + 1]
  if (root === undefined)
    throw new UsageError({ given: '--root', expected: 'a directory', type: `--root ${defaultRoot}` })
  return { root, words: words.toSpliced(at, 2) }
}
