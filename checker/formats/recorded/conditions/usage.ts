/** How all responses of a file use their flags. This is all that `responses.ts` knows about the flags in other lines. */

import type { Json } from '../../../base/data/json.ts'
import { kindOf } from '../names/conditions.ts'
import { codeIn } from '../names/statuses.ts'
import { type Exchange, type Flag, flagsOf, groupOf, result, status, statusOf } from './flags.ts'

/** `findings`: a flag that is true, and says more than that the request succeeded. */
type Trait = 'flags' | 'findings' | 'tags' | 'values' | '200 or 204'

export class Usage {
  readonly keysWithEmptyValue = new Set<Json>()
  readonly #traits = new Set<string>()
  /** For each group and flag, the values that it has. */
  readonly #flags = new Map<string, Map<string, Set<boolean>>>()

  constructor(exchanges: readonly Exchange[]) {
    for (const each of exchanges) this.#add(each)
  }

  /** Whether some response of a function or of a group (`groupOf`) has this trait. */
  shows(subject: string, trait: Trait): boolean {
    return this.#traits.has(`${subject} ${trait}`)
  }

  has(group: string, name: string, flag: boolean): boolean {
    return this.#flags.get(group)?.get(name)?.has(flag) === true
  }

  /** The flag that is true wherever it appears. */
  neverFalse(group: string): string | undefined {
    return [...(this.#flags.get(group)?.keys() ?? [])].findLast(
      (name) => name !== status && !this.has(group, name, false),
    )
  }

  /** The flag that a response lacks, and that is never false. `ok: true` does not replace `applied`. */
  omittedFrom(group: string, flags: readonly Flag[]): string | undefined {
    if (flags.length === 0) return this.neverFalse(group)
    if (!flags.every(([name]) => name === 'ok' || name === 'success')) return undefined
    return ['swapped', 'applied', 'succeeded'].find(
      (name) => this.has(group, name, true) && !this.has(group, name, false),
    )
  }

  /** Programs in Go write all fields in all records. One that is also constant in plain writes then says nothing. */
  isUnused(group: string, name: string): boolean {
    if (group === 'write' || name === result) return false
    const isConstant = (flag: boolean) =>
      this.has('write', name, flag) && !this.has('write', name, !flag) && !this.has(group, name, !flag)
    return isConstant(false) || (kindOf(name) === 'found' && isConstant(true))
  }

  #add(exchange: Exchange): void {
    const { completion, invocation, response, tag, f } = exchange
    const [group, said] = [groupOf(exchange), statusOf(exchange)]
    const flags = this.#flags.get(group) ?? new Map<string, Set<boolean>>()
    this.#flags.set(group, flags)
    const show = (subject: string, trait: Trait) => this.#traits.add(`${subject} ${trait}`)
    const see = (name: string, flag: boolean) => flags.set(name, (flags.get(name) ?? new Set<boolean>()).add(flag))
    for (const [name, flag] of flagsOf(exchange)) {
      see(name, flag)
      show(group, 'flags')
      if (flag && kindOf(name) !== 'done') show(group, 'findings')
    }
    if (said === 'ok' || said === 'missing') see(status, said === 'ok')
    if (tag !== undefined) show(group, 'tags')
    if (f === 'read' && (completion?.value ?? null) !== null) show(f, 'values')
    if (f === 'write' && invocation.value === '') this.keysWithEmptyValue.add(invocation.key)
    if (f === 'write' && [200, 204].includes(codeIn(response.status) ?? 0)) show(f, '200 or 204')
  }
}
