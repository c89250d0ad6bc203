/** Clients ask for ids, and all ids must be unique. Ids need not increase, and may have gaps. */
import { damageOf, defineWorkload, type Json, type Op, seconds } from '../definition/api.ts'

export const uniqueIds = defineWorkload({
  name: 'unique-ids',
  summary: 'ask any node for new ids; all ids must be unique',
  operations: { generate: { returns: exactId } },
  *client({ random, send }) {
    yield* send.generate('ids', undefined, { at: random.pick(['leader', 'any']) })
  },
  finalRead: 'generate',
  guarantee: 'all ids were unique',
  check(operations) {
    const given = operations.filter((op) => op.type === 'ok').sort((a, b) => a.endIndex - b.endIndex)
    const firstById = new Map<string, Op>()
    let earliest: readonly [Op, Op] | undefined
    for (const op of given) {
      const id = canonical(op.result)
      const first = firstById.get(id)
      if (first === undefined) firstById.set(id, op)
      else earliest ??= [first, op]
    }
    if (earliest === undefined) return given.length < 2 ? 'undecided: fewer than two ids were generated' : undefined
    const [first, second] = earliest
    const text =
      `${first.node} gave the id ${JSON.stringify(first.result)} to c${first.client} at ${seconds(first.endUs)}. ` +
      `${second.node} gave it again to c${second.client} at ${seconds(second.endUs)}.`
    const damage = damageOf(given.length - firstById.size, given.length, 'ids')
    return {
      kind: 'duplicate id',
      text,
      damage,
      operations: earliest,
      focus: { wrong: second, flaw: 'repeated', value: first.result ?? null, source: first },
    }
  },
  trial: (key) => [{ request: { f: 'generate', key } }],
  // A client that retries only skips an id, so there is no `scratch` to find one.
  probe: { f: 'generate', key: 'faultline-probe' },
})

/** Different 64-bit ids can be rounded to the same number, which would look like a duplicate. */
function exactId(given: unknown): Json {
  if (given === null) throw new Error('expected an id')
  if (typeof given === 'bigint') return String(given)
  if (hasLargeNumber(given)) throw new Error('such a large number may have been rounded. Return it as a string')
  return given as Json // The tester refuses all results that are not JSON.
}

function hasLargeNumber(value: unknown): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER
  return typeof value === 'object' && value !== null && Object.values(value).some(hasLargeNumber)
}

/** The order of an object's fields does not matter. */
function canonical(id: Json): string {
  return JSON.stringify(id, (_name, part: unknown) =>
    typeof part === 'object' && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
      : part,
  )
}
