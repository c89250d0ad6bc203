/**
 * Prepares this thread for simulated processes. Node.js must load it first, with `--expose-internals --require`, because
 * modules keep the bindings that exist when they are loaded. Only the files of this folder touch the internals of Node.js.
 */
import { syncBuiltinESMExports } from 'node:module'
import { failAddons } from './addons.ts'
import { simulateNames } from './dns.ts'
import { hideGarbageCollector, hideMachine, simulateRandomness, simulateThreadPool } from './entropy.ts'
import { watchErrors } from './errors.ts'
import { avoidFileJobs } from './file-jobs.ts'
import { simulateFiles } from './fs.ts'
import { separateGlobals } from './globals.ts'
import { simulateHttp2 } from './http2.ts'
import { separateModules } from './modules.ts'
import { separatePerformance } from './performance.ts'
import { separateProcessObjects } from './process-object.ts'
import { refuseTheRealWorld } from './refusals.ts'
import { simulateSockets } from './tcp.ts'
import { simulateClocks, simulateTimers } from './time.ts'

simulateSockets()
simulateTimers()
simulateClocks()
simulateFiles()
avoidFileJobs()
simulateNames()
simulateRandomness()
simulateThreadPool()
hideGarbageCollector()
hideMachine()
watchErrors()
simulateHttp2()
refuseTheRealWorld()
separateProcessObjects()
separateGlobals()
separatePerformance()
separateModules()
failAddons()
syncBuiltinESMExports()
