/** Finds the fields of etcd's responses that the model does not check, because they do not belong to the request. */
import { type Fields, isFields, type Json } from '../../base/data/json.ts'
import { type EtcdAnswer, type EtcdRequest, isDefault } from './requests.ts'

/** `answer` is the result of `answerOf` for this output. */
export function uncheckedFields(request: EtcdRequest, answer: EtcdAnswer, output: Json): readonly string[] {
  if (!isFields(output)) return []
  if (answer.batch !== undefined) return ofBatch(output)
  const hasRevision = answer.refusal === undefined && request.type !== 'compact' && request.type !== 'defragment'
  const checked = [
    ...['ClientError', 'Persisted', 'PartialResponse', 'member-id'],
    hasRevision && (output.Persisted === true ? 'PersistedRevision' : 'Revision'),
    // A revision of -1 marks a response without one.
    output.Revision === -1 && 'Revision',
    answer.found && 'Range',
    answer.txn && 'Txn',
  ]
  const names = Object.keys(output).filter((name) => !checked.includes(name) && !isEmpty(output[name]))
  if (request.type !== 'txn' || answer.txn === undefined) return names
  const actions = answer.txn.failed ? request.onFailure : request.onSuccess
  for (const [place, { kvs, count, deleted }] of answer.txn.results.entries()) {
    const type = actions[place]?.type
    if (type !== 'range' && kvs.length > 0) names.push('KVs')
    if (type !== 'range' && count !== 0) names.push('Count')
    if (type !== 'delete' && deleted !== 0) names.push('Deleted')
  }
  return names
}

function ofBatch({ Events, IsProgressNotify, Revision }: Fields): readonly string[] {
  const events: readonly Json[] = Array.isArray(Events) ? Events : []
  const hasValue = events.some((each) => isFields(each) && each.Type === 'delete-operation' && !isEmpty(each.Value))
  const last = events.at(-1)
  // The revision of the store may be ahead of the events in a response.
  const isKnown = IsProgressNotify === true || isEmpty(Revision) || (isFields(last) && last.Revision === Revision)
  return [...(isKnown ? [] : ['Revision']), ...(hasValue ? ['Value'] : [])]
}

function isEmpty(value: Json | undefined): boolean {
  return isFields(value) ? Object.values(value).every(isEmpty) : isDefault(value)
}
