import { recordingTest } from './recording.suite.ts'
import { simulationSuite } from './runtime.suite.ts'

simulationSuite('simulated built-in nodes', () => ({ system: 'raft-kv', nodes: 3 }))
simulationSuite('a simulated node without peers', () => ({ system: 'single-copy' }))
simulationSuite('a simulated black box', () => ({ system: 'raft-kv-blind' }))

recordingTest('simulated built-in nodes', { system: 'raft-kv', nodes: 3 })
recordingTest('a simulated black box', { system: 'raft-kv-blind' })
