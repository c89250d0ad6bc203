/** The thread of the watchdog. It also talks to the tester during a run, and ends the process when the tester is gone. */
import { Session } from 'node:inspector'
import { Socket } from 'node:net'
import { workerData } from 'node:worker_threads'
import type { Alarm, WatchdogData } from './watchdog-state.ts'

const { fd, interrupt, limitS, state }: WatchdogData = workerData
const parent = process.ppid
const pollMs = 50
const sampleMs = 3
/**
 * Samples cost processor time, which counts toward the limit. A callback lasts longer on a busy machine, so only its first
 * samples come at the short interval.
 */
const mostQuickSamples = 100
/** A callback is long after this processor time. */
const longS = 0.3

const tester = new Socket({ fd })
tester.on('data', () => Atomics.store(state.isStopAsked, 0, 1)).on('error', () => undefined)
setInterval(
  () => Atomics.load(state.event, 0) > 0 && tester.write(`${Atomics.load(state.simulatedMs, 0) / 1000}\n`),
  500,
)

let last = { event: 0, sinceS: 0, bytes: 0 }
let samples = 0
let session: Session | undefined
let isWaiting = false
poll()

function poll(): void {
  const { maxRSS, systemCPUTime, userCPUTime } = process.resourceUsage()
  const now = { event: Atomics.load(state.event, 0), sinceS: (userCPUTime + systemCPUTime) / 1e6, bytes: maxRSS * 1024 }
  if (now.event === 0 || now.event !== last.event) {
    last = now
    samples = 0
  }
  const spentS = now.sinceS - last.sinceS
  // Native code cannot be interrupted.
  if (process.ppid !== parent || spentS > 2 * limitS + 5) process.kill(process.pid, 'SIGKILL')
  const alarm = alarmAfter(spentS, now.bytes - last.bytes)
  if (alarm !== undefined) raise(alarm)
  else if (session && !isWaiting) {
    session.disconnect()
    session = undefined
  }
  const isQuick = alarm === 'sample' ? samples < mostQuickSamples : alarm !== undefined
  setTimeout(poll, isQuick ? sampleMs : pollMs)
}

function alarmAfter(spentS: number, grownBytes: number): Alarm | undefined {
  if (spentS >= limitS) return 'limit'
  if (spentS >= longS && Atomics.load(state.isStopAsked, 0) === 1) return 'stop'
  if (grownBytes > Atomics.load(state.limitMb, 0) * 1e6) return 'memory'
  if (spentS < longS) return undefined
  return spentS >= limitS / 2 || Atomics.load(state.hasSuspicion, 0) === 1 ? 'sample' : undefined
}

function raise(alarm: Alarm): void {
  if (isWaiting) return
  if (session === undefined) {
    session = new Session()
    session.connectToMainThread()
  }
  isWaiting = true
  samples++
  session.post('Runtime.evaluate', { expression: `${interrupt}(${last.event}, '${alarm}')` }, () => {
    isWaiting = false
  })
}
