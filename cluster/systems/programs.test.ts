/** Which installed programs the built-in systems use. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { readOptions } from '../base/settings.ts'
import { findProgram } from '../definitions/programs.ts'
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

test.each(['dqlite', 'galera', 'mariadb', 'mongodb', 'patroni'] as const)(
  '%s says how to install a missing program',
  (name) => {
    vi.stubEnv('PATH', root)
    expect(() => versionOf(name)).toThrow('is not installed. Install it:')
  },
)

test.each([{ w: '0' }, { w: 'all' }, { w: '3', arbiter: true }, { read: 'snapshot' }])(
  'MongoDB refuses %j',
  (given) => {
    expect(() => versionOf('mongodb', given)).toThrow(/^(w|read) is '\w+'; expected/)
  },
)

test.skipIf(!findProgram('cc'))(
  'dqlite loads the chosen library from library-path (needs cc)',
  { tags: ['slow'] },
  () => {
    const [file, options] = [join(root, 'libcowsql.so.0'), { library: 'cowsql', 'library-path': root }]
    writeFileSync(file, 'no library')
    expect(() => versionOf('dqlite', options)).toThrow(
      /cannot be loaded .*libcowsql.so.0.* apt-get install libcowsql-dev/,
    )
    const input = 'int cowsql_version_number(void) { return 11509; }'
    execFileSync('cc', ['-shared', '-fPIC', '-o', file, '-x', 'c', '-'], { input })
    expect(versionOf('dqlite', options)).toBe('cowsql 1.15.9')
    // Unpacked packages may bring their own dynamic linker.
    install('sid/ld-linux-x86-64.so.2')
    expect(versionOf('cowsql', { 'library-path': `${root}:${root}/sid` })).toBe('sid/ld-linux-x86-64.so.2')
  },
)

test.each([
  [{ library: 'sqlite' }, "library is 'sqlite'; expected dqlite or cowsql"],
  [{ 'library-path': '/no/such/folder' }, 'library-path names /no/such/folder, which is not a folder'],
  [{ 'snapshot-every': 2 }, 'snapshot-every is 2; expected 0, or a whole number from 4 on'],
])('dqlite refuses %j', (given, message) => {
  expect(() => versionOf('dqlite', given)).toThrow(message)
})
