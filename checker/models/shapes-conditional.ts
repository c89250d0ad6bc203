/** The signatures of the model with conditional writes. */
import type { KvInput } from '../base/history/kv-operations.ts'
import type { ConditionalInput, ConditionalOutput } from './conditional-step.ts'
import { fieldOf, flag, optional, record, type Signature, type Signatures, shape, text, whole } from './shape.ts'
import { kvFunctions } from './shapes-kv.ts'

const tag = optional(shape('a string or a whole number', (value) => text.accepts(value) || whole.accepts(value)))

/** Adds conditions and tags to a function of the key-value model. */
function conditional(f: KvInput['f']): Signature<ConditionalInput, ConditionalOutput> {
  const plain = kvFunctions[f]
  const hasCondition = (input: ConditionalInput) => (input.ifMatch ?? input.ifExists) !== undefined
  return {
    ...plain,
    // A bare result may say whether the condition held.
    done: undefined,
    input: record({ ...plain.input.fields, ifMatch: tag, ifExists: optional(flag) }),
    output(input, output) {
      const facts = { applied: optional(flag), existed: optional(flag) }
      if (fieldOf(output, 'applied') === false) return record(facts)
      return record({ ...plain.output(input, output).fields, ...facts, ...(f !== 'delete' && { tag }) })
    },
    isBlind(output, input) {
      if (output === undefined) return f === 'read' || f === 'cas' || hasCondition(input)
      return (output.tag ?? output.existed ?? output.applied) === undefined && plain.isBlind?.(output, input) === true
    },
    outputOf(result, input, isValue) {
      // Redis resolves a refused write to `null`, and other stores an applied one. So `null` stays, and is refused.
      if (result === null && hasCondition(input) && f !== 'read') return result
      if (typeof result !== 'boolean' || f === 'read' || f === 'cas') return plain.outputOf(result, input, isValue)
      if (hasCondition(input)) return { applied: result }
      // `Map.delete` says whether it found the key.
      if (f === 'delete') return { existed: result }
      return result ? {} : result
    },
  }
}

export const conditionalKvSignatures: Signatures = {
  by: 'f',
  functions: Object.fromEntries(
    (['read', 'write', 'delete', 'cas', 'append'] as const).map((f) => [f, conditional(f)]),
  ),
}
