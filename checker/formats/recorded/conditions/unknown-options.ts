/**
 * Finds the unknown options that may be conditions. `onlyIfNew: true` may ask for an absent key, and `match: "e1"` for a
 * tag that the key had. Such an option is ambiguous, so the file is refused if its verdict depends on the meaning.
 */

import { groupBy } from '../../../base/data/group-by.ts'
import type { Json } from '../../../base/data/json.ts'
import type { Op } from '../ops/op.ts'
import { type ConditionContext, type Recorded, tagText } from './exchanges.ts'
import { isBefore, type Tags } from './tags.ts'

export function addAmbiguousOptions(all: readonly Recorded[], tags: Tags, context: ConditionContext): void {
  const { unknownOptions, open } = context
  if (unknownOptions.length === 0) return
  const idOf = ({ key }: Op, tag: Json | undefined) => `${key} ${tagText(tag)}`
  const byRow = new Map<number | undefined, Recorded>()
  const firstShown = new Map<string, Op | undefined>()
  for (const each of all) {
    const { invocation, completion } = each
    byRow.set(invocation.row, each).set(completion?.row, each)
    const id = idOf(invocation, tags.shownBy(each))
    if (completion !== undefined && !isBefore(firstShown.get(id), completion)) firstShown.set(id, completion)
  }
  for (const [name, options] of groupBy(unknownOptions, (each) => each.name)) {
    const uses = options.flatMap(({ row, value }) => {
      const op = byRow.get(row)?.invocation
      // Programs in Go also write the options that a request does not use.
      return op === undefined || value === false || value === 0 ? [] : [{ op, value }]
    })
    const [first] = uses
    // An option that reads have, too, is no condition of a change.
    if (first === undefined || uses.some(({ op }) => op.f === 'read')) continue
    const isFlag = uses.every(({ op, value }) => op.f === 'write' && (value === true || value === '*'))
    if (!isFlag && !uses.every(({ op, value }) => isBefore(firstShown.get(idOf(op, value)), op))) continue
    const choice = (kind: string, text: string) => ({ entries: { [`field:${name}`]: kind }, text })
    const condition = isFlag
      ? choice(first.value === '*' ? 'if-none-match' : 'if-absent', 'it asks for create-if-absent')
      : choice('if-match', 'it is the expected tag')
    const choices = [choice('unused', 'it is no condition'), condition]
    open.add({ subject: `field:${name}`, row: first.op.row, choices })
  }
}
