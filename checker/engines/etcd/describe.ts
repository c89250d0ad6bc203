/** Short descriptions of requests to etcd and their answers, similar to those of etcd's own tests. */
import type {
  Action,
  Batch,
  Condition,
  EtcdAnswer,
  EtcdRequest,
  Found,
  KeyRange,
  KeyValue,
  WatchEvent,
} from './requests.ts'

export function describe(request: EtcdRequest, answer: EtcdAnswer | undefined): string {
  return `${describeRequest(request)} -> ${describeAnswer(answer)}`
}

export function describeRequest(request: EtcdRequest): string {
  switch (request.type) {
    case 'range':
      return `${rangeText(request.range)}${request.revision === 0 ? '' : ` at revision ${request.revision}`}`
    case 'txn': {
      const { conditions, onSuccess, onFailure } = request
      const then = onSuccess.map(actionText).join(', ') || 'nothing'
      if (conditions.length === 0) return then
      const otherwise = onFailure.length === 0 ? '' : ` else ${onFailure.map(actionText).join(', ')}`
      return `if ${conditions.map(conditionText).join(' and ')} then ${then}${otherwise}`
    }
    case 'leaseGrant':
      return `grant lease ${request.lease}`
    case 'leaseRevoke':
      return `revoke lease ${request.lease}`
    case 'compact':
      return `compact ${request.revision}`
    case 'defragment':
      return 'defragment'
    case 'watch': {
      const from =
        request.reached > 0
          ? ` after revision ${request.reached}`
          : request.start > 0
            ? ` from revision ${request.start}`
            : ''
      return `watch of ${request.key}${request.isPrefix ? '*' : ''}${from}`
    }
    default:
      return request satisfies never
  }
}

function rangeText({ start, end, limit }: KeyRange): string {
  const of = end === '' ? `get ${start}` : `range ${start} to ${end === '\0' ? 'the end' : end}`
  return limit === 0 ? of : `${of} limit ${limit}`
}

function conditionText({ key, revision, version }: Condition): string {
  return version > 0 ? `version(${key})=${version}` : `revision(${key})=${revision}`
}

function actionText(action: Action): string {
  if (action.type === 'range') return rangeText(action.range)
  if (action.type === 'delete') return `delete ${action.key}`
  return `put ${action.key}=${action.value}${action.lease === '0' ? '' : ` with lease ${action.lease}`}`
}

export function describeAnswer(answer: EtcdAnswer | undefined): string {
  if (answer === undefined) return '?'
  const { revision, refusal, found, txn, batch } = answer
  if (batch !== undefined) return batchText(batch)
  if (refusal !== undefined) return `refused (${refusal})`
  const failed = txn?.failed === true ? 'conditions failed, ' : ''
  const results = txn?.results.flatMap((each) => (each.count > 0 ? [foundText(each)] : [])) ?? []
  const shown = found === undefined ? results : [foundText(found)]
  const contents = shown.map((text) => `${text}, `).join('')
  return `${failed}${contents}${revision === undefined ? 'done' : `revision ${revision}`}`
}

const maxShown = 5

function batchText({ events, progress }: Batch): string {
  const more = events.length > maxShown ? [`… (${events.length} events)`] : []
  const notification = progress === undefined ? [] : [`progress to revision ${progress}`]
  return [...events.slice(0, maxShown).map(eventText), ...more, ...notification].join(', ') || 'nothing'
}

/** `create pear=1 (revision 7)` */
export function eventText({ key, value, revision, isCreate, previous }: WatchEvent): string {
  const change = value === undefined ? `delete ${key}` : `${isCreate ? 'create' : 'put'} ${key}=${value}`
  return `${change} (revision ${revision})${previous === undefined ? '' : ` replacing ${keyText(previous)}`}`
}

function foundText({ kvs, count }: Found): string {
  if (kvs.length === 0) return 'nothing'
  const shown = kvs.slice(0, maxShown).map(keyText)
  return `${shown.join(', ')}${count > shown.length ? ` … (${count} keys)` : ''}`
}

/** `pear=1 (revision 7, version 2)` */
export function keyText({ key, value, modRevision, version }: KeyValue): string {
  return `${key}=${value} (revision ${modRevision}${version === 0 ? '' : `, version ${version}`})`
}
