/** A thread that simulates one run at a time, and sends back its result. */
import module from 'node:module'
import { parentPort } from 'node:worker_threads'
import type { PlannedRun } from './planned-runs.ts'

const port = parentPort
if (!port) throw new Error('simulation-thread.ts must be started as a worker thread')

// A thread does not inherit the cache of compiled code, and is terminated before it would write it. Node.js 20 has none.
module.enableCompileCache?.()
const { simulate } = await import('./finished-run.ts')
module.flushCompileCache?.()

// A rejection ends the thread with an error, which the campaign reports.
port.on('message', async (planned: PlannedRun) => port.postMessage(await simulate(planned)))
