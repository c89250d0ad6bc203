/** The program that a script of `bisect-script.ts` runs for each commit. Its input is the reproducer, and it stores nothing. */
import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { asOneCommand } from '../../../cluster/base/scratch.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { realPathOf } from '../../../cluster/definitions/project/files/list-files.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { visible } from '../../../results/format/html.ts'
import {
  bisectionIn,
  borrowFile,
  hasOtherCommit,
  isLastStep,
  isOnlyMark,
  unbuiltCode,
} from '../../investigate/bisect/checkout.ts'
import { type JudgedCommit, judgeCommit } from '../../investigate/bisect/judge-commit.ts'
import { runnablePlan } from '../../investigate/verify/options.ts'
import { readReproducer } from '../../investigate/verify/reproducer-file.ts'
import { allowUserModules } from '../../planning/inputs/user-modules.ts'
import { storeCodeOf } from '../../run/code-fingerprint.ts'
import { WaitInterrupted } from '../../run/project-turn.ts'
import { checkSimulable, Interrupted, runSimulated } from '../../run/simulate/simulate.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { exitAfterOutput } from '../../terminal/streams.ts'
import { handleUncaught } from '../../terminal/uncaught.ts'
import { progressLoop, stepCodes } from './bisect-script.ts'
import '../../terminal/safe-output.ts'

allowUserModules()
handleUncaught({
  onBug(error) {
    console.error(error)
    exitAfterOutput(255)
  },
  onMistake(reason, isInRun) {
    if (!isInRun) answer({ mark: 'skip', reason })
  },
})
const saved = readReproducer('in this script', await text(process.stdin))
const { signal } = interruptSignal()
const root = mkdtempSync(join(tmpdir(), 'faultline-bisect-'))
process.once('exit', () => rmSync(root, { recursive: true, force: true }))
const progress = spawn('/bin/sh', ['-c', progressLoop('testing', String(process.pid))], {
  stdio: ['ignore', 'inherit', 'ignore'],
})
progress.unref()
process.once('exit', () => progress.kill())
try {
  await asOneCommand(step)
} catch (error) {
  if (!(error instanceof UsageError || error instanceof WaitInterrupted)) throw error
  answer({ mark: 'skip', reason: error.message })
}

async function step(): Promise<void> {
  // The script has left the directory in which git started it.
  const bisection = bisectionIn(process.env.OLDPWD ?? '.')
  if (bisection && hasOtherCommit('.', bisection))
    return stop(
      `${process.cwd()} does not have the commit to test. Bisect there, with checkouts, or run save in ${bisection.top}.`,
    )
  const { system, workload } = saved.plan
  const definitions = [system.name, workload.name].filter(isDefinitionFile)
  for (const file of definitions) {
    const remove = bisection && borrowFile(file, bisection)
    if (remove) {
      process.once('exit', remove)
      console.log(visible(`this commit has no ${file}, so it is tested with that of ${bisection.origin}`))
    }
    const advice = 'Start the bisection from a branch that has the file, or let the build copy it there.'
    if (!existsSync(file)) return answer({ mark: 'skip', reason: `this commit has no ${file}. ${advice}` })
  }
  const judged = await judgeCommit(saved, { root, signal, jobs: 'auto' })
  const { mark } = judged
  if (!bisection || mark === 'skip' || !isOnlyMark(mark, bisection)) return answer(judged)
  const { files = [], programs = [] } = storeCodeOf(system) ?? {}
  const ofStore = files.filter((path) => !definitions.some((file) => resolve(file) === path))
  const { modules, program } = unbuiltCode({ files: ofStore, programs }, bisection)
  const isLast = isLastStep(mark, bisection)
  const loaded = program === undefined && isLast && modules.length > 0 ? await loadedFiles() : []
  const unbuilt = program ?? modules.find((path) => loaded?.includes(path) ?? true)
  if (unbuilt === undefined) return answer(judged)
  console.log(
    `warning: all steps ${loaded ? 'have' : 'may have'} run the same ${visible(relative('.', unbuilt))}, which git does not track and no build has written. ` +
      "Put the whole build in quotes after the script, as in 'npm ci && npm run build'.",
  )
  if (!isLast || !loaded) return answer(judged)
  const term = bisection.terms[mark]
  stop(
    `each step was ${term}, perhaps with the same code. Start again with a build. If none is needed, run git bisect ${term}.`,
  )
}

/** The files that the nodes open in a simulation. Returns `undefined` if the store cannot be simulated. */
async function loadedFiles(): Promise<string[] | undefined> {
  const { mode, plan } = saved
  // The faults of a real run may not exist in the simulation.
  const { examination: _opening, scenarios: _scenarios, ...settings } = plan
  try {
    const simulated = runnablePlan(mode === 'sim' ? plan : { ...settings, faults: [] }, 'sim', {})
    checkSimulable(simulated)
    return (await runSimulated(simulated, { signal })).openedFiles?.map(realPathOf)
  } catch (error) {
    if (error instanceof UsageError || error instanceof Interrupted) return undefined
    throw error
  }
}

function stop(why: string): void {
  console.log(`stop: ${visible(why)}`)
  exitAfterOutput(255)
}

function answer({ mark, reason }: JudgedCommit): void {
  if (!signal.aborted) console.log(`${mark}: ${reason.split('\n').map(visible).join('\n')}`)
  exitAfterOutput(signal.aborted ? 130 : stepCodes[mark])
}
