/** Words the `go run` that can replace a Go binary in `start`, since only sources can be simulated. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { quote } from 'shlex'
import { findProgram } from '../../programs.ts'
import { isFile } from '../files/list-files.ts'
import { withoutVariables } from '../scripts/leading-variables.ts'
import { mainPackagesOf } from './sources.ts'

/** A part of what `go version -m -json` prints. */
interface BuildInfo {
  readonly Path?: string
  readonly Settings?: readonly { readonly Key: string; readonly Value?: string }[]
}

/** Returns `undefined` unless the command runs a Go binary whose package is in this project. */
export function goRunAdvice(command: readonly string[], project: string): string | undefined {
  const [file = ''] = withoutVariables(command).words
  const path = file.includes('/') ? resolve(project, file) : findProgram(file)
  const { Path, Settings = [] } = (path !== undefined && isFile(path) && buildInfoOf(path)) || {}
  if (Path === undefined) return undefined
  const programs = mainPackagesOf(project)
  // Go gives this name to the package of `go build main.go`.
  const isOnlyChoice = Path === 'command-line-arguments' && programs.length === 1 && path?.startsWith(`${project}/`)
  const program = isOnlyChoice ? programs[0] : programs.find(({ importPath }) => importPath === Path)
  if (program === undefined) return undefined
  const flags = Settings.filter(({ Key }) => Key === '-tags' || Key === '-ldflags')
  const words = ['go', 'run', ...flags.map(({ Key, Value = '' }) => `${Key}=${quote(Value)}`), quote(program.target)]
  return `write \`start: ${words.join(' ')} …\` with the same arguments`
}

function buildInfoOf(path: string): BuildInfo | undefined {
  const { status, stdout } = spawnSync('go', ['version', '-m', '-json', path], { cwd: '/', encoding: 'utf8' })
  return status === 0 && stdout !== '' ? JSON.parse(stdout) : undefined
}
