/**
 * Explains an illegal history of a key with conditional writes. Anomalies of its values have the names of `explain.ts`.
 * The others consist of two operations. The later one makes a claim about the key, such as that it had version 3. The
 * earlier one left the key in a state that contradicts the claim, and no change that fulfils it can lie between them.
 */

import type { CoreExplanation, PartitionContext, Proof } from '../base/object-model.ts'
import { isPending } from '../base/operation.ts'
import { namedText } from '../base/text/named.ts'
import { check } from '../engines/check/check.ts'
import { explain } from '../explain/explain.ts'
import { longHistory, smallestCore } from '../explain/minimize.ts'
import { defaultBudget, isIllegalByBruteForce } from '../explain/trial.ts'
import { plainModel, tagsIn, windowsBefore, withoutConditions } from './conditional-parts.ts'
import {
  type ConditionalInput,
  type ConditionalModel,
  type ConditionalOutput,
  conditionalStep,
  conditionText,
  isObserver,
  type ConditionalOperation as Op,
  type Tag,
  type TagValues,
  tagText,
  valueAfter,
} from './conditional-step.ts'

/** What a response says about the key right before its operation. */
interface Claim {
  /** Equal claims have equal names. The name completes "Nothing in between can have …". */
  readonly name: string
  /** Whether the claim may be true right after this operation. */
  mayHoldAfter(operation: Op): boolean
  readonly holdsAtFirst: boolean
}

interface Pair {
  readonly kind: string
  /** In the order of their returns. One operation alone contradicts the initial state. */
  readonly operations: readonly [Op] | readonly [Op, Op]
  readonly conclusion: string
}

/** The number of operations of the core whose claims are examined. Each takes some passes over the history. */
const maxExamined = 40

export function explainConditional(
  model: ConditionalModel,
  core: readonly Op[],
  at: (time: number) => string,
  context: PartitionContext<ConditionalInput, ConditionalOutput>,
): CoreExplanation<Op> | undefined {
  const { operations: history } = context
  if (core.length === 0) return undefined
  const { values, conflict } = tagsIn(history)
  const ids = new Set(core.map(({ id }) => id))
  const examined = history.filter((each) => ids.has(each.id) && !isPending(each)).slice(-maxExamined)
  const claimsOf = (each: Op) => claimsIn(each, values, model.init().value === null)
  const firstOf = (find: (later: Op, claim: Claim) => Pair | undefined) => {
    for (const later of examined) {
      const [pair] = claimsOf(later).flatMap((claim) => find(later, claim) ?? [])
      if (pair !== undefined) return pair
    }
    return undefined
  }
  const described = (pair: Pair | undefined) => {
    if (pair === undefined) return undefined
    const { kind, operations, conclusion } = pair
    const text = `${operations.map((each) => `${sentenceOf(each, at)}. `).join('')}${conclusion}.`
    const proof = proofOf(model, history, pair, values)
    const [first, second] = operations
    const focus = second === undefined ? { wrong: first } : { wrong: second, source: first }
    return { ...namedText(kind, text), operations, focus, ...(proof && { proof }) }
  }
  return (
    described(firstOf((later, claim) => usedTwice(later, claim, history, claimsOf))) ??
    described(conflict && { kind: 'reused tag', operations: conflict, conclusion: reused(conflict[0]) }) ??
    anomalyOfValues(model, examined, context, at) ??
    described(firstOf((later, claim) => contradicted(later, claim, history))) ??
    described(examined.map((later) => versionBack(later, history)).find((pair) => pair !== undefined))
  )
}

function reused({ output }: Op): string {
  return `A condition on ${tagText(output?.tag ?? '')} cannot tell these two values apart`
}

function claimsIn(operation: Op, values: TagValues, isAbsentAtFirst: boolean): readonly Claim[] {
  const { input, output = {} } = operation
  const exists = (wanted: boolean): Claim => ({
    name: wanted ? 'written it' : 'deleted it',
    mayHoldAfter: (each) => existsAfter(each) !== !wanted,
    holdsAtFirst: wanted !== isAbsentAtFirst,
  })
  const has = (tag: Tag): Claim => ({
    name: `given it ${tagText(tag)}`,
    mayHoldAfter(each) {
      const value = valueAfter(each)
      if (value === null || (each.output?.tag ?? tag) !== tag) return false
      return value === undefined || (values.get(tag) ?? value) === value
    },
    holdsAtFirst: !isAbsentAtFirst,
  })
  const lacks = (tag: Tag): Claim => ({
    name: `replaced ${tagText(tag)}`,
    mayHoldAfter: (each) => each.output?.tag !== tag,
    holdsAtFirst: true,
  })
  const { ifMatch, ifExists } = input
  const claims = output.existed === undefined ? [] : [exists(output.existed)]
  if (output.applied === false) {
    if (ifMatch === undefined) return ifExists === undefined ? claims : [...claims, exists(!ifExists)]
    return ifExists === undefined ? [...claims, lacks(ifMatch)] : claims
  }
  if (input.f === 'read' && output.tag !== undefined) return [has(output.tag), ...claims]
  if (input.f === 'delete' && output.existed !== true) {
    if (ifMatch === undefined) return claims
    const matches = has(ifMatch)
    const mayHoldAfter = (each: Op) => existsAfter(each) !== true || matches.mayHoldAfter(each)
    return [...claims, { name: `${matches.name} or deleted it`, mayHoldAfter, holdsAtFirst: true }]
  }
  return [
    ...(ifMatch === undefined ? [] : [has(ifMatch)]),
    ...(ifExists === undefined ? [] : [exists(ifExists)]),
    ...claims,
  ]
}

function existsAfter(operation: Op): boolean | undefined {
  const { input, output } = operation
  const value = valueAfter(operation)
  if (value !== undefined) return value !== null
  if (output?.applied !== false) return input.f === 'append' || output?.tag !== undefined ? true : undefined
  return output.existed ?? (input.ifExists === undefined || input.ifMatch !== undefined ? undefined : !input.ifExists)
}

/** Two changes made the same claim, and each made it false. */
function usedTwice(
  later: Op,
  claim: Claim,
  history: readonly Op[],
  claimsOf: (operation: Op) => readonly Claim[],
): Pair | undefined {
  const uses = (each: Op) =>
    !isPending(each) &&
    !isObserver(each) &&
    !claim.mayHoldAfter(each) &&
    claimsOf(each).some(({ name }) => name === claim.name)
  const other = uses(later) && history.findLast((each) => each !== later && each.call <= later.return && uses(each))
  if (!other) return undefined
  const [call, end] = [Math.min(other.call, later.call), Math.max(other.return, later.return)]
  const sources = history.filter((each) => each.call <= end && !isObserver(each) && claim.mayHoldAfter(each))
  if (sources.length + Number(claim.holdsAtFirst) > 1 && sources.some((each) => each.return >= call)) return undefined
  const operations = other.return <= later.return ? ([other, later] as const) : ([later, other] as const)
  const { ifMatch } = later.input
  if (claim.name === 'deleted it') {
    return {
      kind: 'double create',
      operations,
      conclusion: 'Both created it, and nothing in between can have deleted it',
    }
  }
  if (claim.name === 'written it' || ifMatch === undefined) {
    return {
      kind: 'double delete',
      operations,
      conclusion: 'Both removed one value, as nothing in between can have written it',
    }
  }
  return {
    kind: 'lost update',
    operations,
    conclusion: `Both replaced ${tagText(ifMatch)}, and both were acknowledged`,
  }
}

function contradicted(later: Op, claim: Claim, history: readonly Op[]): Pair | undefined {
  const before = history.findLast((each) => each.return < later.call && !claim.mayHoldAfter(each))
  if (before === undefined && claim.holdsAtFirst) return undefined
  if (changesBetween(before, later, history).some((each) => claim.mayHoldAfter(each))) return undefined
  const { input, output } = later
  const hasCondition = (input.ifMatch ?? input.ifExists) !== undefined && output?.existed !== false
  const kind =
    output?.applied === false
      ? 'false conflict'
      : hasCondition && input.f !== 'read'
        ? 'ignored condition'
        : 'stale read'
  if (before === undefined) return { kind, operations: [later], conclusion: `Nothing before can have ${claim.name}` }
  return { kind, operations: [before, later], conclusion: `Nothing in between can have ${claim.name}` }
}

/** An operation shows or matches a lower version than an earlier one. */
function versionBack(later: Op, history: readonly Op[]): Pair | undefined {
  const version = later.output?.applied === false ? undefined : (later.input.ifMatch ?? later.output?.tag)
  if (typeof version !== 'number' || later.input.f === 'delete') return undefined
  const isHigher = (tag: Tag | undefined) => typeof tag === 'number' && tag > version
  const before = history.findLast((each) => each.return < later.call && isHigher(each.output?.tag))
  if (before === undefined || changesBetween(before, later, history).some((each) => valueAfter(each) === null)) {
    return undefined
  }
  const kind = later.input.ifMatch === undefined ? 'decreasing version' : 'ignored condition'
  return {
    kind,
    operations: [before, later],
    conclusion: 'Versions only increase, and nothing in between can have deleted it',
  }
}

function changesBetween(before: Op | undefined, later: Op, history: readonly Op[]): readonly Op[] {
  return history.filter(
    (each) =>
      each !== later && !isObserver(each) && each.return >= (before?.call ?? each.return) && each.call <= later.return,
  )
}

function anomalyOfValues(
  model: ConditionalModel,
  core: readonly Op[],
  { operations, failed }: PartitionContext<ConditionalInput, ConditionalOutput>,
  at: (time: number) => string,
): CoreExplanation<Op> | undefined {
  const recorded = (some: readonly Op[]) => some.map((each) => ({ ...each, completedAt: undefined }))
  const history = recorded(withoutConditions(operations))
  const plain = plainModel(model)
  const { value: initial } = model.init()
  const ids = new Set(core.map(({ id }) => id))
  const found = history.length <= longHistory ? coreOfValues(plain, history) : undefined
  const refused = recorded(operations.filter(({ output }) => output?.applied === false))
  const among = found?.core ?? (history.length <= longHistory ? [] : history.filter(({ id }) => ids.has(id)))
  if (among.length === 0) return undefined
  const explained = explain(among, { history, failed: refused, initial, isInitialAssumed: initial === null })
  if (explained.kind === 'no order' && found === undefined) return undefined
  const proof = found?.start === 'given' &&
    isIllegalByBruteForce(plain, found.core) && { proof: { model: plain, operations: found.core } }
  const [read] = explained.kind === 'phantom' ? explained.operations : []
  const isSource = ({ input }: Pick<Op, 'input'>) =>
    input.key === read?.input.key && valueAfter({ input, output: undefined }) === read?.output?.value
  const source = read && failed().find(isSource)
  if (read === undefined || source === undefined) return { ...explained, ...proof }
  const kind = 'value of a failed write'
  const text = `${sentenceOf(read, at)}. Only event ${source.id} tried to write this value, and it failed.`
  return { ...explained, ...namedText(kind, text), ...proof, failedIds: [source.id] }
}

function coreOfValues<Recorded extends Op>(plain: ReturnType<typeof plainModel>, history: readonly Recorded[]) {
  const [partition] = check(plain, history, { maxConfigurations: 1_000_000 }).partitions
  return partition?.verdict === 'illegal' ? smallestCore(plain, partition, defaultBudget) : undefined
}

/** A window that brute force finds illegal, without the observers that the explanation does not mention. */
function proofOf(model: ConditionalModel, history: readonly Op[], pair: Pair, values: TagValues): Proof | undefined {
  const [first, second = first] = pair.operations
  const exact: ConditionalModel = {
    init: () => model.init(),
    step: (state, input, output) => conditionalStep(state, input, output, values),
  }
  const needed = history.filter((each) => !isObserver(each) || each === first || each === second)
  for (const operations of windowsBefore(needed, first.return > second.return ? first : second)) {
    if (isIllegalByBruteForce(exact, operations)) return { model: exact, operations }
  }
  return undefined
}

/** Such as `c1 wrote "a" to k if version 1 and got version 2 at 30 ms`. */
function sentenceOf({ process, input, output = {}, return: end }: Op, at: (time: number) => string): string {
  const { applied, existed, tag, value } = output
  const key = input.key ?? 'the register'
  if (value === null) return `c${process} found ${key} absent ${at(end)}`
  const argument = 'value' in input ? JSON.stringify(input.f === 'cas' ? input.value[1] : input.value) : ''
  const isDone = applied !== false && output.swapped !== false && !(input.f === 'delete' && existed === false)
  const [done, tried] = verbs[input.f]
  const object =
    argument !== '' ? `${argument} to ${key}` : value === undefined ? key : `${key}=${JSON.stringify(value)}`
  const results = [
    applied === false || output.swapped === false ? ' and was refused' : '',
    existed === undefined ? '' : existed ? ' and found a value' : ' and found nothing',
    tag === undefined ? '' : ` and got ${tagText(tag)}`,
  ]
  return `c${process} ${isDone ? done : `tried to ${tried}`} ${object}${conditionText(input)}${results.join('')} ${at(end)}`
}

const verbs = {
  read: ['read', 'read'],
  write: ['wrote', 'write'],
  cas: ['wrote', 'write'],
  append: ['appended', 'append'],
  delete: ['deleted', 'delete'],
} as const
