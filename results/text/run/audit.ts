/** Writes what the audits of traces and of messages found: proven violations first, then hints. */

import type { QuotedLine } from '../../../cluster/interfaces/system.ts'
import { ruleNamed } from '../../../cluster/messages/audit/rules/rules.ts'
import { moment, plural, timestamp } from '../../format/figures.ts'
import { entryText } from '../../headline/clues.ts'
import { brokenRules } from '../../store/failure.ts'
import type { Failure, LogError, Outcome } from '../../store/outcome.ts'

export type Audited = Partial<Pick<Outcome, 'failures' | 'readings' | 'logErrors'>>

const inMemory =
  'If the node has restarted, and the store is meant to keep its state only in memory, add `audit: { durable: false }` to its definition, or `durable: false` to the `audit` that it has.'

interface Entry {
  /** Absent if the headline of the report has the sentence. */
  readonly sentence: string | undefined
  readonly lines: readonly QuotedLine[]
  readonly advice: readonly string[]
}

/** The shown violation, or else the earliest one that messages prove. The list of all failures has the later ones, which may be its consequences. */
export function violationLines(audited: Audited, shown?: Failure): string[] {
  const failures = shown?.invariant ? [shown] : (audited.failures ?? [])
  return violations({ failures }, shown).slice(0, 1).flatMap(linesOf)
}

/** Each hint begins with an empty line. */
export function hintLines(audited: Audited): string[] {
  return hints(audited).flatMap(linesOf)
}

/** `n2 at 3.120 s, 4 times in all: TypeError: …` */
export function logErrorText(error: LogError): string {
  const { count, node, timeUs } = error
  return `${node} at ${moment(timeUs)}${count > 1 ? `, ${plural(count, 'time')} in all` : ''}: ${entryText(error)}`
}

export function violations({ failures = [] }: Audited, shown?: Failure): Entry[] {
  return brokenRules({ failures }).flatMap((broken) => {
    const { lines, rule: name, sentence, timeUs } = broken
    const rule = ruleNamed(name)
    if (rule === undefined || lines === undefined) return []
    return {
      sentence: broken === shown?.invariant ? undefined : `A rule broke at ${moment(timeUs)}: ${sentence}.`,
      lines,
      advice: [
        `${rule.demand} (Raft, section ${rule.section}; rule ${name}).`,
        ...(name === 'term-went-back' ? [inMemory] : []),
      ],
    }
  })
}

export function hints({ logErrors = [], readings = [] }: Audited): Entry[] {
  const patterns = readings.map(({ name, sentence, lookAt, lines }) =>
    lines.some(({ to }) => to !== undefined)
      ? { sentence: `Hint: ${sentence}.`, lines, advice: [`This can be harmless (${name} in docs/audit.md#hints).`] }
      : { sentence: `${sentence}.`, lines, advice: [`Look at ${lookAt}`] },
  )
  if (logErrors.length === 0) return patterns
  const lines = logErrors.map((error) => ({ ...error, text: logErrorText(error) }))
  return [...patterns, { sentence: 'Hint: no node logged these errors before the first fault.', lines, advice: [] }]
}

function linesOf({ sentence, lines, advice }: Entry): string[] {
  return ['', ...(sentence === undefined ? [] : [sentence]), ...lines.map((line) => `  ${textOf(line)}`), ...advice]
}

/** A line of a log has its own time. */
export function textOf(line: QuotedLine): string {
  return line.to !== undefined || line.text.startsWith('{"type"') ? `${originOf(line)} ${line.text}` : line.text
}

export function originOf({ timeUs, node, to }: QuotedLine): string {
  return `${timestamp(timeUs)} ${node}${to === undefined ? '' : ` → ${to}`}`
}
