/** What a system definition imports from the package `faultline`. */
export { type ClientProgram, program } from './cluster/external/client-program.ts'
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
} from './cluster/external/definition.ts'
export { type HttpClient, HttpError, type HttpOptions, http } from './cluster/external/http.ts'
export { type ClusterDefinition, defineCluster } from './cluster/running/definition.ts'
export type { OptionSpec } from './cluster/settings.ts'
