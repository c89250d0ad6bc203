/**
 * Finds the results that may mean a success or a failure, such as an HTTP response. The signatures read them as
 * successes, so no accusation may depend on them.
 */

import { fieldOf, fits, isClean, isLiteral, type Signature, type Signatures, signatureOf } from '../models/shape.ts'
import { isEqualValue } from '../models/shape-data.ts'
import { shown } from './inspect.ts'
import { type Call, isCompleted, type Reply } from './recorder-calls.ts'

export interface Unclear {
  readonly call: Call
  readonly reply: Reply
  /** For a reply of the kind `nothing`: another one of its function, which shows that nothing may mean a failure. */
  readonly unlike?: Reply
}

/** The reply of a change. A read has none, because its result is a value. */
export function replyOf(signatures: Signatures, input: unknown, result: unknown): Reply | undefined {
  const signature = signatureOf(signatures, input)
  if (signature === undefined || !fits(signature.input, input)) return undefined
  const isRefusable = signature.isBlind?.(undefined, input) === true
  const group = `${fieldOf(input, signatures.by ?? 'f')} ${isRefusable}`
  const isNothing = result === undefined || result === null
  const takesAcknowledgement = isEqualValue(signature.outputOf('OK', input), signature.outputOf(undefined, input))
  if (!takesAcknowledgement) return undefined
  return { group, result, kind: isNothing ? 'nothing' : kindOf(signature, input, result, isRefusable) }
}

/**
 * Compares the replies of each function. For example, `undefined` is a success if all acquires resolve to it. If others
 * resolve to a function, it may be the refusal of a try-lock.
 */
export function unclearIn(calls: readonly Call[]): readonly Unclear[] {
  const all = calls.filter(isCompleted).flatMap((call) => (call.end.reply ? [{ call, reply: call.end.reply }] : []))
  const groups = new Map<string, { readonly first: Reply; other?: Reply; isRepeated?: true }>()
  for (const { reply } of all) {
    if (reply.kind === 'refusal') continue
    const group = groups.get(reply.group)
    if (group === undefined) groups.set(reply.group, { first: reply })
    else if (reply.result === group.first.result) group.isRepeated = true
    else group.other ??= reply
  }
  return all.flatMap(({ call, reply }): readonly Unclear[] => {
    const { first, other, isRepeated } = groups.get(reply.group) ?? {}
    const unlike = reply.result === first?.result ? other : first
    if (reply.kind === 'nothing') return unlike === undefined ? [] : [{ call, reply, unlike }]
    // One object for all calls, such as the store itself, says nothing about any of them.
    if (reply.kind === 'instance') return isRepeated && other === undefined ? [] : [{ call, reply }]
    return reply.kind === 'unknown' ? [{ call, reply }] : []
  })
}

export function unclearText({ call, reply, unlike }: Unclear): string {
  const other = unlike === undefined ? '' : `, but another such call to ${resultText(unlike)}`
  return `${shown(call.input)} at event ${call.time} resolved to ${resultText(reply)}${other}`
}

export const unclearAdvice =
  'Convert the result inside the call. Resolve an acquire or a conditional write to true or false. ' +
  'Resolve other changes to nothing, and throw if they failed'

function kindOf(signature: Signature, input: unknown, result: unknown, isRefusable: boolean): Reply['kind'] {
  const output = signature.outputOf(result, input)
  if (!isClean(signature.output(input, output), isLiteral(output) ? { ...output } : output)) return 'unknown'
  if (isEqualValue(output, signature.outputOf(false, input))) return 'refusal'
  const saysMore = !isEqualValue(output, signature.outputOf(undefined, input))
  if (saysMore || result === true || result === 'OK' || result === 'ok' || typeof result === 'function') return 'clear'
  const isFetched = typeof result === 'object' && typeof Response === 'function' && result instanceof Response
  const isPlainSuccess =
    result instanceof Map || result instanceof Set || isFetched || isEqualValue(result, fieldOf(input, 'value'))
  // A refused write may also return the value that it found, or the status 200 with `false` in the body.
  if (isPlainSuccess) return isRefusable ? 'unknown' : 'clear'
  if (typeof result !== 'object') return 'clear'
  if (isLiteral(result)) return isRefusable && Object.values(result).includes(undefined) ? 'unknown' : 'clear'
  return isRefusable ? 'unknown' : 'instance'
}

function resultText({ result }: Reply): string {
  const isInstance = typeof result === 'object' && result !== null && !isLiteral(result) && !Array.isArray(result)
  return isInstance ? `an instance of ${result.constructor?.name}` : shown(result)
}
