/** Finds the code that decided a message or a response, by leaving out the frames that different kinds share. */
import { type SourceLine, type Stack, sourceText } from '../../../../cluster/interfaces/stacks.ts'

/** The stack at which a message or a response of the run was sent. */
export interface Sample {
  readonly kind: string
  readonly stack: Stack | undefined
}

export interface Request {
  readonly kind: string
  /** See `Stacks.ofHandling`. */
  readonly work: readonly Stack[]
}

interface Reply {
  readonly stack: Stack
  /** See `decisionIn`. */
  readonly decision: number | undefined
}

/**
 * The index of the first frame after the transport, or `undefined` if the run does not show it. Suppose that appends have
 * the stack `write ← call ← replicate`, and vote requests have `write ← call ← campaign`. All kinds that `write` sends
 * share two lines, so the decision for an append is in `replicate`.
 *
 * A transport in its own file may have a method for each kind, such as `sendAppend`. That method is skipped too, if other
 * files call all such methods.
 */
export function decisionIn(stack: Stack, sent: readonly Sample[]): number | undefined {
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
  const hasOnlyMethod = (each: Stack): boolean => {
    const [method, caller] = each.filter((frame) => !isShared(frame))
    return method?.file !== transport || (caller !== undefined && caller.file !== transport)
  }
  return stack[first]?.file === transport && kinds.flat().every(hasOnlyMethod) ? first + 1 : first
}

/**
 * The frames from the handler of a request outwards. In `respond(onVote(request))`, the handler has returned before the
 * reply is sent, but it was on the stack when it awaited something, set a timer, read the clock or wrote. It is the
 * outermost named function in that work that no other kind of request has used, and that is no transport. A file of the
 * reply's stack must have called it, because a request may also wake a loop.
 */
export function handlerIn({ kind, work }: Request, reply: Reply, requests: readonly Request[]): Stack | undefined {
  const same = requests.filter((each) => each.kind === kind)
  const other = requests.filter((each) => each.kind !== kind)
  const transport = reply.stack.slice(0, reply.decision ?? 1)
  const shared = new Set([...new Set(other.flatMap((each) => each.work)), transport].flat().map(functionOf))
  const isOwn = (frame: SourceLine): boolean => frame.name !== undefined && !shared.has(functionOf(frame))
  // Rare work, such as the start of a new file, may have occurred for only one kind by chance.
  const isUsual = (frame: SourceLine): boolean => {
    const has = (stack: Stack): boolean => stack.some(({ file, name }) => file === frame.file && name === frame.name)
    return 4 * same.filter((each) => each.work.some(has)).length >= same.length
  }
  return work
    .flatMap((stack) => (stack.some(isOwn) ? [stack.slice(stack.findLastIndex(isOwn))] : []))
    .filter(([, ...callers]) => callers.some((caller) => reply.stack.some(({ file }) => file === caller.file)))
    .findLast(([frame]) => frame && isUsual(frame))
}

/** Whether the sender of a reply has only called its handler. Another sender, such as a timer, has decided itself. */
export function isSentForHandler({ stack, decision }: Reply, [, ...callers]: Stack): boolean {
  const senders = decision === undefined ? stack : stack.slice(decision, decision + 1)
  return senders.some((sender) => callers.some((caller) => functionOf(caller) === functionOf(sender)))
}

function functionOf({ file, name = '' }: SourceLine): string {
  return `${file} ${name}`
}
