/** Adds the raw responses that the clients have received to a judged run. */
import { isSecretName } from '../../../cluster/base/secrets.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import type { Outcome } from '../../../results/store/outcome.ts'
import type { Responses } from '../../../workloads/clients/responses.ts'

/** Gives the operations in the example of each anomaly their raw responses. */
export function withRawResponses(outcome: Outcome, responses: Responses | undefined): Outcome {
  if (responses === undefined) return outcome
  const failures = outcome.failures.map((failure) => {
    if (failure.anomaly === undefined) return failure
    const core = failure.anomaly.core.map((operation) => {
      const texts = responses.textsOf(operation).map(shownResponse)
      return texts.length === 0 ? operation : { ...operation, responses: texts }
    })
    return { ...failure, anomaly: { ...failure.anomaly, core } }
  })
  return { ...outcome, failures }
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
