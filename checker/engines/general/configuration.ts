/** What the general search works on: the sorted history, and its configurations. A configuration is never modified. */
import type { Model, StepContext } from '../../base/model.ts'
import { isPending, type Operation } from '../../base/operation.ts'
import type { Item } from './item.ts'
import { Machine, refused } from './machine.ts'
import { type Reads, readsOf } from './reads.ts'

export interface History {
  readonly machine: Machine<unknown, unknown, unknown>
  /** Completed operations in the order of their calls, and in the order of their returns. */
  readonly byCall: readonly Item[]
  readonly byReturn: readonly Item[]
  /** Pending operations that may change the state, in the order of their calls. */
  readonly pending: readonly Item[]
  /** The number of all operations. */
  readonly size: number
  readonly hasScopes: boolean
  /** Whether the model says which operations are read-only. */
  readonly knowsReads: boolean
  /** The outputs that show the order of appends, in each direction in which they may grow. */
  readonly reads: readonly Reads[]
  /** Room for `afterMove`. */
  readonly scratch: Item[]
}

const noScopes: readonly string[] = []

export function historyOf<S, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  context: StepContext | undefined,
): History {
  const machine = new Machine<unknown, unknown, unknown>(model, context)
  const byCall: Item[] = []
  const pending: Item[] = []
  let hasScopes = true
  operations.forEach((operation, index) => {
    const { id, input, call, return: end } = operation
    if (!(call <= end)) throw new RangeError(`operation ${id} returns at ${end}, before its call at ${call}`)
    const operationClass = machine.classOf(operation)
    const isReadOnly = machine.isReadOnly(operationClass)
    const scope = model.scope?.(input)
    hasScopes &&= scope !== undefined
    const scopes = typeof scope === 'string' ? [scope] : (scope ?? noScopes)
    const item = { index, call, return: end, class: operationClass, isReadOnly, scopes }
    if (!isPending(operation)) byCall.push(item)
    else if (!isReadOnly) pending.push(item)
  })
  for (const list of [byCall, pending]) list.sort((a, b) => a.call - b.call)
  const byReturn = byCall.toSorted((a, b) => a.return - b.return)
  return {
    machine,
    byCall,
    byReturn,
    pending,
    size: operations.length,
    hasScopes,
    knowsReads: model.readOnly !== undefined,
    reads: readsOf(operations, { byCall, pending, machine }),
    scratch: [],
  }
}

export interface Configuration {
  /** The number of returns passed, and of completed operations called. */
  readonly passed: number
  readonly called: number
  readonly state: number
  /** Completed operations that are called and have no effect yet, in the order in which they are tried. */
  readonly open: readonly Item[]
  /** The pending operations that took effect. */
  readonly used: Trail | undefined
  /** All operations that took effect. */
  readonly trail: Trail | undefined
  /** If the last of them is pending, the state before it; otherwise `refused`. */
  readonly stateBeforePending: number
}

/** A linked list of operations, the last one first. */
export interface Trail {
  readonly item: Item
  readonly before: Trail | undefined
  readonly length: number
}

function extended(before: Trail | undefined, item: Item): Trail {
  return { item, before, length: before === undefined ? 1 : before.length + 1 }
}

/** The indexes of the operations that took effect, in their order. */
export function orderOf({ trail }: Configuration): readonly number[] {
  const order: number[] = []
  for (let at = trail; at !== undefined; at = at.before) order.push(at.item.index)
  return order.reverse()
}

export function firstConfiguration(history: History): Configuration {
  const { initial: state } = history.machine
  const start = {
    passed: 0,
    called: 0,
    state,
    open: [],
    used: undefined,
    trail: undefined,
    stateBeforePending: refused,
  }
  return afterMove(history, start, undefined, state)
}

/**
 * The configuration after `item` took effect and led to `state`. Passes all returns whose operations have taken effect,
 * and opens the operations called before the next return. Reads take effect at once if the state accepts them.
 */
export function afterMove(
  { machine, byCall, byReturn, scratch }: History,
  before: Configuration,
  item: Item | undefined,
  state: number,
): Configuration {
  let { passed, called, trail } = before
  if (item !== undefined) trail = extended(trail, item)
  // The list of open operations is built in `scratch` and then copied, because a list that grows reserves spare room.
  let count = 0
  for (let place = 0; place < before.open.length; place++) {
    const each = before.open[place] as Item
    if (each === item) continue
    if (each.isReadOnly && machine.successor(state, each.class) === state) trail = extended(trail, each)
    else scratch[count++] = each
  }
  for (; passed < byReturn.length; passed++) {
    const due = byReturn[passed] as Item
    for (; called < byCall.length && (byCall[called] as Item).call <= due.return; called++) {
      const next = byCall[called] as Item
      if (next.isReadOnly && machine.successor(state, next.class) === state) trail = extended(trail, next)
      else insert(scratch, count++, next)
    }
    if (isAmong(scratch, count, due)) break
  }
  const open = scratch.slice(0, count)
  if (item?.return !== Number.POSITIVE_INFINITY) {
    return { passed, called, state, open, used: before.used, trail, stateBeforePending: refused }
  }
  const stateBeforePending = trail?.item === item ? before.state : refused
  return { passed, called, state, open, used: extended(before.used, item), trail, stateBeforePending }
}

/** Keeps the list sorted by the middle of each interval, the best guess of when an operation took effect. */
function insert(open: Item[], count: number, item: Item): void {
  let place = count
  for (; place > 0; place--) {
    const other = open[place - 1] as Item
    if (other.call + other.return <= item.call + item.return) break
    open[place] = other
  }
  open[place] = item
}

function isAmong(open: readonly Item[], count: number, item: Item): boolean {
  for (let place = 0; place < count; place++) if (open[place] === item) return true
  return false
}
