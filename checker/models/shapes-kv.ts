/** The signatures of the key-value models. */
import type { KvInput, KvOutput } from '../base/history/kv-operations.ts'
import {
  fieldOf,
  flag,
  inputWith,
  isAcknowledgement,
  isLiteral,
  isRecord,
  item,
  oneOf,
  optional,
  record,
  type Shape,
  type Signature,
  type Signatures,
  shape,
  stored,
  tuple,
  whole,
} from './shape.ts'
import { isEqualValue } from './shape-data.ts'

/** Clients of etcd return 64-bit numbers as strings or bigints. */
const revision: Shape = {
  ...optional(shape('a number', (value) => typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER)),
  convert: (value) => (typeof value !== 'object' && /^\d+$/.test(String(value)) ? Number(value) : (value ?? undefined)),
}
const counts = { version: optional(whole), revision }
const changed = record(counts)
const deleted: Shape = {
  ...changed,
  adviceFor: (output) =>
    flag.accepts(output) || whole.accepts(output)
      ? "To check whether a delete found its key, use objects['conditional-kv']"
      : undefined,
}
const valueRead = record({ value: optional(stored), ...counts })
const withoutFound = record({ swapped: optional(flag), ...counts })
const refused = record({ swapped: flag, found: optional(stored), ...counts })

export const kvFunctions: Readonly<Record<KvInput['f'], Signature<KvInput, KvOutput>>> = {
  read: {
    input: inputWith(),
    output: () => valueRead,
    isBlind: (output) => output?.value === undefined && !hasCount(output),
    outputOf: (result, _input, isValue) =>
      isLiteral(result) && !isValue?.(result) ? result : { value: result ?? null },
    // `{ value: map.get(key) }` is the response of a read that found nothing.
    normalOutput: (output) => (output.value === undefined && 'value' in output ? { ...output, value: null } : output),
  },
  write: change({ value: stored }),
  append: change({ value: item }),
  delete: {
    input: inputWith(),
    output: () => deleted,
    done: {},
    outputOf: (result) => (result !== true && isAcknowledgement(result) ? {} : result),
  },
  cas: {
    input: inputWith({ value: tuple(stored, stored) }),
    output(input, output) {
      if (fieldOf(output, 'swapped') !== true) return fieldOf(output, 'swapped') === false ? refused : withoutFound
      if (fieldOf(output, 'found') === undefined || input.f !== 'cas') return withoutFound
      // A compare-and-set that succeeded has found the value that it expected.
      const found = shape('the expected value', (value) => isEqualValue(value, input.value[0]))
      return record({ ...refused.fields, found: { ...found, holdsData: true } })
    },
    isBlind: (output) => output?.swapped === undefined && !hasCount(output),
    outputOf: (result) => (typeof result === 'boolean' ? { swapped: result } : (result ?? {})),
  },
}

export function kvSignatures(functions: readonly KvInput['f'][]): Signatures {
  return { by: 'f', functions: Object.fromEntries(functions.map((f) => [f, kvFunctions[f]])) }
}

const cached = record({ value: optional(stored) })
const empty = record({})

export const cacheSignatures: Signatures = {
  by: 'f',
  functions: {
    read: {
      ...kvFunctions.read,
      output: () => cached,
      isBlind: (output?: KvOutput) => output?.value === undefined,
      isAlwaysLegal: (output: KvOutput) => (output.value ?? null) === null,
    },
    write: { ...kvFunctions.write, output: () => empty },
    delete: {
      ...kvFunctions.delete,
      output: () => empty,
      // Caches say whether they found the key, as `Map.delete` does. The key is gone in both cases.
      outputOf: (result) =>
        isAcknowledgement(result) || result === false || result === 0 || result === 1 ? {} : result,
    },
  },
}

const versionRead = record({ f: oneOf('get'), value: stored, version: whole })
const putResult = record({ f: oneOf('put'), result: oneOf('applied', 'refused', 'perhaps') })

export const versionedKvSignatures: Signatures = {
  by: 'f',
  functions: {
    get: {
      input: inputWith(),
      output: () => versionRead,
      isBlind: (output) => output === undefined,
      outputOf(result) {
        const found = result ?? { value: '', version: 0 }
        return isRecord(found) ? { f: 'get', ...found } : found
      },
    },
    put: {
      input: inputWith({ value: stored, version: whole }),
      output: () => putResult,
      isBlind: (output) => output === undefined,
      outputOf(result) {
        if (result === false || (result !== null && isAcknowledgement(result)))
          return { f: 'put', result: result === false ? 'refused' : 'applied' }
        return isLiteral(result) ? { f: 'put', ...result } : { f: 'put', result }
      },
    },
  },
}

function hasCount(output: KvOutput | undefined): boolean {
  return (output?.version ?? output?.revision) !== undefined
}

function change(fields: Readonly<Record<string, Shape>>): Signature<KvInput, KvOutput> {
  return {
    input: inputWith(fields),
    output: () => changed,
    done: {},
    // Some stores return the value that they wrote.
    outputOf: (result, input) =>
      isAcknowledgement(result) || isEqualValue(result, fieldOf(input, 'value')) ? {} : result,
  }
}
