/**
 * Prints a line when a command has been silent for a while. A thread does that, because builds, checks and waits for a lock
 * block the main thread and its timers.
 */
import { Worker } from 'node:worker_threads'

/** Leaves a busy machine some time before 30 s have passed. */
const usualSilenceMs = 25_000

/** The memory that both threads share: the number of writes so far, and that of the pauses in progress. */
const counters = new Int32Array(new SharedArrayBuffer(8))
const [writes, pauses] = [0, 1]

/** Plain JavaScript starts several times faster than a module of TypeScript. */
const program = `
const { counters, fd, prefix, silenceMs } = require('node:worker_threads').workerData
for (;;) {
  const isSilent = Atomics.wait(counters, ${writes}, Atomics.load(counters, ${writes}), silenceMs) === 'timed-out'
  if (!isSilent || Atomics.load(counters, ${pauses}) > 0) continue
  try {
    require('node:fs').writeSync(fd, prefix + 'still working after ' + Math.round(process.uptime()) + ' s\\n')
  } catch {
    // The pipe is full or closed.
  }
}`

/** Returns a function that stops the heartbeat. */
export function startHeartbeat(stream: 'stdout' | 'stderr', silenceMs = usualSilenceMs): () => void {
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

/** Pauses the heartbeat while the command waits for the user, or for a process that has its own. */
export async function withoutHeartbeat<Result>(waiting: Promise<Result>): Promise<Result> {
  Atomics.add(counters, pauses, 1)
  try {
    return await waiting
  } finally {
    Atomics.sub(counters, pauses, 1)
  }
}
