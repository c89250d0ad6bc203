import { expect, test } from 'vitest'
import { type FileEvent, TraceReader } from './strace.ts'

/** Writes each text in braces after `@` as `strace -xx` does. */
const hex = (line: string): string =>
  line.replace(/@\{(.*?)\}/g, (_, text: string) => Buffer.from(text).toString('hex').replace(/../g, '\\x$&'))

const synced = (path: string): FileEvent => ({ type: 'synced', path })
const renamed = (from: string, to: string): FileEvent => ({ type: 'renamed', from, to })
const unreadable: FileEvent = { type: 'untraceable', why: 'a line of strace could not be read' }

test.each<[string, string[], FileEvent[]]>([
  ['a path may contain any character', ['fsync(3<@{/ü/a> = -1 "b}>) = 0'], [synced('/ü/a> = -1 "b')]],
  ['a failed sync is none', ['fsync(3<@{/a}>) = -1 EIO (Input/output error)'], []],
  ['a sync of a descriptor without a path counts for all files', ['fdatasync(3) = 0'], [{ type: 'synced' }]],
  ['syncfs counts for all files', ['syncfs(3<@{/a}>) = 0'], [{ type: 'synced' }]],
  ['an asynchronous msync is no sync', ['msync(0x7f00, 4096, MS_ASYNC) = 0'], []],
  ['the calls of other faults are no syncs', ['pwrite64(3<@{/a}>, ""..., 1, 0) = 1', 'unlink("@{/a}") = 0'], []],
  ['a write without flags is no sync', ['pwritev2(3<@{/a}>, [...], 1, 0, 0) = 16'], []],
  [
    'the halves of a call are joined by thread',
    [
      '[pid     7] fsync(3<@{/a}> <unfinished ...>',
      '[pid     8] fsync(4<@{/b}> <unfinished ...>',
      '[pid     8] <... fsync resumed>) = 0',
      '[pid     7] <... fsync resumed>) = ?',
    ],
    [synced('/b')],
  ],
  [
    'a call resumes without a thread number after all other threads have exited',
    ['[pid     7] fsync(3<@{/a}> <unfinished ...>', '<... fsync resumed>) = 0'],
    [synced('/a')],
  ],
  ['a sync that a kill interrupts has promised nothing', ['fsync(3<@{/a}>'], []],
  ['a rename that a kill interrupts may have happened', ['rename("@{a}", "@{b}"'], [renamed('a', 'b')]],
  [
    'an exchange renames both files',
    ['renameat2(AT_FDCWD<@{/d}>, "@{a}", 5<@{/e}>, "@{b}", RENAME_EXCHANGE) = 0'],
    [renamed('a', 'b'), renamed('b', 'a')],
  ],
  [
    'io_uring hides the syncs of all files',
    ['io_uring_setup(8, {flags=0}) = 3<@{anon_inode:[io_uring]}>'],
    [{ type: 'untraceable', why: 'the program uses io_uring' }],
  ],
  ['a second half without a first one could be about any file', ['[pid 7] <... fsync resumed>) = 0'], [unreadable]],
  ['so could a line that an error message interrupts', ['fsync(3strace: out of memory'], [unreadable]],
])('%s', (_, lines, expected) => {
  const events: FileEvent[] = []
  const reader = new TraceReader((event) => events.push(event))
  for (const line of lines) reader.read(hex(line))
  reader.end()
  expect(events).toEqual(expected)
})

test('an error message is left for the log', () => {
  expect(new TraceReader(() => expect.unreachable()).read("strace: Can't stat 'x'")).toBe(false)
})
