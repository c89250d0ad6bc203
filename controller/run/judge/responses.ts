/** Adds to a judged run what its clients have seen besides the history: which node responded, and with what. */
import { isSecretName } from '../../../cluster/base/secrets.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { Anomaly, Outcome } from '../../../results/store/outcome.ts'
import type { Responses } from '../../../workloads/clients/responses.ts'
import type { SessionResult } from './session-result.ts'

/** The result with the responding node in each completion. The stored history stays as it is. */
export function withResponders(result: SessionResult): SessionResult {
  const { history, responses } = result
  if (responses === undefined || responses.nodes.size === 0) return result
  const named = history.map((event) => {
    const node = responses.nodes.get(event.index)
    return node === undefined ? event : { ...event, node }
  })
  return { ...result, history: named }
}

/** Gives the operations in the example of each anomaly their raw responses. */
export function withRawResponses(outcome: Outcome, responses: Responses | undefined): Outcome {
  if (responses === undefined) return outcome
  const add = <Holder extends { readonly anomaly?: Anomaly }>(holder: Holder): Holder => {
    const core = holder.anomaly?.core.map((operation) => {
      const texts = responses.textsOf(operation).map(shownResponse)
      return texts.length === 0 ? operation : { ...operation, responses: texts }
    })
    return core === undefined ? holder : { ...holder, anomaly: { ...holder.anomaly, core } }
  }
  return { ...add(outcome), problems: outcome.problems.map(add) }
}

/** A field with a string as its value. The end of the string may have been cut off. */
const stringField = /([\w-]+)(["']?\s*[:=]\s*)("(?:[^"\\]|\\.)*"?|'[^']*'?)/g

/** One line without secrets. A node may hand out secrets that the tester does not know, so their names count too. */
export function shownResponse(text: string): string {
  const withoutFields = text.replace(stringField, (found, name: string, gap: string) =>
    isSecretName(name) ? `${name}${gap}"PASSWORD"` : found,
  )
  return readable(withoutFields.replace(/\s*\n\s*/g, ' ').trim())
}
