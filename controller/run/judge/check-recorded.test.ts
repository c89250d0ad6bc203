import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { main } from 'porcupine-ts/cli'
import { afterAll, expect, test } from 'vitest'
import { check } from '../../commands/recorded/check.fixture.ts'

const folder = mkdtempSync(join(tmpdir(), 'faultline-recorded-'))
afterAll(() => rmSync(folder, { recursive: true }))

/** An operation with its values in EDN. `final` marks a successful final read. */
type Row = readonly [process: number, f: string, argument: string, result: string, end?: 'fail' | 'info' | 'final']

function eventsOf(rows: readonly Row[]) {
  return rows.flatMap(([process, f, argument, result, end = 'ok']) => {
    const common = { process, f, mark: end === 'final' ? ', :final? true' : '' }
    const error = end === 'fail' || end === 'info' ? ', :error :net-timeout' : ''
    return [
      { ...common, type: 'invoke', value: argument },
      { ...common, type: end === 'final' ? 'ok' : end, value: result, mark: common.mark + error },
    ]
  })
}

/** As Maelstrom's `history.edn`. */
function edn(rows: readonly Row[]): string {
  const lines = eventsOf(rows).map(
    ({ f, mark, process, type, value }, at) =>
      `{:index ${at}, :time ${at + 1}00000000, :type :${type}, :process ${process}, :f :${f}, :value ${value}${mark}}\n`,
  )
  return lines.join('')
}

/** As its `history.txt`, which has no times and no marks. */
function txt(rows: readonly Row[]): string {
  return eventsOf(rows)
    .map(({ f, process, type, value }) => `${process}\t:${type}\t:${f}\t${value}\n`)
    .join('')
}

async function checked(history: string, options: readonly string[] = [], command = check) {
  const file = join(folder, 'history')
  writeFileSync(file, history)
  let text = ''
  const write = (more: string) => {
    text += more
  }
  const exitCode = await command([file, ...options], { out: write, err: write, hasColour: false })
  return { exitCode, text }
}

const echo = (sent: string, got: string): Row => [
  0,
  'echo',
  `"${sent}"`,
  `{:type "echo_ok", :echo "${got}", :in_reply_to 1}`,
]
const id = (process: number, value: string): Row => [process, 'generate', 'nil', value]
const add = (value: number, f = 'add'): Row => [0, f, `${value}`, `${value}`]
const read = (process: number, value: string): Row => [process, 'read', 'nil', value]
const final = (process: number, value: string): Row => [process, 'read', 'nil', value, 'final']
const broadcasts = [add(0, 'broadcast'), read(1, '[]'), add(1, 'broadcast'), read(1, '[0]')]
const sums = [add(3), read(1, '0'), add(2)]
const elements = [add(1), read(1, '[]'), add(2)]

test.each<[what: string, rows: Row[], exitCode: number, says: string]>([
  ['right echoes', [echo('a', 'a'), echo('b', 'b')], 0, 'valid as echo'],
  ['a wrong echo', [echo('a', 'a'), echo('b', 'a')], 1, '1 of 2 responses'],
  ['only failed echoes', [[0, 'echo', '"a"', '"a"', 'info']], 2, 'no operation succeeded'],
  ['unique ids', [id(0, '["n0" 1]'), id(1, '["n1" 1]')], 0, 'valid as unique-ids'],
  ['a repeated id', [id(0, '"a-40"'), id(1, '"b-41"'), id(2, '"a-40"')], 1, 'gave the id "a-40" to c0'],
  ['64-bit ids that differ by 1', [id(0, '9223372036854775806'), id(1, '9223372036854775807')], 0, 'valid'],
  [
    'a repeated 64-bit id',
    [id(0, '[1 9223372036854775807]'), id(1, '[1 9223372036854775807N]')],
    1,
    '9223372036854775807',
  ],
  ['a late broadcast', [...broadcasts, final(0, '[0 1]'), final(1, '[1 0]')], 0, 'valid as broadcast'],
  ['a lost broadcast', [...broadcasts, final(0, '[0 1]'), final(1, '[0]')], 1, "The final read on c1's node"],
  ['a message that was never sent', [add(1, 'broadcast'), final(0, '[0 1]')], 1, 'showed 0'],
  ['a map among the messages', [add(7, 'broadcast'), final(0, '[{}]')], 1, 'showed {}'],
  ['nil among the messages', [add(7, 'broadcast'), final(0, '[7 nil]')], 1, 'showed null'],
  ['a map as an echo', [[0, 'echo', '"a"', '{:type "echo_ok", :echo {}}']], 1, 'the response was {}'],
  ['no final read', [read(0, '[]'), add(1, 'broadcast')], 2, 'no final read succeeded'],
  ['a failed final read', [...broadcasts, [1, 'read', 'nil', 'nil', 'fail']], 2, 'no final read succeeded'],
  ['a number in place of messages', [add(1, 'broadcast'), final(0, '1')], 254, 'does not fit broadcast'],
])('a history with %s has the same verdict in both files of Maelstrom', async (what, rows, exitCode, says) => {
  for (const history of [edn(rows), txt(rows)])
    expect(await checked(history), what).toEqual({ exitCode, text: expect.stringContaining(says) })
})

test.each<[what: string, rows: Row[], workload: string, exitCode: number]>([
  ['a counter that converges', [...sums, final(0, '5'), final(1, '5')], 'g-counter', 0],
  ['a counter that stays behind', [...sums, final(0, '5'), final(1, '3')], 'g-counter', 1],
  ['a counter with a decrement', [...sums, add(-1), final(0, '4')], 'pn-counter', 0],
  ['a set that converges', [...elements, final(0, '[1 2]'), final(1, '#{2 1}')], 'g-set', 0],
  ['a set that loses an element', [...elements, final(0, '[1 2]'), final(1, '[2]')], 'g-set', 1],
])('%s is recognized by its marks, or named with --model', async (_what, rows, workload, exitCode) => {
  const wanted = { exitCode, text: expect.stringContaining(` as ${workload} `) }
  expect(await checked(edn(rows))).toEqual(wanted)
  expect(await checked(txt(rows), ['--model', workload])).toEqual(wanted)
  expect(await checked(txt(rows))).toEqual({ exitCode: 1, text: expect.stringContaining('only eventually consistent') })
})

test('a sum of another type is wrong', async () => {
  const wanted = { exitCode: 1, text: expect.stringContaining('showed "5"') }
  expect(await checked(edn([...sums, final(0, '"5"')]))).toEqual(wanted)
})

test('a message has times only if the file has them', async () => {
  const rows = [id(0, '1'), id(1, '1')]
  expect((await checked(edn(rows))).text).toContain('to c1 at 0.400 s')
  expect((await checked(txt(rows))).text).toContain('to c1 at an unknown time')
})

test('--model counter checks linearizability in spite of the marks', async () => {
  const history = edn([...sums, final(0, '5')])
  expect(await checked(history, ['--model', 'counter'])).toMatchObject({ exitCode: 1 })
})

test('a history with other functions is refused as that of a named workload', async () => {
  const { exitCode, text } = await checked(edn([add(1), add(1, 'write')]), ['--model', 'g-set'])
  expect([exitCode, text]).toEqual([254, expect.stringContaining('the function add or read')])
})

test.each<[Row[]]>([[[echo('a', 'a')]], [[id(0, '9223372036854775807')]], [broadcasts], [[...sums, final(0, '5')]]])(
  'porcupine-ts refuses the history %j, and names the command that checks it',
  async (rows) => {
    const wanted = { exitCode: 254, text: expect.stringContaining('npx faultline check') }
    expect(await checked(edn(rows), [], main)).toEqual(wanted)
  },
)
