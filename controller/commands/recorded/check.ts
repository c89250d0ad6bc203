/** `faultline check FILE…`: runs the command line of porcupine-ts, and tells it about stored runs. */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { styleText } from 'node:util'
import { Command } from 'commander'
import { beginShortCheck, endShortCheck, isWorkloadName, main, type Output, runWatched } from 'porcupine-ts/cli'
import { UsageError } from '../../../cluster/base/usage.ts'
import { defaultRoot, latest } from '../../../results/store/run.ts'
import { checkWithoutWorkload, workloadModels } from '../../run/judge/check-without-workload.ts'
import { printResult, resultFd } from '../../terminal/json-output.ts'
import { beginHeartbeat } from '../waiting.ts'

type Runs = typeof import('./check-runs.ts')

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
      process.exitCode = await runWatched(words, 'faultline check', resultFd)
      if (process.exitCode !== undefined) return
      beginShortCheck(beginHeartbeat)
      const output: Output = {
        out: printResult,
        err: (text) => process.stderr.write(text),
        hasColour: styleText('red', '') !== '',
      }
      process.exitCode = await checkFiles(words, output, loadRuns)
    })
}

/** Returns the exit code. */
export async function checkFiles(given: readonly string[], output: Output, runs: () => Runs): Promise<number> {
  const { root, words } = withoutRoot(given)
  return main(
    words,
    { ...output, command: 'npx faultline check' },
    {
      help: helpOfRuns,
      models: workloadModels,
      pathOf: (file) => (file === '-' || existsSync(file) ? file : runs().pathOf(root, file)),
      check: (path, history, options) =>
        history.header === undefined && !isWorkloadName(history.model)
          ? checkWithoutWorkload(history, options)
          : runs().check(path, history, options),
    },
  )
}

/** Loads hundreds of modules. The checker asks for a verdict while it reads a file, and cannot wait for `import`. */
function loadRuns(): Runs {
  endShortCheck()
  return createRequire(import.meta.url)(fileURLToPath(new URL('./check-runs.ts', import.meta.url)))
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
