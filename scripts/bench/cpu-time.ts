/** Measures a process together with its children. Needs Linux. */
import { readFileSync } from 'node:fs'

const ticksPerSecond = 100

/** The processor time so far, including that of children that have exited. */
export function cpuSeconds(): number {
  let ticks = 0
  for (const pid of ['self', ...children()]) {
    for (const field of statOf(pid).slice(11, 15)) ticks += Number(field) // utime, stime, cutime and cstime
  }
  return ticks / ticksPerSecond
}

/** The ids of the children. Each stays in `/proc` until the event loop of this process has seen its exit. */
function children(pid = String(process.pid)): string[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []
}

/**
 * The processor time of a process and its descendants, until `ended` settles. It samples them, because the kernel adds only
 * the time of children for which their parent has waited. Each process may therefore lack its last 50 ms.
 */
export async function cpuSecondsOfTree(
  root: number,
  ended: Promise<unknown>,
  onSample?: (seconds: number) => void,
): Promise<number> {
  const ticks = new Map<string, number>()
  const sample = (pid: string): void => {
    try {
      const fields = statOf(pid)
      ticks.set(pid, Number(fields[11]) + Number(fields[12]))
      for (const child of children(pid)) sample(child)
    } catch {
      // The process has just exited.
    }
  }
  const seconds = (): number => [...ticks.values()].reduce((sum, each) => sum + each, 0) / ticksPerSecond
  const timer = setInterval(() => {
    sample(String(root))
    onSample?.(seconds())
  }, 50)
  await ended.finally(() => clearInterval(timer))
  return seconds()
}

function statOf(pid: string): string[] {
  return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
}
