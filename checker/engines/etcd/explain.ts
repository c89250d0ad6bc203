/** Explains why a history of etcd is illegal: by two answers that contradict each other, or by one that no order allows. */
import type { CoreExplanation, PartitionContext } from '../../base/object-model.ts'
import { namedText } from '../../base/text/named.ts'
import { type At, changesOf, clientRequest, contradictionIn, type EtcdOperation, placesOf } from './contradictions.ts'
import { describeAnswer, eventText, keyText } from './describe.ts'
import { type Action, type EtcdAnswer, type EtcdRequest, isIn, type KeyRange, noLease } from './requests.ts'
import { faultOf, isWatched } from './watches.ts'

const maxChanges = 4

type Explanation = CoreExplanation<EtcdOperation>

/** Explains a core of two contradicting answers, or of an answer and the latest changes of its keys. */
export function explain(
  core: readonly EtcdOperation[],
  at: At,
  { operations }: PartitionContext<EtcdRequest, EtcdAnswer>,
): string | Explanation | undefined {
  const found = contradictionIn(core)
  if (found !== undefined) return found.kind === undefined ? found.text(at) : namedText(found.kind, found.text(at))
  const last = core.at(-1)
  if (last === undefined || core.length > maxChanges + 1) return undefined
  const wrong = ofWrongBatch(last, at) ?? ofCompacted(last, operations, at) ?? ofLeases(last, core, operations, at)
  if (wrong !== undefined) return wrong
  const before = core
    .slice(0, -1)
    .map((each) => `${clientRequest(each)}, revision ${each.output?.revision} ${at(each.return)}`)
  const changes = before.length === 0 ? 'there are none' : before.join('; ')
  return (
    `No order of the requests explains this response. ${clientRequest(last)} returned ${at(last.return)} with ` +
    `${describeAnswer(last.output)}. The latest acknowledged changes of its keys: ${changes}.`
  )
}

/** Returns the indexes of a request and of the latest answered changes of its keys. */
export function withLatestChanges(operations: readonly EtcdOperation[], stuck: number): readonly number[] {
  const { input, output } = operations[stuck] ?? {}
  const events = output?.batch?.events
  const version = output?.revision ?? events?.at(-1)?.revision ?? output?.batch?.progress ?? Number.POSITIVE_INFINITY
  const isOfRequest = (key: string) =>
    input?.type === 'watch'
      ? isWatched(input, key)
      : input !== undefined && rangesOf(input).some((range) => isIn(range, key))
  const latest = new Map<string, { readonly index: number; readonly revision: number }>()
  for (const [index, operation] of operations.entries()) {
    for (const { key, revision } of index === stuck ? [] : changesOf(operation)) {
      if (revision > version || !isOfRequest(key) || (latest.get(key)?.revision ?? 0) >= revision) continue
      latest.set(key, { index, revision })
    }
  }
  const revokes = [...latest.values()].flatMap(({ index }) => revokesOf(operations, index, version))
  const changes = [...latest.values(), ...revokes].sort((a, b) => b.revision - a.revision).slice(0, maxChanges)
  return [...new Set(changes.map(({ index }) => index)), stuck]
}

/** The answered revokes, up to a revision, of the leases that one request gave to its keys. */
function revokesOf(operations: readonly EtcdOperation[], writer: number, latest: number) {
  const leases = actionsOf(operations[writer]).flatMap((each) => (each.type === 'put' ? [each.lease] : []))
  return operations.flatMap(({ input, output }, index) => {
    const revision = output?.revision ?? Number.NaN
    return input.type === 'leaseRevoke' && leases.includes(input.lease) && revision <= latest
      ? [{ index, revision }]
      : []
  })
}

function rangesOf(request: EtcdRequest): readonly KeyRange[] {
  if (request.type === 'range') return [request.range]
  if (request.type !== 'txn') return []
  return [...request.conditions, ...request.onSuccess, ...request.onFailure].map((each) =>
    'range' in each ? each.range : { start: each.key, end: '', limit: 0, keysOnly: false },
  )
}

/** Explains a response of a watch that is wrong in any store. */
function ofWrongBatch(watcher: EtcdOperation, at: At): Explanation | undefined {
  const { input, output } = watcher
  const fault = input.type === 'watch' && output?.batch !== undefined ? faultOf(input, output.batch) : undefined
  if (fault === undefined) return undefined
  const { kind } = fault
  const what =
    'event' in fault
      ? `${eventText(fault.event)}${kind === 'duplicate entry' ? ' twice' : ''}`
      : `revision ${fault.revision} ${fault.after === 'start' ? 'from before its start' : `when it had reached revision ${fault.after}`}`
  return namedText(kind, `${clientRequest(watcher)} delivered ${what} ${at(watcher.return)}.`)
}

/** Explains a read that was refused as compacted, although no compaction can have gone past its revision. */
function ofCompacted(reader: EtcdOperation, history: readonly EtcdOperation[], at: At): string | undefined {
  const { input, output } = reader
  if (input.type !== 'range' || output?.refusal !== 'compacted') return undefined
  const began = [...placesOf(history).values()].reduce(
    (first, { version, role }) => Math.min(first, role === 'write' ? version - 1 : version),
    Number.POSITIVE_INFINITY,
  )
  const goesPast = ({ input: other, call }: EtcdOperation) =>
    other.type === 'compact' && other.revision > input.revision && call <= reader.return
  if (input.revision < began || history.some(goesPast)) return undefined
  return (
    `${clientRequest(reader)} was refused as compacted ${at(reader.return)}. But no client had asked to compact a later ` +
    `revision, and a compaction before the history reaches revision ${began} at most.`
  )
}

/** Explains a read that shows a key after the revoke of its lease, or that lacks a key that nothing can have deleted. */
function ofLeases(reader: EtcdOperation, core: readonly EtcdOperation[], history: readonly EtcdOperation[], at: At) {
  const { input, output: { found, revision: latest } = {} } = reader
  if (input.type !== 'range' || found === undefined || latest === undefined) return undefined
  const read = input.revision || latest
  for (const writer of core) {
    for (const { key, revision, lease } of changesOf(writer)) {
      if (lease === undefined || revision > read || !isIn(input.range, key)) continue
      const put = `${clientRequest(writer)} made revision ${revision} ${at(writer.return)}`
      const kv = found.kvs.find((each) => each.key === key)
      const revoke = core.find(({ input: other, output: { revision: made = 0 } = {} }) => {
        return other.type === 'leaseRevoke' && other.lease === lease && made >= revision && made <= read
      })
      if (kv?.modRevision === revision && revoke !== undefined && revoke.return < reader.call && input.revision === 0) {
        const still = `${clientRequest(reader)} still returned ${keyText(kv)} ${at(reader.return)}`
        return `${put}, and c${revoke.process} revoked that lease ${at(revoke.return)}. Yet ${still}.`
      }
      const isMissing = kv === undefined && found.kvs.length === found.count
      if (!isMissing || lease !== noLease || history.some((each) => mayRemove(each, key, revision))) continue
      const text =
        `lost write: ${put}, but ${clientRequest(reader)} lacked ${key} at revision ${read} ${at(reader.return)}. ` +
        'No client deleted the key, and it had no lease, so no revoke can have deleted it.'
      return { kind: 'lost write', text }
    }
  }
  return undefined
}

/** Whether a request can have deleted a key, or given it a lease, after this revision. */
function mayRemove(operation: EtcdOperation, key: string, revision: number): boolean {
  const removes = (each: Action) =>
    each.type !== 'range' && each.key === key && (each.type === 'delete' || each.lease !== noLease)
  return (operation.output?.revision ?? Number.POSITIVE_INFINITY) > revision && actionsOf(operation).some(removes)
}

function actionsOf(operation: EtcdOperation | undefined): readonly Action[] {
  return operation?.input.type === 'txn' ? [...operation.input.onSuccess, ...operation.input.onFailure] : []
}
