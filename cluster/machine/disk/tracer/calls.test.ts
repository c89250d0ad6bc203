import { expect, test } from 'vitest'
import { type Call, CallReader, filesOf, writeOf } from './calls.ts'

const hex = (text: string): string => Buffer.from(text).toString('hex').replace(/../g, '\\x$&')

test('a call is reported when it begins, and again when it returns, also if a chunk ends within it', () => {
  const output = [
    `[pid 7] fsync(3<${hex('/d/log')}> <unfinished ...>`,
    `[pid 8] renameat(AT_FDCWD<${hex('/d')}>, "${hex('a')}", 4<${hex('/e')}>, "${hex('b')}") = -1 EIO (INJECTED)`,
    '[pid 7] <... fsync resumed>) = 0 (DELAYED)',
    `[pid 7] rename("${hex('/d/a')}", "${hex('/d/b')}"`,
  ].join('\n')
  const insidePath = output.indexOf('\\x6c')
  for (const chunks of [[output], [output.slice(0, insidePath), output.slice(insidePath)]]) {
    const seen: string[] = []
    const reader = new CallReader({
      began: (call) => seen.push(`${call.name} ${filesOf(call, undefined)}`),
      returned: ({ name }, hasFailed) => seen.push(`${name} ${hasFailed ? 'failed' : 'returned'}`),
      line: () => undefined,
    })
    for (const chunk of chunks) reader.read(chunk)
    expect(seen).toEqual([
      'fsync /d/log',
      'renameat /d/a,/e/b',
      'renameat failed',
      'fsync returned',
      'rename /d/a,/d/b',
    ])
  }
})

const file = `3<${hex('/d/a')}>`

test.for([
  [`fdatasync(${file}`, undefined],
  [`write(${file}, ""..., 20`, { fd: 3, bytes: 20 }],
  [`writev(${file}, [{iov_base=""..., iov_len=5}, {iov_base=""..., iov_len=7}], 2`, { fd: 3, bytes: 12 }],
  [`1700000000.000001 write(${file}, "${hex('ab')}", 2`, { fd: 3, bytes: 2 }],
  [`pwrite64(${file}, ""..., 20, 100`, { fd: 3, bytes: 20, offset: 100 }],
  [`unlinkat(AT_FDCWD<${hex('/d')}>, "${hex('a')}", 0`, undefined],
  [`openat(AT_FDCWD<${hex('/d')}>, "${hex('a')}", O_RDWR|O_CREAT, 0666) = ${file}\n`, undefined],
] as const)('call %$ has its file, bytes and flags, although strace prints it word by word', ([output, write]) => {
  const calls: Call[] = []
  const reader = new CallReader({ began: (call) => calls.push(call), returned: () => undefined, line: () => undefined })
  for (const word of output.split(/\b/)) reader.read(word)
  expect(calls.map((call) => filesOf(call, undefined))).toEqual([['/d/a']])
  expect(writeOf(`${calls[0]?.name}(${calls[0]?.text}`)).toEqual(write)
  expect(calls[0]?.text.includes('O_CREAT')).toBe(output.includes('O_CREAT'))
})
