/**
 * `conditional-kv` is lenient where stores differ. These functions check a valid key again under the strict rule, and
 * return a note if the verdict rests on the lenient one.
 */
import { tagsAmong, tagsIn } from './conditional-parts.ts'
import { decideConditional } from './conditional-search.ts'
import type { ConditionalModel, ConditionalOperation as Op } from './conditional-step.ts'

export function aboutAbsentDeletes(model: ConditionalModel, operations: readonly Op[]): readonly string[] {
  const mayHaveMissed = ({ input, output }: Op) =>
    input.f === 'delete' &&
    (input.ifMatch !== undefined || input.ifExists === true) &&
    output !== undefined &&
    output.applied !== false &&
    output.existed === undefined
  if (!operations.some(mayHaveMissed)) return []
  const strict = operations.map((each) =>
    mayHaveMissed(each) ? { ...each, output: { ...each.output, existed: true } } : each,
  )
  const { verdict } = decideConditional(model, strict, limitsFor(strict))
  if (verdict === 'valid') return []
  return [
    `${keyOf(operations)} ${verdict === 'illegal' ? 'is' : 'may be'} legal only because a conditional delete of an absent key may succeed, as in Consul. ` +
      'Record whether each delete found a value as "existed", or for a file pass --fields result:FUNCTION=found',
  ]
}

export function aboutRestartedTags(model: ConditionalModel, operations: readonly Op[]): readonly string[] {
  const strict = tagsAmong(operations)
  if (strict.conflict === undefined && strict.values.size === tagsIn(operations).values.size) return []
  if (decideConditional(model, operations, limitsFor(operations), undefined, strict).verdict === 'valid') return []
  return [
    `a tag of ${keyOf(operations)} was allowed to stand for several values, because tags may restart after a delete. That can hide a lost update`,
  ]
}

function limitsFor({ length }: readonly Op[]) {
  return { budget: 100_000 + 20 * length, attempt: 0, isOver: () => false }
}

function keyOf([first]: readonly Op[]): string {
  return first?.input.key === undefined ? 'the register' : `key ${first.input.key}`
}
