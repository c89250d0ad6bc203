/** Asks before the tester touches a cluster that it has not started, unless this user has already agreed. */
import { createHash, scryptSync } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline/promises'
import { makeDirectory } from '../../cluster/base/make-directory.ts'
import { fillEnvironment } from '../../cluster/base/placeholders.ts'
import { setting, UsageError } from '../../cluster/base/usage.ts'
import { stateDirectory } from '../../cluster/runtimes/already-running/open-faults.ts'
import { quoted } from '../../results/format/shell.ts'
import { withoutHeartbeat } from './heartbeat.ts'

export interface Consent {
  /** The user has typed `--yes`. */
  readonly isGiven: boolean
  /** False for a program that calls faultline: its terminal is not ours. */
  readonly mayAsk: boolean
}

/** Other nodes or commands need a new answer. */
export async function requireConsent(name: string, warning: string | undefined, consent: Consent): Promise<void> {
  if (warning === undefined) return
  const file = join(stateDirectory('agreed'), fingerprintOf(warning))
  if (existsSync(file)) return
  if (consent.mayAsk) console.error(warning)
  else if (!consent.isGiven)
    throw new UsageError({
      given: `a running cluster:\n${warning}\n`,
      expected: 'your consent',
      type: setting('yes'),
    })
  if (!consent.isGiven && !(await saysYes())) {
    throw new UsageError({
      given: 'no confirmation that faultline may test this cluster',
      expected: 'y at the prompt, or --yes',
      type: `npx faultline check-system ${quoted(name)} --yes`,
    })
  }
  makeDirectory(dirname(file))
  writeFileSync(file, `${warning}\n`)
}

/** A variable may name what the commands break, so its value counts. It may also be a password, so that hash is slow. */
function fingerprintOf(warning: string): string {
  const filled = fillEnvironment(warning)
  const hash = filled === warning ? createHash('sha256').update(warning).digest() : scryptSync(filled, warning, 32)
  return hash.toString('hex')
}

async function saysYes(): Promise<boolean> {
  if (!process.stdin.isTTY) return false
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const answer = await withoutHeartbeat(terminal.question('Continue? [y/N] '))
  terminal.close()
  return /^y(es)?$/i.test(answer.trim())
}
