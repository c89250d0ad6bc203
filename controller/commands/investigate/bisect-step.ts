/** The program that a script of `bisect-script.ts` runs for each commit. Its input is the reproducer, and it stores nothing. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { asOneCommand } from '../../../cluster/base/scratch.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { visible } from '../../../results/format/html.ts'
import { type JudgedCommit, judgeCommit } from '../../investigate/bisect/judge-commit.ts'
import { readReproducer } from '../../investigate/verify/reproducer-file.ts'
import { allowUserModules } from '../../planning/inputs/user-modules.ts'
import { interruptSignal } from '../../terminal/interrupt.ts'
import { exitAfterOutput } from '../../terminal/streams.ts'
import { handleUncaught } from '../../terminal/uncaught.ts'
import { stepCodes } from './bisect-script.ts'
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
try {
  answer(await asOneCommand(() => judgeCommit(saved, { root, signal, jobs: 'auto' })))
} catch (error) {
  if (!(error instanceof UsageError)) throw error
  answer({ mark: 'skip', reason: error.message })
}

function answer({ mark, reason }: JudgedCommit): void {
  if (!signal.aborted) console.log(`${mark}: ${reason.split('\n').map(visible).join('\n')}`)
  exitAfterOutput(signal.aborted ? 130 : stepCodes[mark])
}
