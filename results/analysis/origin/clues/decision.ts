/** Tells the store's decision from its transport, by the frames that different kinds of messages share. */
import { type SourceLine, type Stack, sourceText } from '../../../../cluster/interfaces/stacks.ts'

/** A message or a response of the run. */
export interface Sent {
  readonly kind: string
  readonly stack: Stack | undefined
}

/**
 * The index of the first frame after the transport, or `undefined` if the run does not show it. Suppose that appends have
 * the stack `write ← call ← replicate`, and vote requests have `write ← call ← campaign`. All kinds that `write` sends
 * share two lines, so the decision for an append is in `replicate`.
 *
 * A transport in its own file may have a method for each kind, such as `sendAppend`. That file is skipped too, unless a
 * decision has begun in it, as in a timer.
 */
export function decisionIn(stack: Stack, sent: readonly Sent[]): number | undefined {
  const [inner] = stack
  const alike = sent.filter((each) => each.stack?.[0]?.line === inner?.line && each.stack?.[0]?.file === inner?.file)
  const kinds = [...Map.groupBy(alike, ({ kind }) => kind).values()].map((same) => [
    ...new Set(same.flatMap((each) => (each.stack ? [each.stack] : []))),
  ])
  const frames = kinds.map((stacks) => new Set(stacks.flat().map(sourceText)))
  const isShared = (frame: SourceLine): boolean => frames.every((ofKind) => ofKind.has(sourceText(frame)))
  const first = stack.findIndex((frame) => !isShared(frame))
  const transport = stack[first - 1]?.file
  if (kinds.length < 2 || transport === undefined) return undefined
  const decides = kinds.flat().some((each) => each.every(({ file }) => file === transport) && !each.every(isShared))
  const outside = stack.findIndex(({ file }, at) => at >= first && file !== transport)
  return decides || outside < 0 ? first : outside
}
