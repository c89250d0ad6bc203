/** Reports the responses whose result had the wrong type, although the same operation had worked before. */
import type { Matched } from 'porcupine-ts/formats'
import { moment } from '../../../results/format/figures.ts'
import { anomalyFailure, type Failure } from '../../../results/store/failure.ts'
import { describeRequest, shownOperation } from '../../../results/store/operations.ts'
import { shownResponse } from './responses.ts'
import type { SessionResult } from './session-result.ts'

/** The history has no result for these operations, so the checker cannot find them. */
export function malformedFailure({ responses }: SessionResult, recorded: readonly Matched[]): Failure | undefined {
  const { first, timesUs } = responses?.malformed ?? {}
  const operation = first && recorded.find(({ completion }) => completion?.index === first.completion.index)
  if (first === undefined || operation === undefined) return undefined
  const { error, f, key = '', timeUs } = first.completion
  const node = first.response.node ?? first.completion.node ?? ''
  const text = first.response.texts?.at(-1)
  const request = describeRequest(operation.invocation)
  const quote = text === undefined ? '' : ` The response was: ${shownResponse(text)}`
  return anomalyFailure(
    {
      key,
      class: 'malformed response',
      sentence: `${f} had worked before, but at ${moment(timeUs)} ${node} responded to ${request} without a result of the right type (${error}).${quote}`,
      core: [{ ...shownOperation(operation), node, text: `${request}: malformed response`, returnUs: timeUs }],
      guarantee: 'each successful response has a result that fits its operation',
      confirmed: false,
    },
    timesUs,
  )
}
