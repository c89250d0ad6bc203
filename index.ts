/** The package `faultline`: what definitions and tests import. */
import type { TestResult } from './controller/campaign/test-result.ts'
import type { RunOptions } from './controller/library/options.ts'
import type { RunResult } from './controller/library/run.ts'
import type { TestOptions } from './controller/library/test.ts'
import type { VerifyOptions, VerifyResult } from './controller/library/verify.ts'

export type { OptionSpec } from './cluster/base/settings.ts'
export { UsageError } from './cluster/base/usage.ts'
export { type ClientProgram, program } from './cluster/definitions/clients/client-program.ts'
export {
  type HttpClient,
  HttpError,
  type HttpOptions,
  http,
  httpLines,
} from './cluster/definitions/clients/http.ts'
export { type CommandFaultDefinition, defineFault, type FaultDefinition } from './cluster/definitions/define-fault.ts'
export {
  type ClientOf,
  type CommandLine,
  type DefinedNode,
  defineSystem,
  type Group,
  type Leadership,
  type ListedMember,
  type MaelstromDefinition,
  type Members,
  type Operations,
  type OperationsFor,
  type ReadableDefinition,
  type ReadyCheck,
  type StoredValue,
  SurelyFailed,
  type SystemDefinition,
  type TypedDefinition,
} from './cluster/definitions/definition.ts'
export type { Fault } from './cluster/interfaces/fault.ts'
export { AttemptFailed, type FaultContext } from './cluster/interfaces/fault-code.ts'
export type { Decode, DecodeContext, Decoded, MessageFormats } from './cluster/interfaces/message-formats.ts'
export { type ClusterDefinition, defineCluster } from './cluster/runtimes/already-running/definition.ts'
export {
  defineScenario,
  type ScenarioDefinition,
  type ScenarioScript,
} from './nemesis/scenarios/define-scenario.ts'
export type { RunOptions, RunResult, TestOptions, TestResult, VerifyOptions, VerifyResult }

/**
 * Starts a system, runs a workload under faults, checks the history and writes a report. Prints nothing. Rejects only for
 * wrong input: a failure of the system or of your code is an outcome. See docs/library.md.
 */
export async function run(options?: RunOptions): Promise<RunResult> {
  // Each definition imports this file, and most processes that load one never need the runner.
  return (await import('./controller/library/run.ts')).run(options)
}

/**
 * Runs `faultline test` once: reruns the plans that failed before, runs the suite, and stops at the first failure.
 * Prints nothing, and rejects only for wrong input. See docs/library.md.
 */
export async function test(options?: TestOptions): Promise<TestResult> {
  return (await import('./controller/library/test.ts')).test(options)
}

/**
 * Repeats a reproducer that `faultline save` has written, until it fails or has passed often enough. Prints nothing, and
 * rejects only for wrong input. See docs/library.md.
 */
export async function verify(options: VerifyOptions): Promise<VerifyResult> {
  return (await import('./controller/library/verify.ts')).verify(options)
}
export type { RegisterPart } from './workloads/built-in/txn-rw-register.ts'
export * from './workloads/definition/api.ts'
