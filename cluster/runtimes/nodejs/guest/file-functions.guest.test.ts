/** Each function of `node:fs` works on the simulated disk, or is refused by name. A new one fails here until it has a row. */
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { Machines } from './machines.ts'
import { projectWith } from './programs.fixture.ts'

/** The arguments of each function, and of its forms with `Sync` and in `fs.promises`. Only the simulation has `file`, `dir` and `fd`. */
const simulated: Readonly<Record<string, string>> = {
  ...each('access exists lstat stat statfs realpath readFile open truncate unlink rm glob unwatchFile', 'file'),
  ...each('appendFile writeFile', 'file, "text"'),
  ...each('chmod', 'file, 0o600'),
  ...each('chown lchown utimes lutimes', 'file, 1, 1'),
  ...each('copyFile cp link rename', 'file, file + "2"'),
  ...each('opendir readdir rmdir', 'dir'),
  ...each('mkdir mkdtemp mkdtempDisposable', 'dir + "/new"'),
  ...each('close fdatasync fstat fsync ftruncate', 'fd'),
  ...each('fchmod', 'fd, 0o600'),
  ...each('fchown futimes', 'fd, 1, 1'),
  ...each('read write', 'fd, Buffer.alloc(1), 0, 1, 0'),
  ...each('readv writev', 'fd, [Buffer.alloc(1)]'),
  ...each('createReadStream createWriteStream ReadStream WriteStream FileReadStream FileWriteStream', 'file'),
  Utf8Stream: '{ dest: file }',
  readlink: 'file',
  lchmod: 'file, 0o600',
}

/** The errors that Linux gives too. */
const errors: Readonly<Record<string, string>> = { readlink: 'EINVAL', lchmod: 'ERR_METHOD_NOT_IMPLEMENTED' }

const refused: Readonly<Record<string, readonly [given: string, words: string]>> = {
  symlink: ['file, file + "2"', 'symlink'],
  mkstemp: ['file', 'mkstemp'],
  openAsBlob: ['file', 'fs.openAsBlob'],
  watch: ['file', 'watches a file'],
  watchFile: ['file', 'watches a file'],
}

const withoutFiles = ['Dir', 'Dirent', 'Stats', '_toUnixTimestamp']

const names = [...functionsOf(fs), ...functionsOf(fs.promises).map((name) => `promises.${name}`)]

test.each(names.filter((name) => !withoutFiles.includes(name)))('fs.%s is simulated or refused', async (name) => {
  const base = name.replace(/^promises\.|Sync$/g, '')
  const [given, words] = refused[base] ?? [simulated[base]]
  expect(given, 'a row for this function').toBeDefined()
  const call = /Stream$/.test(name)
    ? `await require('events').once(${/^[A-Z]/.test(name) ? 'new ' : ''}fs.${name}(${given}), 'ready')`
    : /^promises\.|Sync$|^openAsBlob|^unwatch/.test(name)
      ? `await (await fs.${name}(${given}))?.next?.()`
      : `await require('util').promisify(fs.${name})(${given})`
  const main = `const fs = require('fs'), file = __dirname + '/file', dir = __dirname + '/dir'
    const fd = fs.openSync(file, 'w+'); fs.mkdirSync(dir)
    ;(async () => { ${call} })().then(() => 'done', (error) => error.code).then(console.log)`
  const script = join(projectWith({ 'main.cjs': main }), 'main.cjs')
  const machines = new Machines()
  const started = machines.start(script)
  if (words === undefined) {
    await machines.run()
    expect(started.output.trim()).toBe(errors[base] ?? 'done')
  } else await expect(machines.run()).rejects.toThrow(words)
  expect(fs.readdirSync(dirname(script))).toEqual(['main.cjs'])
})

function each(names: string, given: string): Record<string, string> {
  return Object.fromEntries(names.split(' ').map((name) => [name, given]))
}

function functionsOf(module: object): string[] {
  return Object.entries(module).flatMap(([name, value]) => (typeof value === 'function' ? name : []))
}
