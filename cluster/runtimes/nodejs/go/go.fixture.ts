/** Runs Go programs on simulated machines. */
import { join } from 'node:path'
import type { GoBuild } from '../../../definitions/project/go/go-run.ts'
import type { Machines, Started } from '../guest/machines.ts'
import { simulatedProgramOf } from './build/build.ts'
import { runGo } from './host.ts'

export { hasGo } from '../../../definitions/project/go/go.fixture.ts'

export function buildIn(directory: string, more: Partial<GoBuild> = {}): GoBuild {
  return { go: 'go', directory, flags: [], targets: ['.'], env: {}, ...more }
}

export const probes = buildIn(join(import.meta.dirname, 'fixtures/probes'), { env: { CGO_ENABLED: '0' } })

export function startGo(machines: Machines, build: GoBuild, args: readonly string[] = [], env = {}): Started {
  return machines.start('', { go: simulatedProgramOf(build), args, env }, runGo)
}
