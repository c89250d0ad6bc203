/** The laws of durations, over the flags of all commands, hidden ones included. */
import type { Option } from 'commander'
import { main } from 'porcupine-ts/cli'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { bareDurations, type DurationFlag, durationWord } from '../planning/inputs/durations.ts'
import { commands } from './index.ts'

const loaded = await Promise.all(Object.values(commands).map((entry) => entry.load()))
const all = loaded.flatMap((command) =>
  command.options.map((option) => [command.name(), option.flags, option] as const),
)
const durations = all.filter(([, flags]) => /<(duration|when)>/.test(flags))

afterEach(() => void vi.restoreAllMocks())

function read(option: Option, text: string): { value: unknown; hint: string } {
  vi.spyOn(Date, 'now').mockReturnValue(1e12)
  const printed = vi.spyOn(console, 'error').mockClear().mockReturnValue()
  return { value: option.parseArg?.(text, undefined), hint: printed.mock.calls.join() }
}

test('no other flag takes a time', () => {
  const others = all.filter((each) => !durations.includes(each) && /[<[]/.test(each[1]))
  const texts = others.map(([, flags, { description }]) => `${flags} ${description}`)
  expect(texts.filter((text) => /<m?s>|seconds|minutes|duration|timeout|time limit/.test(text))).toEqual([])
  expect(durations.map(([, , { long }]) => long)).toEqual(expect.arrayContaining(Object.keys(bareDurations)))
})

describe.each(durations)('%s %s', (_command, _flags, option) => {
  const flag = option.long as DurationFlag

  test('takes each unit without a hint, and refuses other words', () => {
    const { value } = read(option, '12h')
    for (const text of ['0.5d', '720m', '43200s', '43200000ms']) expect(read(option, text)).toEqual({ value, hint: '' })
    expect(read(option, '2.007s')).toEqual(read(option, '2007ms'))
    for (const text of ['', 's', '5x', '1.2.3s', 'Infinity', '1e999s'])
      expect(() => read(option, text)).toThrow('expected')
    if (!['--at', '--from', '--until'].includes(flag)) expect(() => read(option, '-1s')).toThrow('expected')
  })

  test('keeps the meaning of a bare number, and hints at an implausible one', () => {
    if (!(flag in bareDurations)) return expect(() => read(option, '10')).toThrow('10m')
    const isMs = flag === '--op-timeout' || flag === '--recovery'
    const [usual, odd, meant] = isMs ? [30_000, 30, '30s'] : [30, 30_000, '30000ms']
    for (const text of [`${usual}`, meant]) expect(read(option, text)).toEqual({ value: usual, hint: '' })
    expect(read(option, `${odd}`)).toEqual({ value: odd, hint: expect.stringContaining(`write ${meant}`) })
    expect(option.description).toContain(isMs ? 'in milliseconds' : 'in seconds')
    // A printed command gives the same value, and gets no hint.
    for (const ms of [0.5, 30, 2007, 30_000_000])
      expect(read(option, durationWord(flag, ms))).toEqual({ value: isMs ? ms : ms / 1000, hint: '' })
  })
})

test.each(['--time-limit', '--unseen-after'])('check %s prints its hint', async (flag) => {
  const err = vi.fn()
  await main([flag, '5000', 'absent.jsonl'], { out: vi.fn(), err, hasColour: false })
  expect(err).toHaveBeenCalledWith(`hint: ${flag} 5000 means 5000 seconds. For milliseconds, write 5000ms\n`)
})
