/** Vitest loads this before each file of tests. */
import * as fc from 'fast-check'
import { afterAll } from 'vitest'
import { forgetSecrets } from '../cluster/base/secrets.ts'
import { testSeed } from './test-seed.ts'

// A property that names its own seed keeps it.
fc.configureGlobal({ seed: testSeed })

// Files share a process, and the secret of one test would be masked in the output of a later one.
afterAll(forgetSecrets)
