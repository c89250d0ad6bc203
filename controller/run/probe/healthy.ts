/**
 * Tests what the responses of a healthy cluster mean. Compares how the definition reads each response with what
 * has happened to the key. A definition that misreads a refusal would make a correct store look illegal.
 */

import { looksRefused } from '../../../cluster/definitions/clients/yaml-advice.ts'
import type { Json, Request } from '../../../cluster/interfaces/operation.ts'
import { type NodeId, type System, servingNodesOf } from '../../../cluster/interfaces/system.ts'
import { probeValue, scratchRequests } from '../../../cluster/interfaces/workload-spec.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import {
  claimsChange,
  cutMs,
  hasEffect,
  isNew,
  type KeyExperiment,
  type Laboratory,
  type ObservedCall,
  observe,
} from './experiments.ts'
import {
  type Finding,
  firstMisread,
  judgeReads,
  judgeRegister,
  judgeWrites,
  type RegisterKind,
  untilMisread,
} from './verdicts.ts'

export interface ResponsesOptions extends Laboratory {
  readonly nodes: readonly NodeId[]
  readonly workload: Workload
  /** The operations that the system has. */
  readonly operations: readonly string[]
}

/** The baseline has used the values of the first probes. */
const firstNumber = 100

/** Longer than the heartbeats with which most followers learn of a commit. */
const visibleMs = 3_000

export type Subject = Pick<ResponsesOptions, 'workload' | 'operations' | 'timeoutMs' | 'written'>

/** Number of further changes that advice must fit. One response does not show which of its fields vary. */
const moreSamples = 24

/** `checkResponses` with time limits that suit a real store. */
export function checkHealthy(system: System, { timeoutMs, ...subject }: Subject): Promise<Finding[]> {
  const limits = { timeoutMs: Math.max(timeoutMs, cutMs), visibleMs: Math.max(timeoutMs, visibleMs) }
  return checkResponses({ ...subject, ...limits, system, nodes: servingNodesOf(system) })
}

/** Returns only the first finding of the type `misread`, if there is one. Finds nothing if the workload has no read that shows a change. */
export async function checkResponses(options: ResponsesOptions): Promise<Finding[]> {
  const { nodes, operations, workload } = options
  const changeAt = (node: NodeId, at: number): KeyExperiment[] => {
    const place = { key: `faultline-check-${node}-${at}`, number: probeValue(firstNumber + at) }
    const { change, read } = scratchRequests(workload, operations, place)
    if (!change || !read || change.f === 'delete' || workload.operations[read.f]?.stream) return []
    return operations.includes(read.f) ? [{ kind: 'first', node, change, read }] : []
  }
  const experiments = nodes.flatMap(changeAt)
  if (experiments.length === 0) return []
  const writes = await observe(options, { experiments, readers: nodes })
  const writer = writes.find(hasEffect)?.node
  if (
    writer &&
    writes.some((write) => claimsChange(write) && (!hasEffect(write) || looksRefused(write.response?.last)))
  ) {
    const more = Array.from({ length: moreSamples }, (_none, at) => changeAt(writer, nodes.length + at))
    writes.push(...(await observe(options, { experiments: more.flat(), readers: nodes })))
  }
  // Other workloads may allow stale reads, or keep all keys in one object.
  const isKeyValue = workload.model !== undefined && workload.source === undefined && workload.finalRead === 'read'
  const isRegister = isKeyValue && experiments[0]?.change.f === 'write' && 'write' in workload.operations
  const findings = [
    ...judgeWrites(writes, { hasOwnKeys: isKeyValue }),
    ...(isKeyValue ? judgeReads(writes, { isRegister }) : []),
  ]
  const served = writes.find((write) => write.reply.type === 'ok' && hasEffect(write))
  if (!isRegister || served === undefined || firstMisread(findings)) return untilMisread(findings)

  // A stale node would blur what a change has done.
  const stale = writes.flatMap((write) => (hasEffect(write) ? write.after.filter((read) => !isNew(read, write)) : []))
  const fresh = nodes.filter((node) => !stale.some((read) => read.node === node))
  const readers = fresh.filter((node) => served.after.some((read) => read.node === node))
  const others = registerExperiments(fresh, served).filter(({ change }) => operations.includes(change.f))
  const observed = await observe(options, { experiments: others, readers, writer: served.node })
  return untilMisread([...findings, ...judgeRegister(observed, writes)])
}

/** `served` is a write that took effect. */
function registerExperiments(nodes: readonly NodeId[], served: ObservedCall): KeyExperiment<RegisterKind>[] {
  let number = firstNumber + nodes.length + moreSamples + 10
  const fresh = (): number => probeValue(number++)
  const at = (node: NodeId, kind: RegisterKind, held: Json, f: string, value?: Json): KeyExperiment<RegisterKind> => {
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
