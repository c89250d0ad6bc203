/** @module-tag slow */
import { expect, test } from 'vitest'
import { loadCommand } from './help.ts'
import { commands } from './index.ts'
import { heartbeatStreamOf } from './waiting.ts'

test.for([
  ['run', 'stdout'],
  ['run --json', undefined],
  ['run --quiet', undefined],
  ['check history.jsonl', 'stderr'],
  ['check history.jsonl --json', undefined],
  ['issue latest', 'stderr'],
  ['simulate --seed 1 --until 2', 'stderr'],
  ['replay latest --inspect', undefined],
  ['serve', undefined],
])('the heartbeat of `%s` goes to %s', async ([line = '', stream]) => {
  const [name = '', ...words] = line.split(' ')
  const command = (await loadCommand(name)) ?? expect.unreachable()
  command.action(() => undefined).parse(words, { from: 'user' })
  expect(heartbeatStreamOf(command, commands[name]!)).toBe(stream)
})
