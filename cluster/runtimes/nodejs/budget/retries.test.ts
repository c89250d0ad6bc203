import { expect, test } from 'vitest'
import type { Origin } from '../guest/meter.ts'
import { bareProcess } from './process.fixture.ts'
import { Retries } from './retries.ts'

const write = { what: 'a write on its full disk', bytes: 10 }
const newOrigin = (): Origin => ({ messages: 0, failures: 0, lastUs: 0, isBacklog: false })

test.each([
  [10, 5100],
  [1e9, 102],
])('a loop whose failed calls have %i bytes keeps its timing for %i tries', (bytes, tries) => {
  const [retries, self, origin] = [new Retries(), bareProcess('n1'), newOrigin()]
  const delaysUs = Array.from({ length: 6000 }, () => retries.delayUs(self, origin, { ...write, bytes }))
  expect([delaysUs.findIndex((us) => us > 0), delaysUs.at(-1)]).toEqual([tries, 250_000])
  expect([...retries.notes.values()]).toEqual([
    expect.stringMatching(/^n1 repeated a write on its full disk in a loop/),
  ])
})

test('failures that each have their own timer or request are no loop', () => {
  const [retries, self] = [new Retries(), bareProcess('n1')]
  const delaysUs = Array.from({ length: 6000 }, () => retries.delayUs(self, newOrigin(), write))
  expect([Math.max(...delaysUs), retries.notes.size]).toEqual([0, 0])
})

test('a callback that blocks gets a working disk at its 1,000th try, and the next callback does not', () => {
  const [retries, self] = [new Retries(), bareProcess('n1')]
  const spared = Array.from({ length: 1000 }, () => retries.spares(self, write))
  expect([spared.indexOf(true), self.uptimeUs]).toEqual([999, 100_000])
  self.callbacks++
  expect(retries.spares(self, write)).toBe(false)
})

test('a callback that sleeps between its tries gets a working disk after 2 s', () => {
  const [retries, self] = [new Retries(), bareProcess('n1')]
  const spared = Array.from({ length: 3 }, () => {
    self.block(1e6)
    return retries.spares(self, write)
  })
  expect(spared).toEqual([false, false, true])
})
