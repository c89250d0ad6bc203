/** Measures this process together with its children. Needs Linux. */
import { readFileSync } from 'node:fs'

const ticksPerSecond = 100

/** The processor time so far, including that of children that have exited. */
export function cpuSeconds(): number {
  let ticks = 0
  for (const pid of ['self', ...children()]) {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
    for (const field of fields.slice(11, 15)) ticks += Number(field) // utime, stime, cutime and cstime
  }
  return ticks / ticksPerSecond
}

/** The ids of the children. Each stays in `/proc` until the event loop of this process has seen its exit. */
export function children(): string[] {
  return readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').match(/\d+/g) ?? []
}
