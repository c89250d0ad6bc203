/** Finds the operations of an explanation in their file. */
import type { History } from '../base/history/history.ts'
import type { NameOf } from '../explain/stuck.ts'

/** The lines of the invocations and completions, ascending. Empty if they are unknown, or if the file has only one. */
export function linesOf(operations: readonly { readonly id: number }[], history: History): readonly number[] {
  if (!hasLines(history)) return []
  const ids = new Set(operations.map(({ id }) => id))
  const open = new Set<number>()
  const lines = new Set<number>()
  for (const { index, process, type, line = 0 } of history.events) {
    const completes = open.delete(process) && type !== 'invoke'
    if (!ids.has(index) && !completes) continue
    if (type === 'invoke') open.add(process)
    // In faultline's format, each event has a line after that of the header.
    lines.add(history.header === undefined ? line : index + 2)
  }
  return [...lines].sort((a, b) => a - b)
}

export function namesByLine(history: History): NameOf | undefined {
  if (!hasLines(history)) return undefined
  return (operation) => {
    const lines = linesOf([operation], history)
    return lines.length === 0
      ? `event ${operation.id}`
      : `${lines.length === 1 ? 'line' : 'lines'} ${lines.join(' and ')}`
  }
}

function hasLines({ events, header }: History): boolean {
  if (header !== undefined) return true
  return events[0]?.line !== undefined && (events.length <= 2 || events.some(({ line }) => line !== 1))
}
