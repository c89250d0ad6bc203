/** The model of a key-value store with conditional writes. `conditional-step.ts` has its rules. */

import { type Fields, isFields, type Json } from '../base/data/json.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import { isItem, keyOf, type ObjectModel, type RecordedOp, throwUnexpected } from '../base/object-model.ts'
import { explainConditional } from './conditional-anomalies.ts'
import { aboutAbsentDeletes, aboutRestartedTags } from './conditional-caveats.ts'
import { decideConditional } from './conditional-search.ts'
import {
  type ConditionalInput,
  type ConditionalOutput,
  type ConditionalState,
  conditionalStep,
  conditionText,
  hashOfState,
  isObserver,
  isSameState,
  plainKv,
  tagText,
} from './conditional-step.ts'
import { describeParts } from './kv.ts'

type ConditionalKv = ObjectModel<ConditionalState, ConditionalInput, ConditionalOutput>

const step: ConditionalKv['step'] = (state, input, output) => conditionalStep(state, input, output)

export const conditionalKv: ConditionalKv = {
  summary: 'a store with conditional writes: read, write, delete, cas and append, with an expected version or tag',
  functions: plainKv.functions,
  init: () => ({ value: null, version: 0 }),
  withInitial: (value) => ({ ...conditionalKv, init: () => ({ value, version: 0 }) }),
  key: ({ key }) => key,
  step,
  // The state remembers a tag that a read shows or matches.
  readOnly: (input, output) =>
    isObserver({ input, output }) && (output?.applied === false || (output?.tag ?? input.ifMatch) === undefined),
  removable: (operations) => operations.flatMap((each, index) => (isObserver(each) ? [[index]] : [])),
  equal: isSameState,
  hash: hashOfState,
  procedures: [
    {
      name: 'conditional search',
      decide: (model, operations, limits) =>
        model.step === step ? decideConditional(model, operations, limits) : undefined,
    },
  ],
  caveats(operations) {
    return this.step === step ? aboutAbsentDeletes(this, operations) : []
  },
  // Many correct stores restart their versions, so this must not fail an assertion as a caveat would.
  remark(operations) {
    return aboutRestartedTags(this, operations)[0]
  },
  describeOperation: describe,
  describeState: ({ value, tag }) => `${JSON.stringify(value)}${tag === undefined ? '' : ` (${tagText(tag)})`}`,
  explain(core, at, context) {
    return explainConditional(this, core, at, context)
  },
  codec: { input: inputOf, output: outputOf },
}

function describe(input: ConditionalInput, output: ConditionalOutput | undefined): string {
  const [call, answer] = describeParts(input, output)
  const isRefused = output?.applied === false
  const results = [
    isRefused ? 'refused' : answer === '?' && output !== undefined ? undefined : answer,
    output?.existed === undefined ? undefined : output.existed ? 'found' : 'not found',
    output?.tag === undefined ? undefined : tagText(output.tag),
  ].filter((each) => each !== undefined)
  return `${call}${conditionText(input)}${results.length === 0 ? '' : ` -> ${results.join(', ')}`}`
}

/** The value of an operation with a condition is `{ value, ifMatch }` or `{ value, ifExists }`. */
function inputOf(op: RecordedOp): ConditionalInput {
  const { f } = op
  const { value, ifMatch, ifExists, ...others }: Partial<Fields> = isFields(op.value) ? op.value : { value: op.value }
  const isCondition = (ifMatch === undefined || isTag(ifMatch)) && (ifExists === undefined || isFlag(ifExists))
  if (!isCondition || Object.keys(others).length > 0) {
    return throwUnexpected('a value, or {"value", "ifMatch", "ifExists"}', f, op.value)
  }
  const rest = { ...keyOf(op), ...(isTag(ifMatch) && { ifMatch }), ...(isFlag(ifExists) && { ifExists }) }
  if (f === 'read' || f === 'delete') return { f, ...rest }
  if (f === 'write' && isValue(value)) return { f, ...rest, value }
  if (f === 'append' && typeof value === 'string') return { f, ...rest, value }
  const [from, to, more] = Array.isArray(value) ? value : []
  if (f === 'cas' && isValue(from) && isValue(to) && more === undefined) return { f, ...rest, value: [from, to] }
  return throwUnexpected(f === 'cas' ? '[from, to]' : 'a string or a number', f, value)
}

const outputFields: Readonly<Record<string, (value: Json) => boolean>> = {
  value: isValue,
  found: isValue,
  version: Number.isSafeInteger,
  revision: Number.isSafeInteger,
  swapped: isFlag,
  applied: isFlag,
  existed: isFlag,
  tag: isTag,
} satisfies Record<keyof ConditionalOutput, unknown>

function outputOf({ f }: ConditionalInput, output: Json): ConditionalOutput {
  const fields = f === 'read' && !isFields(output) ? { value: output } : (output ?? {})
  if (isFields(fields) && isOutput(fields)) return fields
  return throwUnexpected(`a response with some of the fields ${Object.keys(outputFields).join(', ')}`, f, output)
}

function isOutput(fields: Fields): fields is Fields & ConditionalOutput {
  return Object.entries(fields).every(([name, value]) => outputFields[name]?.(value) === true)
}

function isValue(value: Json | undefined): value is KvValue {
  return value === null || isItem(value)
}

function isFlag(value: Json | undefined): value is boolean {
  return typeof value === 'boolean'
}

function isTag(value: Json | undefined): value is number | string {
  return typeof value === 'string' || Number.isSafeInteger(value)
}
