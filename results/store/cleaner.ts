/** Cleans the directory of a run whose tester has died: `node cleaner.ts DIRECTORY`. */
import { join } from 'node:path'
import { addSecret } from '../../cluster/base/secrets.ts'
import { cleanRun } from './clean.ts'
import { cutLogs } from './log-limit.ts'

const [, , dir] = process.argv
const secrets: readonly [string, string][] = JSON.parse(process.env.FAULTLINE_SECRETS ?? '[]') // Set by `cleanAfterDeath`.
for (const [value, placeholder] of secrets) addSecret(value, placeholder)
if (dir !== undefined) {
  cutLogs(join(dir, 'logs'))
  cleanRun(dir)
}
