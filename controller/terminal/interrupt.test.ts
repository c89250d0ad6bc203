import { beforeEach, expect, test, vi } from 'vitest'
import { type Interrupt, interruptSignal } from './interrupt.ts'

/** The signals are emitted as events and not sent, because a real signal could end the process that runs the tests. */
let interrupt: Interrupt
beforeEach(() => {
  // Commands that earlier test files have run in this process still listen, and would count these signals too.
  const earlier = (['SIGINT', 'SIGTERM'] as const).map((signal) => ({ signal, listeners: process.listeners(signal) }))
  for (const { signal } of earlier) process.removeAllListeners(signal)
  vi.useFakeTimers({ toFake: ['performance'] })
  interrupt = interruptSignal()
  return () => {
    vi.useRealTimers()
    for (const { signal, listeners } of earlier) {
      process.removeAllListeners(signal)
      for (const listener of listeners) process.on(signal, listener)
    }
  }
})

const ctrlC = (): void => {
  vi.advanceTimersByTime(1_000)
  process.emit('SIGINT', 'SIGINT')
}

async function isResolved(promise: Promise<void>): Promise<boolean> {
  let resolved = false
  void promise.then(() => {
    resolved = true
  })
  await Promise.resolve()
  return resolved
}

test('the first Ctrl-C aborts the signal, and `next` waits for the second', async () => {
  expect(interrupt.signal.aborted).toBe(false)
  ctrlC()
  expect(interrupt.signal.aborted).toBe(true)
  const next = interrupt.next()
  expect(await isResolved(next)).toBe(false)
  ctrlC()
  expect(await isResolved(next)).toBe(true)
})

test('a Ctrl-C that arrives three times, from terminal, npm and launcher, counts as one', () => {
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never)
  ctrlC()
  process.emit('SIGINT', 'SIGINT')
  vi.advanceTimersByTime(20)
  process.emit('SIGINT', 'SIGINT')
  expect(exit).not.toHaveBeenCalled()
  ctrlC()
  ctrlC()
  expect(exit).toHaveBeenCalledExactlyOnceWith(130)
  exit.mockRestore()
})

test('after a SIGTERM, `next` does not wait for a second signal', async () => {
  process.emit('SIGTERM', 'SIGTERM')
  expect(interrupt.signal.aborted).toBe(true)
  expect(await isResolved(interrupt.next())).toBe(true)
})
