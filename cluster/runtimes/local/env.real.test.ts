import { envSuite } from '../../interfaces/program/env.suite.ts'
import { realWorld } from './fixtures/world.ts'

envSuite('real', realWorld)
