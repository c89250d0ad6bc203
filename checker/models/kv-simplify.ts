/**
 * Makes the history of a key easier to check without changing its linearizations. All values that no operation can have
 * observed are replaced by one value, so that more operations and states are equal. If no output has a version, the
 * state has no version either.
 */

import type { KvInput, KvModel, KvOutput, KvState, KvValue } from '../base/history/kv-operations.ts'
import type { Simplified } from '../base/model.ts'
import type { Operation } from '../base/operation.ts'

type KvOperation = Operation<KvInput, KvOutput>

export function simplifyKv(model: KvModel, operations: readonly KvOperation[]): Simplified<KvState, KvInput, KvOutput> {
  const hasVersions = operations.some(({ output }) => output?.version !== undefined)
  const hasAppends = operations.some(({ input }) => input.f === 'append')
  const hasResets = operations.some(({ input }) => input.f !== 'append' && input.f !== 'read')
  const observed = new Observed(operations, hasAppends)
  const reduce = (state: KvState): KvState => ({
    ...state,
    value: observed.reduce(state.value),
    version: hasVersions ? state.version : 0,
  })
  return {
    model: {
      ...model,
      init: () => reduce(model.init()),
      step: (state, input, output) => model.step(state, input, output).map(reduce),
      lost: (state, input, output) =>
        model.lost?.(state, input, output) === true ||
        (!hasResets && output?.value !== undefined && !startsWith(output.value, state.value)),
    },
    operations: operations.map((operation) => ({ ...operation, input: observed.reduceInput(operation.input) })),
  }
}

/** If values only grow, `later` can be read only while the current value is a prefix of it. */
function startsWith(later: KvValue, value: KvValue): boolean {
  return value === null || (typeof later === 'string' && later.startsWith(String(value)))
}

/** The values that operations observed or compared with, and the values that appends can turn into one of these. */
class Observed {
  readonly #values: ReadonlySet<KvValue>
  /** The observed strings, sorted, so that prefixes come before longer strings. Empty if there are no appends. */
  readonly #texts: readonly string[]
  /** The observed strings that are not a prefix of another one. */
  readonly #longest: readonly string[]
  readonly #unobserved: string

  constructor(operations: readonly KvOperation[], hasAppends: boolean) {
    const values = new Set<KvValue>()
    for (const { input, output } of operations) {
      if (output?.value !== undefined) values.add(output.value)
      if (output?.found !== undefined) values.add(output.found)
      // Pending ones count as well, because they compare if they take effect.
      if (input.f === 'cas') values.add(input.value[0])
    }
    const texts = [...values].filter((value) => typeof value === 'string').sort()
    this.#values = values
    this.#texts = hasAppends ? texts : []
    this.#longest = this.#texts.filter((text, i) => this.#texts[i + 1]?.startsWith(text) !== true)
    let unobserved = '(unobserved)'
    while (texts.some((text) => text.startsWith(unobserved))) unobserved = `(${unobserved})`
    this.#unobserved = unobserved
  }

  /**
   * Keeps a value if it was observed, or if appends can turn it into an observed one. Replaces all other values by one.
   */
  reduce(value: KvValue): KvValue {
    if (value === null || this.#values.has(value) || this.#isBeginning(String(value))) return value
    return this.#unobserved
  }

  reduceInput(input: KvInput): KvInput {
    switch (input.f) {
      case 'write':
        return { ...input, value: this.reduce(input.value) }
      case 'cas':
        return { ...input, value: [input.value[0], this.reduce(input.value[1])] }
      case 'append':
        // If no observed string contains the text, the value can never be observed again after this append.
        return this.#longest.some((text) => text.includes(input.value)) ? input : { ...input, value: this.#unobserved }
      case 'read':
      case 'delete':
        return input
      default:
        return input satisfies never
    }
  }

  /** Whether this is a prefix of an observed string. It is enough to look at the first string that is not smaller. */
  #isBeginning(text: string): boolean {
    let low = 0
    let high = this.#texts.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#texts[middle] ?? '') < text) low = middle + 1
      else high = middle
    }
    return this.#texts[low]?.startsWith(text) === true
  }
}
