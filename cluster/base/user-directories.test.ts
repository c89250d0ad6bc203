import { afterEach, expect, test, vi } from 'vitest'
import { userDirectory } from './user-directories.ts'

afterEach(() => vi.unstubAllEnvs())

test('an absolute path counts', () => {
  vi.stubEnv('XDG_CACHE_HOME', '/var/cache')
  expect(userDirectory('XDG_CACHE_HOME')).toBe('/var/cache/faultline')
})

test.each(['~/.cache', 'cache', '.', '', undefined])('the path %j is ignored', (path) => {
  vi.stubEnv('XDG_CACHE_HOME', path)
  vi.stubEnv('XDG_STATE_HOME', path)
  vi.stubEnv('HOME', '/home/me')
  expect(userDirectory('XDG_CACHE_HOME')).toBe('/home/me/.cache/faultline')
  expect(userDirectory('XDG_STATE_HOME')).toBe('/home/me/.local/state/faultline')
  vi.stubEnv('HOME', undefined)
  const withoutHome = userDirectory('XDG_CACHE_HOME')
  vi.stubEnv('HOME', path)
  expect(userDirectory('XDG_CACHE_HOME')).toBe(withoutHome)
})
