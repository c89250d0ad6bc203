/** Quotes the responses that a definition seems to misread, and words the lines that it lacks. */

import { advice, operationOf } from '../../../cluster/definitions/clients/advice.ts'
import type { Written } from '../../../cluster/interfaces/system-kind.ts'
import { plural } from '../../../results/format/figures.ts'
import { shownOperation } from '../../../results/store/operations.ts'
import type { Reason } from '../../../results/store/outcome.ts'
import type { Responses } from '../../../workloads/clients/responses.ts'
import { hasMarks, kindOf, type Mark } from './misread/kinds.ts'
import { type Misread, type Split, suspectsIn } from './misread/misread.ts'
import type { Sample } from './misread/samples.ts'
import { setupReason } from './reasons.ts'
import { shownResponse } from './responses.ts'

const maxQuotedKinds = 3

export function misreadReason(
  { splits, verdict }: Misread,
  responses: Responses | undefined,
  written: Written | undefined,
): Reason {
  const suspects = suspectsIn(splits)
  const changesIn = (split: Split): Sample[] => split.suspects.filter(({ claimsChange }) => claimsChange)
  const [main] = splits.toSorted((a, b) => changesIn(b).length - changesIn(a).length)
  const textOf = ({ operation }: Sample) => responses?.textsOf(shownOperation(operation)).at(-1)
  const quote = (label: string, samples: readonly Sample[]): string[] => {
    const sample = samples.find(textOf)
    return sample ? [`${label} ${sample.f}: ${shownResponse(textOf(sample) ?? '')}`] : []
  }
  const kinds = [...Map.groupBy(main ? changesIn(main) : [], kindOf).values()].slice(0, maxQuotedKinds)
  const rest =
    verdict.verdict === 'illegal' ? 'The reported anomalies do not depend on them' : 'No anomaly was found without them'
  const lines = [
    `the definition counted ${plural(suspects.length, 'operation')} as successful with another kind of response than that of the changes that took effect. ${rest}`,
    ...kinds.flatMap((kind) => quote('the doubtful response to', kind)),
    ...quote(
      'the usual response to',
      main?.all.filter((each) => each.claimsChange && hasMarks(each, main.marks)) ?? [],
    ),
    ...splits.flatMap((split) => adviceFor(split, main?.marks ?? [], written)),
    'If these responses do promise that a change took effect, this is a bug in the store',
  ]
  return { ...setupReason('definition', lines.join('\n  ')), title: 'The definition seems to misread a response' }
}

/** A change that was not refused in this run may be in the next. It gets the `shared` marks if its successes have them. */
function adviceFor({ all, suspects, marks }: Split, shared: readonly Mark[], written: Written | undefined): string[] {
  const at = { written, request: { f: all[0]?.f ?? '' } }
  const { ok } = operationOf(at)
  const isAlike = ok === undefined && all.every((each) => each.claimsChange && hasMarks(each, shared))
  const needed = isAlike && marks.length === 0 ? shared : marks
  if (needed.length === 0)
    return suspects.length === 0 ? [] : [`operations.${at.request.f} must not take such a response for a result either`]
  const conditions = [ok ?? {}].flat().map((present) => {
    const kept = Object.entries(present).filter(([path]) => !needed.some((mark) => mark.path === path))
    const entries = [
      ...kept.map(([path, expected]) => `${JSON.stringify(path)}: ${JSON.stringify(expected)}`),
      ...needed.map(({ expected, path }) => `${path}: ${expected}`),
    ]
    return `{ ${entries.join(', ')} }`
  })
  return [advice.success(at, conditions.length === 1 ? conditions.join() : `[${conditions.join(', ')}]`)]
}
