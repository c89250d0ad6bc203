/**
 * The part of `check-system` that tests what responses mean. It compares how the definition reads each response with what
 * has happened to the key. A definition that misreads a refusal would make a correct store look illegal.
 */

import type { Json, Request } from '../../../cluster/system/operation.ts'
import { type NodeId, type System, servingNodesOf } from '../../../cluster/system/system.ts'
import { probeValue, scratchRequests } from '../../../cluster/system/workload-spec.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import { type Experiment, hasEffect, isNew, type Laboratory, type Observed, observe } from './experiments.ts'
import { cutMs, say } from './steps.ts'
import { type Finding, judgeReads, judgeRegister, judgeWrites, type RegisterKind } from './verdicts.ts'

export interface ResponsesOptions extends Laboratory {
  readonly nodes: readonly NodeId[]
  readonly workload: Workload
  /** Those that the system has. */
  readonly operations: readonly string[]
}

/** The baseline has used the values of the first probes. */
const firstNumber = 100

/** Longer than the heartbeats with which most followers learn of a commit. */
const visibleMs = 3_000

/** Prints the findings. Returns false if a run would be illegal without any fault. */
export async function tryResponses(
  system: System,
  { timeoutMs, ...subject }: Pick<ResponsesOptions, 'workload' | 'operations' | 'timeoutMs'>,
): Promise<boolean> {
  const limits = { timeoutMs: Math.max(timeoutMs, cutMs), visibleMs: Math.max(timeoutMs, visibleMs) }
  const findings = await checkResponses({ ...subject, ...limits, system, nodes: servingNodesOf(system) })
  for (const { text, type } of findings) say(type === 'passed', text)
  return !findings.some(isMisread)
}

/** Returns only the first finding of the type `misread`, if there is one. Finds nothing if the workload has no read that shows a change. */
export async function checkResponses(options: ResponsesOptions): Promise<Finding[]> {
  const { nodes, operations, workload } = options
  const experiments = nodes.flatMap((node, at): Experiment[] => {
    const place = { key: `faultline-check-${node}`, number: probeValue(firstNumber + at) }
    const { change, read } = scratchRequests(workload, operations, place)
    if (!change || !read || change.f === 'delete' || workload.operations[read.f]?.stream) return []
    return operations.includes(read.f) ? [{ kind: 'first', node, change, read }] : []
  })
  if (experiments.length === 0) return []
  const writes = await observe(options, { experiments, readers: nodes })
  // Other workloads may allow stale reads, or keep all keys in one object.
  const isKeyValue = workload.model !== undefined && workload.source === undefined && workload.finalRead === 'read'
  const isRegister = isKeyValue && experiments[0]?.change.f === 'write' && 'write' in workload.operations
  const findings = [
    ...judgeWrites(writes, { hasOwnKeys: isKeyValue }),
    ...(isKeyValue ? judgeReads(writes, { isRegister }) : []),
  ]
  const served = writes.find((write) => write.reply.type === 'ok' && hasEffect(write))
  if (!isRegister || served === undefined || findings.some(isMisread)) return untilMisread(findings)

  // A stale node would blur what a change has done.
  const stale = writes.flatMap((write) => (hasEffect(write) ? write.after.filter((read) => !isNew(read, write)) : []))
  const fresh = nodes.filter((node) => !stale.some((read) => read.node === node))
  const readers = fresh.filter((node) => served.after.some((read) => read.node === node))
  const others = registerExperiments(fresh, served).filter(({ change }) => operations.includes(change.f))
  const observed = await observe(options, { experiments: others, readers, writer: served.node })
  return untilMisread([...findings, ...judgeRegister(observed, served)])
}

function isMisread({ type }: Finding): boolean {
  return type === 'misread'
}

/** Later findings may only follow from the first mistake. */
function untilMisread(findings: readonly Finding[]): Finding[] {
  const misread = findings.find(isMisread)
  return misread ? [misread] : [...findings]
}

/** `served` is a write that took effect. */
function registerExperiments(nodes: readonly NodeId[], served: Observed): Experiment<RegisterKind>[] {
  let number = firstNumber + nodes.length + 10
  const fresh = (): number => probeValue(number++)
  const at = (node: NodeId, kind: RegisterKind, held: Json, f: string, value?: Json): Experiment<RegisterKind> => {
    const key = `faultline-check-${node}-${kind}`
    const change: Request = { f, key, ...(value !== undefined && { value }) }
    const setup = held === null ? undefined : { f: 'write', key, value: held }
    return { kind, node, change, setup, read: { f: 'read', key } }
  }
  const atEach = nodes.flatMap((node) => {
    const held = fresh()
    return [
      at(node, 'swap', held, 'cas', [held, fresh()]),
      at(node, 'mismatch', fresh(), 'cas', [fresh(), fresh()]),
      at(node, 'delete', fresh(), 'delete'),
    ]
  })
  const { node, request } = served
  return [
    at(node, 'repeat', null, 'write', request.value),
    at(node, 'overwrite', fresh(), 'write', fresh()),
    at(node, 'create', null, 'cas', [null, fresh()]),
    at(node, 'exists', fresh(), 'cas', [null, fresh()]),
    at(node, 'missing', null, 'cas', [fresh(), fresh()]),
    ...atEach,
  ]
}
