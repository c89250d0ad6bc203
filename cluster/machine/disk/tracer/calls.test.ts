import { expect, test } from 'vitest'
import { CallReader, filesOf } from './calls.ts'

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
