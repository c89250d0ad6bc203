/** Splits a body that has a list of Raft's messages. The reader takes any batch that remains for not understood. */
import { isObject } from '../../base/schema.ts'
import type { RaftMapping } from '../../interfaces/audit-settings.ts'
import { isOfPort } from './etcd-ports.ts'
import { argumentLists, FieldFinder } from './fields.ts'

const maxDepth = 4
const maxPaths = 200

export class Batches {
  readonly #finder: FieldFinder
  /** By the path of a list: whether it holds messages, or is a part of one. */
  readonly #isBatch = new Map<string, boolean>()

  constructor({ fields }: RaftMapping = {}) {
    this.#finder = new FieldFinder(fields)
  }

  /** Returns a body for each message, which keeps the envelope of the list. `undefined` if the body is no batch. */
  split(body: unknown): unknown[] | undefined {
    return this.#split(body, body, [])
  }

  #split(body: unknown, value: unknown, path: readonly string[]): unknown[] | undefined {
    if (Array.isArray(value)) return this.#holdsMessages(body, value, path) ? value : undefined
    if (!isObject(value) || path.length === maxDepth) return undefined
    for (const key in value) {
      const items = typeof value[key] === 'object' ? this.#split(body, value[key], [...path, key]) : undefined
      if (items) return items.map((item) => ({ ...value, [key]: item }))
    }
    return undefined
  }

  #holdsMessages(body: unknown, list: readonly unknown[], path: readonly string[]): boolean {
    if (list.length === 0 || list.some((item) => typeof item !== 'object' || item === null)) return false
    const isMessage = (item: unknown): boolean => {
      const fields = this.#finder.fieldsOf(item)
      return fields.messageCount > 0 || isOfPort(item, fields)
    }
    if (argumentLists.test(path.at(-1) ?? '')) return list.length > 1 && list.every(isMessage)
    const key = path.join('.')
    const known = this.#isBatch.get(key)
    if (known !== undefined) return known
    const isPart = path.length > 0 && isMessage(body)
    if (!isPart && !list.slice(0, 8).some(isMessage)) return false
    if (this.#isBatch.size < maxPaths) this.#isBatch.set(key, !isPart)
    return !isPart
  }
}
