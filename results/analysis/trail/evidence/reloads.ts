/** How a node has rebuilt its state since a write: from its files after a restart, or from a snapshot that it received. */
import type { Instant } from '../../../../cluster/interfaces/tape.ts'
import { kindOfFile } from '../../../store/trail.ts'
import { lastStartOf, type Start, startRow, stepsOf } from './files.ts'
import type { Finder } from './finder.ts'
import { isKind, isWithin, lastOfEach, type RunData } from './messages.ts'
import { callRow, type Draft, receivedRow } from './rows.ts'

interface Period {
  readonly node: string
  readonly from: Instant
  readonly to: Instant
  /** Absent if the write has no value that can be recognized. */
  readonly countIn?: Finder['countIn']
}

export function reloadRows(period: Period, data: RunData): Draft['rows'] {
  const { countIn, node, to } = period
  const last = lastStartOf(data, node, to)
  const start = isWithin(last?.at, period) ? last : undefined
  const snapshots = data.messages.inputsOf(node, period).filter((each) => isKind(each, 'snapshot'))
  const shown = [snapshots.find(({ json }) => countIn?.(json)), ...snapshots.slice(-2)]
  return [
    start && startRow(start, countIn),
    ...shown.map((each) => {
      const times = countIn?.(each?.json)
      return receivedRow(data, each, times ? { remark: { type: 'has-value', times } } : {})
    }),
    ...(start ? headRows(start, period, data) : []),
  ]
}

/** The head of a file that was begun after the write, such as a snapshot, says which entries the file claims to cover. */
function headRows({ at, read }: Start, period: Period, data: RunData): Draft['rows'] {
  const heads = stepsOf(data, period.node, at)
    .filter((step) => step.type === 'write')
    .filter((step) => step.offset === 0 && isWithin(step.at, period) && read.some(({ inode }) => inode === step.inode))
  return lastOfEach(lastOfEach(heads, ({ inode }) => inode).reverse(), kindOfFile).map((each) => callRow(each))
}
