/** Words a stale read that shows only at a later response. `explain/stale-read.ts` finds it. */

import type { CoreExplanation } from '../base/object-model.ts'
import type { Operation } from '../base/operation.ts'
import { namedText } from '../base/text/named.ts'
import { type Hypotheses, isRead } from '../explain/hypotheses.ts'
import { staleReadAt } from '../explain/stale-read.ts'
import { phrasesOf } from './blame-phrases.ts'
import type { CheckInput } from './check-input.ts'

/** An explanation of an illegal partition, as far as it matters here. */
export interface Blame<Op> {
  readonly operations: readonly Op[]
  /** The response that ends its shortest illegal prefix, if that is known. */
  readonly stuck: Op | undefined
  /** The operation that the explanation blames, and all that it relies on. */
  readonly wrong: Op | undefined
  readonly evidence: readonly Op[]
}

/** Returns a better explanation if the given one takes a stale read as evidence against another operation. */
export function staleEvidence<S, I, O, Op extends Operation<I, O>>(
  input: CheckInput<S, I, O, Op>,
  hypotheses: Hypotheses,
  { operations, wrong, evidence, ...known }: Blame<Op>,
): (CoreExplanation<Op> & { readonly operations: readonly Op[] }) | undefined {
  const witnesses = evidence.filter((each) => isRead(input.model, each) && each.id !== wrong?.id)
  if (witnesses.length === 0) return undefined
  const stuck = known.stuck ?? hypotheses.firstWrong(operations)
  const stale = typeof stuck === 'string' ? undefined : staleReadAt(hypotheses, operations, stuck)
  if (stale === undefined || !witnesses.some(({ id }) => id === stale.read.id)) return undefined
  const { read, change } = stale
  const { did, request } = phrasesOf(input)
  const order = `an order in which ${request(change)} took effect before that read began`
  return {
    ...namedText('stale read', `${did(read)}. The other operations fit ${order}.`),
    operations: [change, read],
    focus: input.wording?.missing(read, change) ?? { wrong: read, source: change },
  }
}
