import { expect, test } from 'vitest'
import { Machines } from '../guest/machines.ts'
import { onTwo } from '../guest/programs.fixture.ts'

const read = "fs.existsSync('file') && fs.readFileSync('file')"
const write = "fs.writeFileSync('file', id)"
const append = "fs.appendFileSync('file', id)"

test.each([
  ['a state that each reads and writes', `${read}; ${write}`, true],
  ['a write-ahead log', `${read}; ${append}`, true],
  [
    'a state that each replaces',
    `${read}; fs.writeFileSync(id + '/new', id); fs.renameSync(id + '/new', 'file')`,
    true,
  ],
  ['a temporary file', `${write}; setTimeout(() => fs.rename('file', id + '/new', () => 0), 10)`, true],
  [
    'a state beside a lock that each breaks',
    `fs.rmSync('lock', { force: true }); fs.openSync('lock', 'wx'); ${read}; ${write}`,
    true,
  ],
  ['a file whose reader has written it last', `${write}; ${read}`, false],
  ['a log that no node reads', append, undefined],
  ['a file with one writer', `if (id === 'n1') ${write}; ${read}`, undefined],
  [
    'a lock file',
    `${read}; fs.rmSync('file', { force: true }); fs.writeFileSync('file', id, { flag: 'wx' })`,
    undefined,
  ],
  ['a state under a lock', `fs.mkdirSync('file.lock'); ${read}; ${write}; fs.rmdirSync('file.lock')`, undefined],
])('two nodes share %s', async (_name, code, hasEffect) => {
  const machines = new Machines()
  const main = `const fs = require('fs'), [, , id] = process.argv; process.chdir('..'); ${code}`
  expect(await onTwo({ 'main.cjs': main }, machines)).toEqual(['', ''])
  const mistake = { path: '/faultline/file', writers: ['n1', 'n2'], hasEffect }
  expect(machines.files.shared.mistake()).toEqual(hasEffect === undefined ? undefined : mistake)
})
