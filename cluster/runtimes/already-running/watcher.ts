/** Waits for the end of the tester, and ends the faults that it has left: `node watcher.ts TESTER`. */
import { setTimeout as sleep } from 'node:timers/promises'
import { endLeftFaults, isAlive } from './open-faults.ts'

const [, , tester = ''] = process.argv
while (isAlive(tester)) await sleep(200)
await endLeftFaults((text) => console.error(text))
