/** A thread that simulates one run at a time, and sends back its result. */
import { parentPort } from 'node:worker_threads'
import { simulate } from './finished-run.ts'
import type { PlannedRun } from './planned-runs.ts'

const port = parentPort
if (!port) throw new Error('simulation-thread.ts must be started as a worker thread')

port.on('message', (planned: PlannedRun) => port.postMessage(simulate(planned)))
