/**
 * The code of our own Raft store, as far as the rest of the tester uses it. Only commands that run, simulate or audit it
 * load this file; `../systems/raft-kv.ts` describes it to all others.
 */

export { Audit, auditOf, auditTraces } from './audit/audit.ts'
export type { TermRuns, TracedEvent } from './audit/events.ts'
export { violations } from './audit/invariants.ts'
export { type LineReader, logEvent } from './audit/log-lines.ts'
export { TraceError } from './audit/trace.ts'
export { type AuditedFiles, readTraceFiles, readTraces } from './audit/trace-files.ts'
export { childEntry, programs } from './node/programs.ts'
export { simulation } from './sim/simulation.ts'
