/**
 * The requests and answers of etcd, and how they are read from the JSON of etcd's robustness tests
 * (`tests/robustness/model/types.go` there). In this JSON, a default value means the same as a missing field.
 */
import { type Fields, isFields, type Json, unknownFields } from '../../base/data/json.ts'
import { UnreadableOp } from '../../base/object-model.ts'

/** Long values are recorded as a hash, which is a number here. */
export type EtcdValue = string | number

export type EtcdRequest =
  /** `revision` 0 reads the latest revision. */
  | { readonly type: 'range'; readonly range: KeyRange; readonly revision: number }
  | {
      readonly type: 'txn'
      readonly conditions: readonly Condition[]
      readonly onSuccess: readonly Action[]
      readonly onFailure: readonly Action[]
    }
  | { readonly type: 'leaseGrant' | 'leaseRevoke'; readonly lease: string }
  | { readonly type: 'compact'; readonly revision: number }
  | { readonly type: 'defragment' }
  | Watch

/** One response of a watch is one operation, which continues where the previous response ended. */
export interface Watch {
  readonly type: 'watch'
  readonly key: string
  readonly isPrefix: boolean
  /** The revision at which the watch began; 0 if it began at the current one. */
  readonly start: number
  /** The revision that its earlier responses have reached; 0 if there were none. */
  readonly reached: number
}

export interface Batch {
  readonly events: readonly WatchEvent[]
  /** The revision of a progress notification, which promises that all events up to it were delivered. */
  readonly progress: number | undefined
}

export interface WatchEvent {
  readonly key: string
  /** `undefined` for a delete. */
  readonly value: EtcdValue | undefined
  readonly revision: number
  /** `undefined` in old reports. */
  readonly isCreate: boolean | undefined
  /** May be missing even if the watch asked for it, because of a compaction. */
  readonly previous: KeyValue | undefined
}

export interface KeyRange {
  readonly start: string
  /** The first key after the range. Empty: only the key `start`; "\0": all keys from `start` on. */
  readonly end: string
  /** 0 means no limit. */
  readonly limit: number
  /** Whether the answer leaves the values out. */
  readonly keysOnly: boolean
}

export function isIn({ start, end }: Pick<KeyRange, 'start' | 'end'>, key: string): boolean {
  return key === start || (end !== '' && key > start && (key < end || end === '\0'))
}

/** Requires this version of the key or, if `version` is 0, this revision. If both are 0, the key must be absent. */
export interface Condition {
  readonly key: string
  readonly revision: number
  readonly version: number
}

export type Action =
  | { readonly type: 'range'; readonly range: KeyRange }
  | { readonly type: 'put'; readonly key: string; readonly value: EtcdValue; readonly lease: string }
  | { readonly type: 'delete'; readonly key: string }

export interface EtcdAnswer {
  /** The revision of the store after the request; `undefined` if the answer does not contain it. */
  readonly revision: number | undefined
  /** Why the request was refused. */
  readonly refusal?: 'compacted' | 'future revision'
  /** Only for a range request. */
  readonly found?: Found
  /** Only for a watch. */
  readonly batch?: Batch
  /** Only for a transaction: whether its conditions failed, and one result per action. Missing if unknown. */
  readonly txn?: { readonly failed: boolean; readonly results: readonly (Found & { readonly deleted: number })[] }
}

export interface Found {
  readonly kvs: readonly KeyValue[]
  /** The number of keys in the range, including those beyond the limit. */
  readonly count: number
}

export interface KeyValue {
  readonly key: string
  readonly value: EtcdValue
  readonly modRevision: number
  /** The number of puts since the key was created; 0 in reports of 2023, which do not contain it. */
  readonly version: number
}

/** The lease ID of a key without a lease. */
export const noLease = '0'

/** Throws an `UnreadableOp` for an unknown type of request or an unknown field. */
export function requestOf(input: Json): EtcdRequest {
  const fields = fieldsOf(input, 'a request', [
    'Type',
    'Range',
    'Txn',
    'LeaseGrant',
    'LeaseRevoke',
    'Defragment',
    'Compact',
    'Watch',
  ])
  const type = textAt(fields, 'Type')
  switch (type) {
    case 'range':
      return { type, ...rangeOf(fields.Range, ['Revision']) }
    case 'txn': {
      const txn = fieldsOf(fields.Txn, 'a txn', ['Conditions', 'OperationsOnSuccess', 'OperationsOnFailure'])
      return {
        type,
        conditions: listAt(txn, 'Conditions').map(conditionOf),
        onSuccess: listAt(txn, 'OperationsOnSuccess').map(actionOf),
        onFailure: listAt(txn, 'OperationsOnFailure').map(actionOf),
      }
    }
    case 'leaseGrant':
      return { type, lease: leaseAt(fieldsOf(fields.LeaseGrant, 'a leaseGrant', ['LeaseID'])) }
    case 'leaseRevoke':
      return { type, lease: leaseAt(fieldsOf(fields.LeaseRevoke, 'a leaseRevoke', ['LeaseID'])) }
    case 'compact':
      return { type, revision: numberAt(fieldsOf(fields.Compact, 'a compact', ['Revision']), 'Revision') }
    case 'defragment':
      return { type }
    case 'watch': {
      const known = ['Key', 'Revision', 'WithPrefix', 'WithProgressNotify', 'WithPrevKV', 'Reached']
      const watch = fieldsOf(fields.Watch, 'a watch', known)
      const [start, reached] = [numberAt(watch, 'Revision'), numberAt(watch, 'Reached')]
      return { type, key: textAt(watch, 'Key'), isPrefix: flagAt(watch, 'WithPrefix'), start, reached }
    }
    default:
      throw new UnreadableOp(
        `the model of etcd does not know requests of the Type ${JSON.stringify(type)}; remove them from the report`,
      )
  }
}

function rangeOf(value: Json | undefined, more: readonly string[]): { range: KeyRange; revision: number } {
  const fields = fieldsOf(value, 'a range', ['Start', 'End', 'Limit', 'KeysOnly', ...more])
  const range = {
    start: textAt(fields, 'Start'),
    end: textAt(fields, 'End'),
    limit: numberAt(fields, 'Limit'),
    keysOnly: flagAt(fields, 'KeysOnly'),
  }
  return { range, revision: numberAt(fields, 'Revision') }
}

function conditionOf(value: Json): Condition {
  const fields = fieldsOf(value, 'a condition', ['Key', 'ExpectedRevision', 'ExpectedVersion'])
  return {
    key: textAt(fields, 'Key'),
    revision: numberAt(fields, 'ExpectedRevision'),
    version: numberAt(fields, 'ExpectedVersion'),
  }
}

function actionOf(value: Json): Action {
  const fields = fieldsOf(value, 'an operation of a txn', ['Type', 'Range', 'Put', 'Delete'])
  const type = textAt(fields, 'Type')
  switch (type) {
    case 'range-operation':
      return { type: 'range', range: rangeOf(fields.Range, []).range }
    case 'put-operation': {
      const put = fieldsOf(fields.Put, 'a put', ['Key', 'Value', 'LeaseID'])
      return { type: 'put', key: textAt(put, 'Key'), value: recordedValue(put.Value), lease: leaseAt(put) }
    }
    case 'delete-operation':
      return { type: 'delete', key: textAt(fieldsOf(fields.Delete, 'a delete', ['Key']), 'Key') }
    default:
      throw new UnreadableOp(`the model of etcd does not know operations of the Type ${JSON.stringify(type)} in a txn`)
  }
}

const answerFields = [
  'Txn',
  'Range',
  'LeaseGrant',
  'LeaseRevoke',
  'Defragment',
  'Compact',
  'ClientError',
  'Revision',
  'Persisted',
  'PersistedRevision',
  'PartialResponse',
  'Error',
  'member-id',
]

/**
 * Returns `undefined` if it is unknown whether the request took effect. Throws an `UnreadableOp` if the answer has
 * unknown fields or does not fit the request.
 */
export function answerOf(request: EtcdRequest, output: Json): EtcdAnswer | undefined {
  if (output === null) return undefined
  if (request.type === 'watch') return { revision: undefined, batch: batchOf(output) }
  const fields = fieldsOf(output, 'a response', answerFields)
  if (textAt(fields, 'Error') !== '') return undefined
  const clientError = textAt(fields, 'ClientError')
  if (clientError !== '') return { revision: undefined, refusal: refusalOf(clientError) }
  if (flagAt(fields, 'Persisted')) {
    const revision = numberAt(fields, 'PersistedRevision')
    return revision === 0 ? undefined : { revision }
  }
  const recorded = numberAt(fields, 'Revision')
  if (recorded === 0) throw new UnreadableOp('a response has neither a Revision nor an Error')
  // -1 marks an answer that may be stale.
  const revision = recorded < 0 ? undefined : recorded
  if (flagAt(fields, 'PartialResponse')) return { revision }
  if (request.type === 'range') return { revision, found: foundOf(fieldsOf(fields.Range, 'a Range', ['KVs', 'Count'])) }
  if (request.type !== 'txn') return { revision }
  const txn = fieldsOf(fields.Txn, 'the response of a txn', ['Failure', 'Results'])
  const failed = flagAt(txn, 'Failure')
  const results = listAt(txn, 'Results').map((result) => {
    const each = fieldsOf(result, 'a result', ['KVs', 'Count', 'Deleted'])
    return { ...foundOf(each), deleted: numberAt(each, 'Deleted') }
  })
  const { length } = failed ? request.onFailure : request.onSuccess
  if (results.length !== length) {
    throw new UnreadableOp(`a txn has ${length} operations, but ${results.length} Results`)
  }
  return { revision, txn: { failed, results } }
}

/** A response with an `Error` ends its watch, and has no events. */
function batchOf(output: Json): Batch {
  const fields = fieldsOf(output, 'the response of a watch', ['Events', 'IsProgressNotify', 'Revision', 'Error'])
  const progress = flagAt(fields, 'IsProgressNotify') ? numberAt(fields, 'Revision') : undefined
  return { events: listAt(fields, 'Events').map(eventOf), progress }
}

function eventOf(value: Json): WatchEvent {
  const fields = fieldsOf(value, 'an event', ['Type', 'Key', 'Value', 'Revision', 'IsCreate', 'PrevValue'])
  const [type, key] = [textAt(fields, 'Type'), textAt(fields, 'Key')]
  if (type !== 'put-operation' && type !== 'delete-operation') {
    throw new UnreadableOp(`the model of etcd does not know events of the Type ${JSON.stringify(type)}`)
  }
  const previous = fieldsOf(fields.PrevValue, 'a PrevValue', ['Value', 'ModRevision', 'Version'])
  return {
    key,
    value: type === 'put-operation' ? recordedValue(fields.Value) : undefined,
    revision: numberAt(fields, 'Revision'),
    isCreate: (fields.IsCreate ?? null) === null ? undefined : flagAt(fields, 'IsCreate'),
    previous: previous === noFields ? undefined : keyValueOf(key, previous),
  }
}

function refusalOf(text: string): 'compacted' | 'future revision' {
  if (text.includes('compacted')) return 'compacted'
  if (text.includes('future rev')) return 'future revision'
  throw new UnreadableOp(`the model of etcd does not know the ClientError ${JSON.stringify(text)}`)
}

function foundOf(fields: Fields): Found {
  const kvs = listAt(fields, 'KVs').map((item) => {
    const kv = fieldsOf(item, 'one of KVs', ['Key', 'Value', 'ModRevision', 'Version'])
    return keyValueOf(textAt(kv, 'Key'), kv)
  })
  return { kvs, count: numberAt(fields, 'Count') }
}

function keyValueOf(key: string, fields: Fields): KeyValue {
  const [modRevision, version] = [numberAt(fields, 'ModRevision'), numberAt(fields, 'Version')]
  return { key, value: recordedValue(fields.Value), modRevision, version }
}

/**
 * etcd's tests record values of at least this many bytes as hashes, except in the puts of some transactions. Those are
 * hashed here, so that they can be compared with the values in answers.
 */
const hashedFrom = 20

function recordedValue(value: Json | undefined): EtcdValue {
  const fields = fieldsOf(value, 'a Value', ['Value', 'Hash'])
  const text = textAt(fields, 'Value')
  const hash = numberAt(fields, 'Hash')
  if (hash !== 0) return hash
  if (text.length * 3 < hashedFrom) return text
  const bytes = new TextEncoder().encode(text)
  return bytes.length < hashedFrom ? text : fnv1a(bytes)
}

/** The 32-bit FNV-1a hash. */
function fnv1a(bytes: Uint8Array): number {
  let hash = 0x811c9dc5
  for (const byte of bytes) hash = Math.imul(hash ^ byte, 0x01000193)
  return hash >>> 0
}

const noFields: Fields = {}

/**
 * Returns the fields of an object, which are empty for `null`. An unknown field is an error unless it has a default
 * value.
 */
function fieldsOf(value: Json | undefined, name: string, known: readonly string[]): Fields {
  if (value === undefined || value === null) return noFields
  if (!isFields(value)) throw new UnreadableOp(`${name} should be an object, not ${JSON.stringify(value)}`)
  for (const field in value) {
    if (known.includes(field) || isDefault(value[field])) continue
    throw new UnreadableOp(`in ${name}, ${unknownFields([field])}`)
  }
  return value
}

/** Whether this is a default value of Go, such as 0 or an empty list. */
export function isDefault(value: Json | undefined): boolean {
  return !value || (Array.isArray(value) && value.length === 0)
}

function textAt(fields: Fields, name: string): string {
  const value = fields[name] ?? ''
  return typeof value === 'string' ? value : wrong(name, 'a string', value)
}

function numberAt(fields: Fields, name: string): number {
  const value = fields[name] ?? 0
  return typeof value === 'number' ? value : wrong(name, 'a number', value)
}

function flagAt(fields: Fields, name: string): boolean {
  const value = fields[name] ?? false
  return typeof value === 'boolean' ? value : wrong(name, 'true or false', value)
}

function listAt(fields: Fields, name: string): readonly Json[] {
  const value = fields[name] ?? []
  return isList(value) ? value : wrong(name, 'a list', value)
}

function isList(value: Json): value is readonly Json[] {
  return Array.isArray(value)
}

/** Lease IDs are 64-bit numbers. They are kept as strings, because a double would round them. */
function leaseAt(fields: Fields): string {
  const value = fields.LeaseID ?? noLease
  return typeof value === 'string' || typeof value === 'number' ? String(value) : wrong('LeaseID', 'a number', value)
}

function wrong(name: string, wanted: string, value: Json): never {
  throw new UnreadableOp(`${name} should be ${wanted}, not ${JSON.stringify(value)}`)
}
