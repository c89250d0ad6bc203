/** A history as a sequence of calls and returns without times, like Porcupine's events. Only their order is known. */
import type { Operation } from '../../base/operation.ts'

/** A call and its return have the same id. A call without a return is pending. */
export type CallOrReturn<I, O> =
  | {
      readonly kind: 'call'
      readonly id: number
      readonly process: number
      readonly value: I
      readonly metadata?: unknown
    }
  | {
      readonly kind: 'return'
      readonly id: number
      readonly process: number
      /** `undefined` if the output is unknown although the operation has ended. */
      readonly value: O | undefined
      /** Replaces the metadata of the call. */
      readonly metadata?: unknown
    }

/** An operation whose `call` and `return` are indexes in the sequence of events. */
export interface SequencedOperation<I, O> extends Operation<I, O> {
  readonly metadata?: unknown
}

/** Whether a history consists of calls and returns instead of operations. */
export function isSequence<I, O>(
  history: readonly Operation<I, O>[] | readonly CallOrReturn<I, O>[],
): history is readonly CallOrReturn<I, O>[] {
  const first: unknown = history[0]
  // An operation may have a further field with the name `kind`.
  return typeof first === 'object' && first !== null && 'kind' in first && !('input' in first && 'call' in first)
}

/**
 * Pairs calls with their returns. The operations are in the order of their calls. Throws a `TypeError` that names the
 * first event that contradicts an earlier one.
 */
export function pairCalls<I, O>(events: readonly CallOrReturn<I, O>[]): readonly SequencedOperation<I, O>[] {
  const operations: SequencedOperation<I, O>[] = []
  const places = new Map<number, number>()
  for (const [place, event] of events.entries()) {
    const known = places.get(event.id)
    const { id, process, metadata } = event
    if (event.kind === 'call') {
      if (known !== undefined) throw new TypeError(`event ${place}: operation ${id} is called a second time`)
      places.set(id, operations.length)
      const open = { id, process, input: event.value, output: undefined, call: place, return: Number.POSITIVE_INFINITY }
      operations.push(metadata === undefined ? open : { ...open, metadata })
      continue
    }
    if (event.kind !== 'return') {
      const { kind }: { readonly kind: unknown } = event
      throw new TypeError(`event ${place}: its kind is ${String(kind)}; expected call or return`)
    }
    const open = known === undefined ? undefined : operations[known]
    if (known === undefined || open === undefined) {
      throw new TypeError(`event ${place}: operation ${id} returns, but was not called`)
    }
    if (open.return !== Number.POSITIVE_INFINITY) {
      throw new TypeError(`event ${place}: operation ${id} returns a second time`)
    }
    if (open.process !== process) {
      throw new TypeError(`event ${place}: operation ${id} of process ${open.process} returns to process ${process}`)
    }
    const ended = { ...open, output: event.value, return: place }
    operations[known] = metadata === undefined ? ended : { ...ended, metadata }
  }
  return operations
}
