/**
 * Runs the commands of docs/reproducing.md on real processes, exactly as the page has them: `npm run guide`. It takes about
 * 15 minutes. A command must exit with 0, unless its comment names another code.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { shellCommands } from './shell-commands.ts'

const root = join(import.meta.dirname, '..')
// This directory stands in for the clone, so that the clone stays as it is.
const cwd = mkdtempSync(join(tmpdir(), 'faultline-guide-'))
writeFileSync(join(cwd, 'package.json'), '{}')
symlinkSync(join(root, 'docs'), join(cwd, 'docs'))
mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true })
symlinkSync(join(root, 'controller/launch.js'), join(cwd, 'node_modules/.bin/faultline'))

for (const { command, exitCode: expected } of shellCommands(readFileSync(join(root, 'docs/reproducing.md'), 'utf8'))) {
  console.log(`\n$ ${command}`)
  const env = { npm_config_offline: 'true' }
  const { exitCode } = await execa(command, { shell: true, cwd, env, stdio: 'inherit', reject: false })
  if (exitCode === expected) continue
  console.error(`\nThe command exited with ${exitCode} instead of ${expected}. Its files are in ${cwd}.`)
  process.exit(1)
}
rmSync(cwd, { recursive: true })
console.log('\nAll commands of the guide worked.')
