/**
 * Prints a line when a command has been silent for a while. A thread does that, because builds, checks and waits for a lock
 * block the main thread and its timers.
 */
import { readFileSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { buildChannel } from '../../cluster/base/building.ts'

/** Leaves a busy machine some time before 30 s have passed. */
const usualSilenceMs = 25_000

/** V8 reserves up to about 600 MB of address space for a thread, and aborts the whole process if that fails. */
const threadAddressBytes = 2 ** 31

/** The memory that both threads share: the number of writes so far, and those of the pauses and builds in progress. */
const counters = new Int32Array(new SharedArrayBuffer(12))
const [writes, pauses, builds] = [0, 1, 2]

buildChannel.subscribe((change) => Atomics.add(counters, builds, Number(change)))

/** Plain JavaScript starts several times faster than a module of TypeScript. */
const program = `
const { counters, fd, prefix, silenceMs } = require('node:worker_threads').workerData
for (;;) {
  const isSilent = Atomics.wait(counters, ${writes}, Atomics.load(counters, ${writes}), silenceMs) === 'timed-out'
  if (!isSilent || Atomics.load(counters, ${pauses}) > 0) continue
  const work = Atomics.load(counters, ${builds}) > 0 ? 'building the store' : 'working'
  try {
    require('node:fs').writeSync(fd, prefix + 'still ' + work + ' after ' + Math.round(process.uptime()) + ' s\\n')
  } catch {
    // The pipe is full or closed.
  }
}`

/** Returns a function that stops the heartbeat. */
export function startHeartbeat(stream: 'stdout' | 'stderr', silenceMs = usualSilenceMs): () => void {
  if (freeAddressBytes() < threadAddressBytes) return () => undefined
  const { fd, isTTY } = process[stream]
  // In a terminal, the line replaces one of `showProgress` that is no longer updated.
  const workerData = { counters, fd, prefix: isTTY ? '\r\x1b[K' : '', silenceMs }
  const worker = new Worker(program, { eval: true, execArgv: [], env: {}, workerData })
  worker.on('error', () => undefined).unref() // The command also works without it.
  return () => void worker.terminate()
}

/** Called for each write to standard output or standard error. */
export function noteOutput(): void {
  Atomics.add(counters, writes, 1)
  Atomics.notify(counters, writes)
}

/** Pauses the heartbeat while the command waits for the user. */
export async function withoutHeartbeat<Result>(waiting: Promise<Result>): Promise<Result> {
  Atomics.add(counters, pauses, 1)
  try {
    return await waiting
  } finally {
    Atomics.sub(counters, pauses, 1)
  }
}

/** What `ulimit -v` leaves to this process. */
function freeAddressBytes(): number {
  try {
    const limit = /^Max address space +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]
    if (limit === undefined) return Number.POSITIVE_INFINITY
    return Number(limit) - 1024 * Number(/^VmSize:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1])
  } catch {
    return Number.POSITIVE_INFINITY // Only Linux has these files.
  }
}
