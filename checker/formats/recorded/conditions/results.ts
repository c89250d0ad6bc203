/**
 * Completes the mapping of the functions of a store: what each does, and what its bare result means. Libraries disagree
 * on both for a few names. Those are reported as ambiguous, with the entries for each meaning.
 */

import { groupBy } from '../../../base/data/group-by.ts'
import { isFields, type Json } from '../../../base/data/json.ts'
import { plainName, withPlainNames } from '../../events/functions.ts'
import { kindOf, nameOfVariant } from '../names/conditions.ts'
import { optionFor, statedAs } from '../names/entries.ts'
import { flagIn, statusIn } from '../names/statuses.ts'
import type { Op } from '../ops/op.ts'
import { comparable } from '../table/table.ts'
import type { ConditionContext } from './exchanges.ts'
import { type Exchange, flagsOf, result, statusOf } from './flags.ts'
import { hasSucceeded, isBefore } from './tags.ts'

/** Returns the meaning of the result of each recorded name, unless it is the usual flag. */
export function resultsOf(exchanges: readonly Exchange[], context: ConditionContext): ReadonlyMap<string, string> {
  const { options, entries, open, columns, isLog } = context
  const results = new Map<string, string>()
  let stored: ReadonlySet<string> | undefined
  const idOf = ({ invocation }: Exchange, value: Json) => JSON.stringify([invocation.key, value])
  const isStored = (each: Exchange) => {
    stored ??= new Set(
      exchanges.map((other) =>
        idOf(other, other.f === 'delete' ? null : ([other.invocation.value].flat().at(-1) ?? null)),
      ),
    )
    return stored.has(idOf(each, resultOf(each)))
  }
  const responseOf = ({ completion }: Exchange) =>
    completion?.type === 'ok'
      ? (columns.answer ?? (isLog ? columns.value : undefined))?.cell(completion.row)
      : undefined
  const returnsNull = (each: Exchange) => responseOf(each) === null
  const hasNullResult = (each: Exchange) => {
    const response = responseOf(each)
    const fields = comparable(response)
    return response === null || (isFields(fields) && withPlainNames(fields).value === null)
  }
  for (const [name, calls] of groupBy(exchanges, ({ invocation }) => invocation.name)) {
    const [
      {
        invocation: { f, row },
        variant,
      },
    ] = calls as [Exchange]
    entries[`f:${name}`] = nameOfVariant(f, variant)
    if (f === 'read' || f === 'cas') continue
    const stated = statedAs('result', name, options)
    // The completion of an event often repeats its argument.
    const returned = calls.filter(
      (each) => resultOf(each) !== null && (!isLog || resultOf(each) !== each.invocation.value),
    )
    const isPrevious = returned.some(
      (each) =>
        resultOf(each) !== each.invocation.value &&
        !isFlag(each) &&
        statusIn(resultOf(each)) === undefined &&
        isStored(each),
    )
    const mayBePrevious =
      stated === undefined &&
      (returned.length > 0 || calls.some(returnsNull)) &&
      returned.every(isStored) &&
      calls.every(hasNoFlags)
    const isOfMap =
      f === 'delete' || (returned.length > 0 && calls.every(({ condition }) => condition?.ifExists === false))
    const meaning = stated ?? (isOfMap && isPrevious ? 'previous' : undefined)
    if (meaning !== undefined) {
      results.set(name, meaning)
      entries[`result:${name}`] = meaning
    }
    if (stated === 'previous' && returned.length === 0) {
      const entry = optionFor({ [`result:${name}`]: stated })
      if (calls.some(hasNullResult))
        context.notes.push(
          `all results of ${name} are empty, which by ${entry} means that the key was absent each time`,
        )
      else {
        results.delete(name)
        context.notes.push(
          `${entry} was not applied, as no ${name} has a recorded result; write null for an absent key`,
        )
      }
    }
    // A call with its own condition does not depend on its name.
    const isNamed =
      statedAs('f', name, options) !== undefined || calls.every(({ request }) => Object.keys(request).length > 0)
    const isFlagOrValue = isOfMap && mayBePrevious && returned.length > 0 && !isPrevious && !ofRedis.test(name)
    // An insert that reports a refusal does not overwrite.
    const hasRefusals = variant === 'create' && !mayBePrevious && calls.some(isRefused)
    const all =
      (isNamed || hasRefusals ? undefined : functionMeanings.get(plainName(name))) ??
      (isFlagOrValue ? resultMeanings : [])
    const hasOtherWrites =
      all.length > 0 && exchanges.some((each) => each.invocation.name !== name && !/^(?:read|delete)$/.test(each.f))
    const choices = all.flatMap(({ text, ...topics }) => {
      // Some function must be able to create a key.
      if (topics.f === skipsAbsent.f && !hasOtherWrites && (options.initial ?? context.table.initial ?? null) === null)
        return []
      if (topics.result === 'previous' && !mayBePrevious) return []
      return {
        text,
        entries: Object.fromEntries(Object.entries(topics).map(([topic, each]) => [`${topic}:${name}`, each])),
      }
    })
    if (choices.length > 1) open.add({ subject: `f:${name}`, row, choices })
  }
  return results
}

/** Returns whether the key of an invocation was written before it, and is never deleted. */
export function existenceIn(exchanges: readonly Exchange[]): (invocation: Op) => boolean {
  const created = new Map<Json, Op | undefined>()
  const relevant = exchanges.some(({ variant }) => variant === 'exists') ? exchanges : []
  for (const each of relevant.filter(({ f, variant }) => f === 'write' && variant !== 'exists')) {
    if (hasSucceeded(each) && !created.has(each.invocation.key)) created.set(each.invocation.key, each.completion)
  }
  for (const { f, invocation } of relevant) if (f === 'delete') created.delete(invocation.key)
  return (invocation) => isBefore(created.get(invocation.key), invocation)
}

type Meanings = readonly { readonly f?: string; readonly result?: string; readonly text: string }[]

const overwrites = { f: 'write', text: 'it always stores its value' }
const skipsAbsent = { f: 'write-if-exists', text: 'it skips an absent key' }

const functionMeanings = new Map<string, Meanings>([
  [
    'insert',
    [
      { f: 'write-if-absent', text: 'it succeeds only if the key is absent, as in SQL' },
      overwrites,
      { f: 'write', result: 'previous', text: 'it overwrites and returns the previous value, as in Rust' },
    ],
  ],
  [
    'replace',
    [
      overwrites,
      skipsAbsent,
      { ...skipsAbsent, result: 'previous', text: 'it skips an absent key and returns the previous value, as in Java' },
    ],
  ],
  ['update', [overwrites, skipsAbsent]],
])

const resultMeanings: Meanings = [
  { result: 'flag', text: 'its result says whether it changed the key' },
  { result: 'previous', text: 'its result is the previous value, as in Java' },
]

/** These always return a count. */
const ofRedis = /^(?:del|unlink|setnx)$/i

function resultOf({ completion }: Exchange): Json {
  return completion?.type === 'ok' ? completion.value : null
}

function isFlag(exchange: Exchange): boolean {
  return flagIn(resultOf(exchange)) !== undefined
}

function hasNoFlags(exchange: Exchange): boolean {
  return flagsOf(exchange).every(([name, flag]) => name === result || (flag && kindOf(name) === 'done'))
}

function isRefused(exchange: Exchange): boolean {
  return statusOf(exchange) === 'exists' || statusOf(exchange) === 'mismatch' || resultOf(exchange) === 0
}
