/** Which installed programs the built-in systems use. */
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { readOptions } from '../base/settings.ts'
import { systems } from './index.ts'
import { postgresProgram } from './postgresql.ts'

let root = ''
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-programs-')))
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(root, { recursive: true })
})

/** Creates a program that prints its own path below the root. */
function install(path: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), `#!/bin/sh\necho ${path}\n`, { mode: 0o755 })
}

function versionOf(name: keyof typeof systems, given = {}): string | undefined {
  return systems[name].runtimes.real?.prepare?.({ nodes: 3, options: readOptions(systems[name].options, given) })
}

test('PostgreSQL is the server on PATH, with the programs beside its real file', () => {
  for (const path of ['18/postgres', '18/initdb', '18/pg_basebackup', 'links/initdb', 'links/unshare']) install(path)
  symlinkSync('../18/postgres', join(root, 'links/postgres'))
  vi.stubEnv('PATH', `${root}/links:${process.env.PATH}`)
  expect(postgresProgram('initdb')).toBe(join(root, '18/initdb'))
  expect(versionOf('postgresql')).toMatch(/^18\/postgres; client pg/)
  rmSync(join(root, '18/initdb'))
  expect(() => versionOf('postgresql')).toThrow("18/initdb' is not installed. Install it:")
})

test("without a server on PATH, PostgreSQL is the newest in Debian's folder", () => {
  for (const path of ['9.6/bin/postgres', '15/bin/postgres', '17/bin/psql']) install(path)
  vi.stubEnv('PATH', root)
  expect(postgresProgram('initdb', root)).toBe(join(root, '15/bin/initdb'))
})

test.skipIf(!existsSync('/usr/sbin/mariadbd'))('MariaDB is found without /usr/sbin on PATH (needs MariaDB)', () => {
  vi.stubEnv('PATH', '/usr/bin:/bin')
  expect(versionOf('mariadb')).toContain('MariaDB')
})

test.each(['galera', 'mariadb', 'mongodb', 'patroni'] as const)('%s says how to install a missing program', (name) => {
  vi.stubEnv('PATH', root)
  expect(() => versionOf(name)).toThrow('is not installed. Install it:')
})

test.each([{ w: '0' }, { w: 'all' }, { w: '3', arbiter: true }, { read: 'snapshot' }])(
  'MongoDB refuses %j',
  (given) => {
    expect(() => versionOf('mongodb', given)).toThrow(/^(w|read) is '\w+'; expected/)
  },
)
