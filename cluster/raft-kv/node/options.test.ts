import { expect, test } from 'vitest'
import { readOptions } from '../../base/settings.ts'
import { raftKvOptions } from './options.ts'

test('options that are not given have their defaults', () => {
  const defaults = Object.fromEntries(Object.entries(raftKvOptions).map(([name, spec]) => [name, spec.default]))
  expect(readOptions(raftKvOptions, {})).toEqual(defaults)
  expect(readOptions(raftKvOptions, { tickMs: 7, preVote: false })).toEqual({ ...defaults, tickMs: 7, preVote: false })
})

test('a text from the command line gets the type of its option', () => {
  const specs = {
    note: { summary: '', default: 'x' },
    ms: { summary: '', default: 5 },
    on: { summary: '', default: true },
  }
  expect(readOptions(specs, { note: '007', ms: '70', on: 'false' })).toEqual({ note: '007', ms: 70, on: false })
  expect(readOptions(specs, { note: 'true' }).note).toBe('true')
  expect(() => readOptions(specs, { ms: '7x' })).toThrow('given ms=7x for the system; expected a whole number')
})

test.each([
  [{ tickMs: 0 }, 'given tickMs=0 for the system; expected a whole number from 1 to 1000000000. Try: --set tickMs=25'],
  [{ electionTicks: 1 }, 'given electionTicks=1 for the system; expected a whole number from 2 to 1000000000'],
  [{ electionTicks: 2.5 }, 'given electionTicks=2.5 for the system; expected a whole number'],
  [{ snapshotEvery: -1 }, 'given snapshotEvery=-1 for the system; expected a whole number from 0 to 1000000000'],
  [{ tickMs: 3e9 }, 'given tickMs=3000000000 for the system; expected a whole number from 1 to 1000000000'],
  [{ preVote: 1 }, 'given preVote=1 for the system; expected true or false'],
  [{ tickms: 1 }, "given option 'tickms' of the system; expected one of tickMs,"],
])('%j is refused', (given, message) => {
  expect(() => readOptions(raftKvOptions, given)).toThrow(message)
})
