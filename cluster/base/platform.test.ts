import { expect, test } from 'vitest'
import { obstacleToNodeSimulation, obstacleToProcesses, type Platform } from './platform.ts'

const linux: Platform = { os: 'linux', hasProcessTable: true, nodeVersion: '24.1.0' }

test.each<[Partial<Platform>, real: string, simulated: string]>([
  [{}, 'works', 'works'],
  [{ hasProcessTable: false }, 'mount /proc', 'works'],
  [{ os: 'darwin', hasProcessTable: false }, 'Linux virtual machine', 'works'],
  [{ os: 'win32', hasProcessTable: false }, 'WSL', 'WSL'],
  [{ nodeVersion: '20.19.0' }, 'works', 'install Node.js 24'],
  [{ nodeVersion: '22.14.0' }, 'works', 'install Node.js 24'],
  [{ nodeVersion: '22.17.1' }, 'works', 'install Node.js 24'],
  [{ nodeVersion: '22.18.0' }, 'works', 'works'],
  [{ nodeVersion: '25.0.0' }, 'works', 'install Node.js 24'],
])('with %o, real processes: %s; simulated programs: %s', (changes, real, simulated) => {
  const platform = { ...linux, ...changes }
  expect(obstacleToProcesses(platform)?.remedy ?? 'works').toContain(real)
  expect(obstacleToNodeSimulation(platform)?.remedy ?? 'works').toContain(simulated)
})
