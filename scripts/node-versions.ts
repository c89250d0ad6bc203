/** The versions of Node.js that faultline supports. Tests use the newest release of each, and the oldest that the manual names. */
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'

export const simulatingMajors: readonly number[] = [22, 24, 26]
export const oldestMajor = 20
/** The oldest release in `engines`. The journeys of `oldestMajor` use it. */
export const oldestVersion = '20.19.0'
export const supportedMajors: readonly number[] = [oldestMajor, ...simulatingMajors]

/** Installs a release, or the newest one of a major version that the npm registry has. Returns the path of its `node`. */
export async function installNode(version: number | string): Promise<string> {
  const name = `node-${process.platform}-${process.arch}`
  // For a range, npm would prefer the tag `latest`, or a version that is already installed.
  const { stdout } = await execa('npm', ['view', '--json', `${name}@${version}`, 'version'])
  const versions: string[] = [JSON.parse(stdout)].flat()
  const newest = versions.sort(new Intl.Collator('en', { numeric: true }).compare).at(-1)
  const folder = join(tmpdir(), `faultline-node-${newest}-${process.getuid?.()}`)
  await execa('npm', ['install', '--no-audit', '--prefix', folder, `${name}@${newest}`])
  return join(folder, 'node_modules', name, 'bin/node')
}
