/** Notices an event of the simulation that never ends. It counts processor time, so a busy machine does not alarm it. */
import { Worker } from 'node:worker_threads'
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
  Reflect.set(process, Symbol.for(name), () => {
    const what = `has run for ${limitS} s of processor time without returning to its event loop,`
    const why = Process.current ? describe(Process.current, what) : `the simulation ${what} in the tester`
    outside(() => onEndless(why))
  })
  const workerData: WatchdogData = { progress, limitS, interrupt: `process[Symbol.for('${name}')]()` }
  new Worker(new URL('./watchdog-thread.ts', import.meta.url), { workerData, execArgv: [] }).unref()
}
