/**
 * Errors for options that do not fit the history. If they were ignored, a verdict would claim more than was checked.
 */
import type { HistoryEvent } from '../base/history/history.ts'
import type { KvValue } from '../base/history/kv-operations.ts'
import type { LogRules } from '../base/object-model.ts'
import { isModelName, isObjectName, models, objects, traitsOf } from '../models/index.ts'

export class OptionError extends Error {
  readonly problem: string
  /** Options that would fit. */
  readonly expected: string

  constructor(problem: string, expected: string) {
    super(`${problem}; expected ${expected}`)
    this.name = 'OptionError'
    this.problem = problem
    this.expected = expected
  }
}

export class UnknownModel extends Error {
  constructor(name: string) {
    const known = [...Object.keys(models), ...Object.keys(objects)].join(', ')
    super(`no model is called ${JSON.stringify(name)}; there are ${known}, or give a file such as ./my-model.js`)
    this.name = 'UnknownModel'
  }
}

const maxListed = 8

/** Throws an `OptionError` if no operation has this key, since any history would be valid for a mistyped key. */
export function refuseOtherKeys(events: readonly HistoryEvent[], key: string): void {
  const keys = new Set<string>()
  for (const { key: each } of events) {
    if (each === undefined) continue
    if (each === key) return
    keys.add(each)
  }
  const some = Array.from(keys).slice(0, maxListed).join(', ')
  const more = keys.size > maxListed ? ` and ${keys.size - maxListed} more` : ''
  throw new OptionError(
    `it has no operation of the key ${key}`,
    keys.size === 0 ? 'no --key, as no operation has one' : `one of its keys: ${some}${more}`,
  )
}

/** Throws an `OptionError` if an initial value is given for a model whose initial state is fixed. */
export function refuseInitial(model: string, initial: KvValue | undefined): void {
  if (initial === undefined || isModelName(model)) return
  if (isObjectName(model) && objects[model].withInitial !== undefined) return
  const others = Object.entries(objects).flatMap(([name, { withInitial }]) => (withInitial ? [name] : []))
  const fitting = [...Object.keys(models), ...others].join(', ')
  throw new OptionError(`${model} takes no initial value`, `--initial only with ${fitting}`)
}

/** Throws an `OptionError` if an isolation level is given for a model without transactions. */
export function refuseIsolation(model: string, isolation: string | undefined): void {
  if (isolation === undefined || (isObjectName(model) && objects[model].withIsolation !== undefined)) return
  const other = model === 'bank' ? ', or --model bank-total, which allows stale reads' : ''
  throw new OptionError(`${model} has no isolation levels`, `--isolation only with transactions${other}`)
}

/** Throws an `OptionError` if rules of a log are given for another model. */
export function refuseLogRules(model: string, rules: LogRules = {}): void {
  if (traitsOf(model).hasRules || Object.values(rules).every((value) => value === undefined)) return
  throw new OptionError(
    `${model} is not a log`,
    '--real-time-order, --allow-duplicates and --unseen-after only with log',
  )
}
