import { expect, test } from 'vitest'
import { Descriptors } from './descriptors.ts'

/** Writes each text in braces after `@` as `strace -xx` does. */
const hex = (line: string): string =>
  line.replace(/@\{(.*?)\}/g, (_, text: string) => Buffer.from(text).toString('hex').replace(/../g, '\\x$&'))

const open = (fd: number, flags: string): string => `openat(AT_FDCWD<@{/d}>, "@{link}", ${flags}) = ${fd}<@{/e/a}>`
const write = (fd: number, path = '/e/a'): string => `write(${fd}<@{${path}}>, ""..., 1) = 1`
const synchronous = open(3, 'O_WRONLY|O_DSYNC')

test.for<[string, string[], string[]]>([
  ['an open alone syncs nothing', [synchronous], []],
  ['a write through the descriptor syncs the file in the result', [synchronous, write(3)], ['/e/a']],
  ['openat2 has the flag in a structure', [open(3, '{flags=O_WRONLY|O_SYNC, resolve=0}, 24'), write(3)], ['/e/a']],
  ['a failed write syncs nothing', [synchronous, 'write(3<@{/e/a}>, ""..., 1) = -1 EIO (Input/output error)'], []],
  ['another descriptor lacks the flag', [open(4, 'O_RDWR'), synchronous, write(4)], []],
  ['so does a later one with the same number', [synchronous, open(3, 'O_RDWR'), write(3)], []],
  ['so does one for another file', [synchronous, write(3, '/e/b')], []],
  ['a reader with the same number changes nothing', [synchronous, open(3, 'O_RDONLY'), write(3)], ['/e/a']],
  ['a descriptor of unknown origin may have the flag', [synchronous, write(9)], ['/e/a']],
  [
    'a duplicate has the flag',
    [open(4, 'O_RDWR'), synchronous, 'fcntl(3<@{/e/a}>, F_DUPFD_CLOEXEC, 0) = 4<@{/e/a}>', write(4)],
    ['/e/a'],
  ],
  ['or lacks it', [synchronous, open(4, 'O_RDWR'), 'dup2(4<@{/e/a}>, 1<@{/log}>) = 1<@{/e/a}>', write(1)], []],
  ['the flag survives a rename', [synchronous, 'rename("@{a}", "@{b}") = 0', write(3, '/e/b')], ['/e/b']],
  ['a copy syncs its target', [synchronous, 'copy_file_range(4<@{/b}>, NULL, 3<@{/e/a}>, NULL, 1, 0) = 1'], ['/e/a']],
  ['but not its source', [synchronous, 'copy_file_range(3<@{/e/a}>, NULL, 4<@{/b}>, NULL, 1, 0) = 1'], []],
])('%s', ([, lines, expected]) => {
  const synced: string[] = []
  const descriptors = new Descriptors((path) => synced.push(path))
  for (const line of lines.map(hex)) descriptors.begin(line, '7')(line)
  expect(synced).toEqual(expected)
})

test.for<[string, string[], boolean]>([
  ['no other descriptor', [synchronous], false],
  ['one that has not written', [open(4, 'O_RDWR'), synchronous], false],
  ['one that has written', [synchronous, open(4, 'O_RDWR'), write(4)], true],
  ['one that has written earlier', [open(4, 'O_RDWR'), write(4), synchronous], true],
  ['one that has synced', [synchronous, open(4, 'O_RDWR'), write(4), 'fdatasync(4<@{/e/a}>) = 0'], false],
])('a synchronous write says whether it spares plain writes, beside %s', ([, lines, expected]) => {
  const spares: boolean[] = []
  const descriptors = new Descriptors((_, { hasPlainWrites }) => spares.push(hasPlainWrites))
  for (const line of [...lines, write(3)].map(hex)) descriptors.begin(line, '7')(line)
  expect(spares).toEqual([expected])
})
