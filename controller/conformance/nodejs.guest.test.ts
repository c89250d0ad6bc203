import { join } from 'node:path'
import { simulationSuite } from './runtime.suite.ts'

simulationSuite('simulated Node.js programs', () => ({
  system: join(import.meta.dirname, '../fixtures/stores/primary.yaml'),
}))
