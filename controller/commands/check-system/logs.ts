/** Quotes what the nodes have logged, which says more about a cluster that does not serve than any guess. */
import { existsSync } from 'node:fs'
import type { System } from '../../../cluster/interfaces/system.ts'
import { tailOf } from '../../../cluster/machine/processes/children.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import { errorIn, patternOf } from '../../../results/analysis/origin/clues/log-lines.ts'

const maxLogBytes = 1_000_000

/**
 * The last two errors of each node, as a general line may follow each exception. A log without an error gives its last line.
 * Each line of the result begins with a newline, and names all nodes that have logged it.
 */
export function loggedErrors(system: Pick<System, 'logs'>): string {
  const quotes = Object.entries(system.logs()).flatMap(([node, file]) => {
    const lines = existsSync(file) ? tailOf(file, maxLogBytes).split('\n') : []
    const own = lines.filter((line) => /\S/.test(line) && !/^(\$ |faultline: )/.test(line)).reverse()
    const errors = [
      ...Map.groupBy(
        own.flatMap((line) => errorIn(line) ?? []),
        patternOf,
      ).values(),
    ]
    const texts = errors.length > 0 ? errors.slice(0, 2).map(([last = '']) => last) : own.slice(0, 1)
    return texts.map((text) => ({ node, text: readable(text.trim(), 300) }))
  })
  return [...Map.groupBy(quotes, ({ text }) => patternOf(text)).values()]
    .map((same) => `\n  ${same.map(({ node }) => node).join(', ')} logged: ${same[0]?.text}`)
    .join('')
}
