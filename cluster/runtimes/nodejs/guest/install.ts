/**
 * Prepares this thread for simulated processes. Node.js must load it first, with `--expose-internals --require`, because
 * modules keep the bindings that exist when they are loaded. Only the files of this folder touch the internals of Node.js.
 */
import { syncBuiltinESMExports } from 'node:module'
import { hideGarbageCollector, hideMachine, simulateRandomness, simulateThreadPool } from './entropy.ts'
import { simulateFiles } from './fs.ts'
import { hideOwnFrames, separateGlobals, separateProcessObjects } from './globals.ts'
import { noticeHttp2 } from './loop.ts'
import { separateModules } from './modules.ts'
import { refuseTheRealWorld } from './refusals.ts'
import { simulateSockets } from './tcp.ts'
import { simulateClocks, simulateTimers } from './time.ts'

simulateSockets()
simulateTimers()
simulateClocks()
simulateFiles()
simulateRandomness()
simulateThreadPool()
hideGarbageCollector()
hideMachine()
hideOwnFrames()
noticeHttp2()
refuseTheRealWorld()
separateProcessObjects()
separateGlobals()
separateModules()
syncBuiltinESMExports()
