/** What a system definition imports from the package `faultline`. */

export { type ClusterDefinition, defineCluster } from './cluster/already-running/definition.ts'
export { type ClientProgram, program } from './cluster/clients/client-program.ts'
export { type HttpClient, HttpError, type HttpOptions, http } from './cluster/clients/http.ts'
export {
  type CommandLine,
  type DefinedNode,
  defineSystem,
  type Group,
  type Leadership,
  type MaelstromDefinition,
  type Operations,
  type ReadableDefinition,
  type ReadyCheck,
  type StoredValue,
  SurelyFailed,
  type SystemDefinition,
} from './cluster/definitions/definition.ts'
export type { Fault } from './cluster/fault.ts'
export { AttemptFailed, type FaultContext } from './cluster/fault-code.ts'
export { type CommandFaultDefinition, defineFault, type FaultDefinition } from './cluster/faults/define-fault.ts'
export type { OptionSpec } from './cluster/settings.ts'
