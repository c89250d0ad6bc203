/** Finds the operations of an explanation in their file. */
import type { History } from '../base/history/history.ts'
import type { NameOf } from '../explain/stuck.ts'

export interface Place {
  /** The lines of the file with the operations that an explanation mentions, ascending. Absent if they are unknown. */
  readonly lines?: readonly number[]
  /** Replaces `lines` for a folder, such as a report of etcd: the lines in each of its files. */
  readonly linesByFile?: Readonly<Record<string, readonly number[]>>
}

/** The lines of the invocations and completions. A file with only one line has none to name. */
export function linesOf(operations: readonly { readonly id: number }[], history: History): Place {
  if (!hasLines(history)) return {}
  const ids = new Set(operations.map(({ id }) => id))
  const open = new Set<number>()
  const files = new Map<string, Set<number>>()
  for (const { index, process, type, line, file = '' } of history.events) {
    const completes = open.delete(process) && type !== 'invoke'
    if (!ids.has(index) && !completes) continue
    if (type === 'invoke') open.add(process)
    // In faultline's format, each event has a line after that of the header.
    const known = history.header === undefined ? line : index + 2
    if (known !== undefined) files.getOrInsertComputed(file, () => new Set()).add(known)
  }
  const linesByFile = Object.fromEntries(Array.from(files, ([file, lines]) => [file, [...lines].sort((a, b) => a - b)]))
  const lines = linesByFile['']
  return lines ? { lines } : files.size > 0 ? { linesByFile } : {}
}

export function namesByLine(history: History): NameOf | undefined {
  if (!hasLines(history)) return undefined
  return (operation) => {
    const { lines = [] } = linesOf([operation], history)
    return lines.length === 0
      ? `event ${operation.id}`
      : `${lines.length === 1 ? 'line' : 'lines'} ${lines.join(' and ')}`
  }
}

function hasLines({ events, header }: History): boolean {
  if (header !== undefined || events[0]?.file !== undefined) return true
  return events[0]?.line !== undefined && (events.length <= 2 || events.some(({ line = 1 }) => line !== 1))
}
