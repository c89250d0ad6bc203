/** The built-in Raft store as an ordinary Node.js program, which the simulation knows nothing about. */
export { blindDefinition as default } from '../../cluster/systems/raft-kv-blind.ts'
