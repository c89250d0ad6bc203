import { execFileSync } from 'node:child_process'
import { onTestFinished, vi } from 'vitest'
import { isInstalled } from '../../check-definition.ts'
import { projectWith } from '../project.fixture.ts'

export const hasGo = isInstalled('go')

export const goMod = (name = 'example.com/kv'): string => `module ${name}\n\ngo 1.25\n`

/** A directory with these files. Until the test ends, Go uses the user's own cache, which has the standard library. */
export function goProjectWith(files: Readonly<Record<string, string>>): string {
  const { XDG_CACHE_HOME: _ofTests, ...env } = process.env
  vi.stubEnv('GOCACHE', execFileSync('go', ['env', 'GOCACHE'], { env, encoding: 'utf8' }).trim())
  vi.stubEnv('CGO_ENABLED', '0')
  onTestFinished(() => void vi.unstubAllEnvs())
  return projectWith(files)
}
