/** Says what an operating system and a version of Node.js cannot do, and how a user gets around that. */
import { existsSync } from 'node:fs'

export interface Platform {
  readonly os: string
  /** The tester finds processes and connections in `/proc`, which only Linux has. */
  readonly hasProcessTable: boolean
  readonly nodeVersion: string
}

export interface Obstacle {
  /** The reason, as a clause. */
  readonly why: string
  /** An instruction that removes the obstacle. */
  readonly remedy: string
}

/** A tested release of each major version of Node.js that the simulation supports, the recommended one first. */
const testedVersions = ['24.24.0', '26.15.1', '22.24.0']
/** The module hooks of earlier releases fail the self-test. */
export const oldestSimulatingVersion = '22.18.0'
const majorOf = (version: string): number => Number.parseInt(version, 10)

const thisPlatform: Platform = {
  os: process.platform,
  hasProcessTable: existsSync('/proc/self/stat'),
  nodeVersion: process.versions.node,
}

const useWsl = 'run faultline in WSL 2, which `wsl --install` sets up (docs/installation.md#macos-and-windows)'
const useLinux = 'run faultline in a Linux virtual machine or container (docs/installation.md#macos-and-windows)'

export function obstacleToProcesses({ os, hasProcessTable } = thisPlatform): Obstacle | undefined {
  if (hasProcessTable) return undefined
  if (os === 'linux') return { why: 'real processes need /proc', remedy: 'mount /proc' }
  const name = { darwin: 'macOS', win32: 'Windows' }[os] ?? os
  return { why: `real processes need Linux, and this is ${name}`, remedy: os === 'win32' ? useWsl : useLinux }
}

/** Concerns only a user's programs. The built-in stores can be simulated everywhere. */
export function obstacleToNodeSimulation({ os, nodeVersion } = thisPlatform): Obstacle | undefined {
  if (os === 'win32') return { why: 'Node.js programs cannot be simulated on Windows', remedy: useWsl }
  const isTooOld = nodeVersion.localeCompare(oldestSimulatingVersion, 'en', { numeric: true }) < 0
  if (testedVersions.map(majorOf).includes(majorOf(nodeVersion)) && !isTooOld) return undefined
  return {
    why: `the simulation needs Node.js 22 (from 22.18), 24 or 26, and this is ${nodeVersion}`,
    remedy: 'install Node.js 24 from https://nodejs.org, or with `nvm install 24`',
  }
}

/** The obstacle of a Node.js that has failed the self-test. It names a release that works. */
export function unsupportedNode(evidence: string, nodeVersion = thisPlatform.nodeVersion): Obstacle {
  const others = testedVersions.filter((version) => version !== nodeVersion)
  const working = others.find((version) => majorOf(version) === majorOf(nodeVersion)) ?? others[0]
  return {
    why: `faultline does not yet support Node.js ${nodeVersion} (${working} works): ${evidence}`,
    remedy: `install Node.js ${working}, for example with \`nvm install ${working}\`, or update faultline`,
  }
}
