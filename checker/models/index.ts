/** The built-in models, by name. */

import type { KvModel } from '../register/kv-operations.ts'
import { appendKv, casRegister, register } from './kv.ts'

export { type Codec, type Item, type ObjectModel, type RecordedOp, UnreadableOp } from '../object-model.ts'
export type { KvInput, KvModel, KvOutput, KvState, KvValue } from '../register/kv-operations.ts'
export { appendKv, casRegister, kvModel, register, withInitial } from './kv.ts'
export { isObjectName, type ObjectName, objects } from './objects.ts'
export {
  type WholeKvInput,
  type WholeKvModel,
  type WholeKvOutput,
  type WholeKvState,
  wholeKv,
} from './whole-kv.ts'

/** A history's header names its model by one of these keys. */
export const models = {
  register,
  'cas-register': casRegister,
  'append-kv': appendKv,
} satisfies Record<string, KvModel>

export type ModelName = keyof typeof models

export function isModelName(name: string): name is ModelName {
  return Object.hasOwn(models, name)
}

/** Throws a `TypeError` if no key-value model has this name. */
export function modelNamed(name: string): KvModel {
  if (isModelName(name)) return models[name]
  throw new TypeError(`${name} is not one of the key-value models ${Object.keys(models).join(', ')}`)
}
