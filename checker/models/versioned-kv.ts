/**
 * A store whose puts name the version that they replace (MIT 6.5840, lab 2 since 2025). A put is applied only if the
 * key has this version, and increases the version by one. An absent key has version 0. `ErrVersion` and `ErrNoKey` mean
 * that the put was not applied. `ErrMaybe` means that a repeated request was refused, but the first one may have been
 * applied.
 */
import type { Json } from '../base/data/json.ts'
import {
  answerText,
  callText,
  keyOf,
  type ObjectModel,
  throwUnexpected,
  throwUnknownFunction,
} from '../base/object-model.ts'
import type { Operation } from '../base/operation.ts'

export type VersionedInput =
  | { readonly f: 'get'; readonly key?: string }
  | { readonly f: 'put'; readonly key?: string; readonly value: string; readonly version: number }

export type VersionedOutput =
  | { readonly f: 'get'; readonly value: string; readonly version: number }
  | { readonly f: 'put'; readonly result: 'applied' | 'refused' | 'perhaps' }

/** `undefined` if the state is unknown, because only a part of a history is checked. */
export type VersionedState = { readonly value: string; readonly version: number } | undefined

const functions = ['get', 'put']

export const versionedKv: ObjectModel<VersionedState, VersionedInput, VersionedOutput> = {
  summary: 'a store whose puts name the version that they replace: get, put ({"value", "version"})',
  functions,
  init: () => ({ value: '', version: 0 }),
  key: ({ key }) => key,
  step(state, input, output) {
    if (input.f === 'get') {
      if (output?.f !== 'get') return [state]
      const { value, version } = output
      return state === undefined || (state.value === value && state.version === version) ? [{ value, version }] : []
    }
    const result = output?.f === 'put' ? output.result : 'perhaps'
    const after = { value: input.value, version: input.version + 1 }
    if (state === undefined) return result === 'applied' ? [after] : result === 'refused' ? [state] : [state, after]
    const applies = state.version === input.version
    if (result === (applies ? 'refused' : 'applied')) return []
    return [applies ? after : state]
  },
  readOnly: ({ f }, output) => f === 'get' || (output?.f === 'put' && output.result === 'refused'),
  // Versions only increase.
  lost: (state, input, output) => {
    if (state === undefined) return false
    if (input.f === 'get') return output?.f === 'get' && output.version < state.version
    return output?.f === 'put' && output.result === 'applied' && input.version < state.version
  },
  // A get replaces an unknown state with the one that it saw, so it is not read-only here.
  shrinking: () => ({
    anyStart: () => [{ ...versionedKv, init: () => undefined, readOnly: () => false }],
    moves: () => [],
  }),
  describeOperation: (input, output) =>
    input.f === 'get'
      ? `${callText(input)}${output?.f === 'get' ? ` -> ${JSON.stringify(output.value)} (version ${output.version})` : ' -> ?'}`
      : `${callText(input)} ${JSON.stringify(input.value)} at version ${input.version}${answerText(output?.f === 'put' ? output.result : undefined)}`,
  describeState: (state) => JSON.stringify(state ?? 'unknown'),
  contradiction(operations) {
    const versions = new Map<number, Operation<VersionedInput, VersionedOutput>>()
    for (const each of operations) {
      if (each.input.f !== 'put' || each.output?.f !== 'put' || each.output.result !== 'applied') continue
      const other = versions.get(each.input.version)
      if (other !== undefined) return [other, each]
      versions.set(each.input.version, each)
    }
    return undefined
  },
  explain: appliedTwice,
  codec: {
    input(op) {
      const { f, value } = op
      if (f === 'get') return { f, ...keyOf(op) }
      if (f !== 'put') return throwUnknownFunction(f, functions)
      const { value: text, version } = fieldsOf(value)
      if (typeof text !== 'string' || !isVersion(version))
        return throwUnexpected('{"value": text, "version": n}', f, value)
      return { f, ...keyOf(op), value: text, version }
    },
    output({ f }, output) {
      const { value = '', version, error } = fieldsOf(output)
      if (f === 'put') return { f, result: results[String(error)] ?? throwUnexpected('a known error', f, output) }
      return typeof value === 'string' && isVersion(version)
        ? { f, value, version }
        : throwUnexpected('{"value": text, "version": n}', f, output)
    },
    unchecked: ({ f }, _decoded, output) =>
      Object.entries(fieldsOf(output)).flatMap(([name, value]) =>
        !value || value === 'OK' || (f === 'put' ? name === 'error' : name === 'value' || name === 'version')
          ? []
          : name,
      ),
  },
}

const results: Readonly<Record<string, 'applied' | 'refused' | 'perhaps'>> = {
  OK: 'applied',
  ErrVersion: 'refused',
  ErrNoKey: 'refused',
  ErrMaybe: 'perhaps',
}

function appliedTwice(
  core: readonly Operation<VersionedInput, VersionedOutput>[],
  at: (time: number) => string,
): string | undefined {
  const puts = core.flatMap(({ input, output, ...rest }) =>
    input.f === 'put' && output?.f === 'put' && output.result === 'applied' ? [{ ...rest, ...input }] : [],
  )
  const second = puts.find((put, place) => puts.findIndex(({ version }) => version === put.version) < place)
  const first = puts.find(({ version }) => version === second?.version)
  if (first === undefined || second === undefined) return undefined
  const describePut = (put: typeof first) => `c${put.process} put ${JSON.stringify(put.value)} ${at(put.return)}`
  return (
    `${describePut(first)}, and ${describePut(second)}: both replaced version ${first.version} of ${first.key ?? 'the value'}, ` +
    'and both were acknowledged.'
  )
}

function isVersion(value: Json | undefined): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}

function fieldsOf(value: Json | undefined): { readonly [name: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as { [name: string]: Json }) : {}
}
