import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { keepBusy } from './keep-busy.ts'

test('it runs as many tasks as the limit allows, and waits for all of them', async () => {
  const seen: number[] = []
  let ended = 0
  await keepBusy(
    () => (ended < 2 ? 3 : 1),
    (running) => (seen.length < 6 ? sleep(seen.push(running)).then(() => ended++) : undefined),
  )
  expect(seen).toEqual([0, 1, 2, 2, 0, 0])
  expect(ended).toBe(6)
})

test('a result can call for more tasks after none was left', async () => {
  const left = ['first']
  const done: string[] = []
  const work = async (name: string) => {
    await sleep(1)
    if (done.push(name) === 1) left.push('second')
  }
  await keepBusy(
    () => 2,
    () => (left.length > 0 ? work(left.shift() ?? '') : undefined),
  )
  expect(done).toEqual(['first', 'second'])
})

test.for(['a task', 'next'])('an error of %s is thrown when the other tasks have ended', async (source) => {
  let stop = () => {}
  const stopped = new Promise<void>((resolve) => {
    stop = resolve
  })
  const events: string[] = []
  const next = (running: number) => {
    events.push(`start ${running}`)
    if (running === 0) return stopped.then(() => sleep(1)).then(() => events.push('ended'))
    if (source === 'next') throw new Error('broken')
    return Promise.reject(new Error('broken'))
  }
  await expect(keepBusy(() => 2, next, stop)).rejects.toThrow('broken')
  expect(events).toEqual(['start 0', 'start 1', 'ended'])
})

test('an error of the limit is thrown when the first task has ended', async () => {
  let asked = 0
  const limit = (): number => {
    // Without this bound, a loop that keeps asking would hang the test.
    if (++asked > 100) return 0
    throw new Error('wrong definition')
  }
  await expect(keepBusy(limit, () => sleep(1))).rejects.toThrow('wrong definition')
  expect(asked).toBe(1)
})
