/** Notices an event of the simulation that never ends. It counts processor time, so a busy machine does not alarm it. */
import { promiseHooks } from 'node:v8'
import { Worker } from 'node:worker_threads'
import { callers } from './own-code.ts'
import { Process } from './process.ts'
import { describe } from './refusals.ts'
import { outside } from './replace.ts'

/** The number of the event that runs, or 0 between simulations. */
export const progress = new Int32Array(new SharedArrayBuffer(4))

export interface WatchdogData {
  readonly progress: Int32Array
  readonly limitS: number
  /** Evaluated in the main thread, on top of the endless loop. */
  readonly interrupt: string
}

/** `onEndless` is called in the middle of the loop, and must end this process. */
export function startWatchdog(limitS: number, onEndless: (why: string) => void): void {
  const name = 'faultline.interrupt'
  const end = (): void => {
    const what = `has run for ${limitS} s of processor time without returning to its event loop`
    const why = Process.current ? describe(Process.current, what) : `the simulation ${what} in the tester`
    outside(() => onEndless(why))
  }
  let isWaiting = false
  Reflect.set(process, Symbol.for(name), () => {
    if (isWaiting || callers().length > 0) return end()
    // A loop of promises is interrupted between its jobs. The next promise shows its line.
    isWaiting = true
    promiseHooks.onInit(() => callers().length > 0 && end())
  })
  const workerData: WatchdogData = { progress, limitS, interrupt: `process[Symbol.for('${name}')]()` }
  // Forwarding its output would post messages from the real event loop, which count as those of a program.
  new Worker(new URL('./watchdog-thread.ts', import.meta.url), {
    workerData,
    execArgv: [],
    stdout: true,
    stderr: true,
  }).unref()
}
