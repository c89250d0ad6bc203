/** Refuses a register whose results hold a status and a value, such as `ok:red`. Each read would be blamed as a phantom. */

import type { Json } from '../../../base/data/json.ts'
import { statedAs } from '../names/entries.ts'
import { codeIn } from '../names/statuses.ts'
import { listOf, type Op, type Ops, type Reading } from '../ops/op.ts'
import { actionOf } from '../outcomes/claims.ts'

const problem = 'no read returns a written value, and a result seems to hold a status and a value'

export function refuseWrappedValues(ops: Ops, { columns, open, options, fail }: Reading): void {
  const written = new Set<string>()
  const isRead = ({ type, f }: Op) => type === 'ok' && actionOf(f) === 'read'
  const isWritten = (value: Json | undefined) => typeof value !== 'object' && written.has(String(value))
  const isPlain = ops.some((op) => {
    const stored = op.type === 'invoke' && actionOf(op.f) !== 'read' ? [op.value].flat().at(-1) : null
    if (typeof stored !== 'object') written.add(String(stored))
    return (
      isRead(op) &&
      isWritten(op.value !== null && typeof op.value === 'object' && 'value' in op.value ? op.value.value : op.value)
    )
  })
  for (const { value, row } of isPlain ? [] : listOf(ops).filter(isRead)) {
    const [status, inner, ...others] = Array.isArray(value)
      ? value
      : (/^(\w+)[^\w"]+"?(.+?)["')]*$/.exec(String(value))?.slice(1) ?? [])
    const hasFlag = typeof inner === 'boolean' && isWritten(status)
    const hasStatus =
      (typeof status === 'string' || codeIn(status) !== undefined) && !isWritten(status) && isWritten(inner)
    if ((!hasFlag && !hasStatus) || others.length > 0) continue
    const field = (columns.answer ?? columns.value)?.written
    if (Array.isArray(value)) {
      const entries = {
        [`field:${field}.0`]: hasFlag ? 'answer' : 'outcome',
        [`field:${field}.1`]: hasFlag ? 'exists' : 'answer',
      }
      open.add({
        subject: `field:${field}.0`,
        row,
        problem,
        choices: [{ entries, text: 'it holds them in this order' }],
      })
      fail(problem, row)
    }
    if (statedAs('status', String(value), options) === undefined)
      fail(`${problem}, as ${JSON.stringify(value)} does; split it with --reader FILE`, row)
  }
}
