/** The thread of the watchdog. It also ends the process when its parent is gone. */
import { Session } from 'node:inspector'
import { workerData } from 'node:worker_threads'
import type { WatchdogData } from './watchdog.ts'

const { interrupt, limitS, progress }: WatchdogData = workerData
const parent = process.ppid
let last = { event: 0, sinceS: 0 }

setInterval(() => {
  const { user, system } = process.cpuUsage()
  const nowS = (user + system) / 1e6
  const event = Atomics.load(progress, 0)
  if (event === 0 || event !== last.event) last = { event, sinceS: nowS }
  // Native code cannot be interrupted.
  if (process.ppid !== parent || nowS - last.sinceS > 2 * limitS + 5) process.kill(process.pid, 'SIGKILL')
  if (nowS - last.sinceS < limitS) return
  const session = new Session()
  session.connectToMainThread()
  session.post('Runtime.evaluate', { expression: interrupt })
}, 250)
