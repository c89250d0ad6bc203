import { join } from 'node:path'
import { recordingTest } from './recording.suite.ts'
import { simulationSuite } from './runtime.suite.ts'

simulationSuite('simulated Node.js programs', () => ({
  system: join(import.meta.dirname, '../fixtures/stores/primary.yaml'),
}))

recordingTest('simulated Node.js programs', { system: join(import.meta.dirname, '../../../docs/example/raft.yaml') })
