/** The lines of a screen. The code that words a line also says how a terminal may break it. */

export interface TextLine {
  readonly text: string
  /** The column at which the rows after its first one begin. Default: that of its first word. */
  readonly indent?: number
  /** It is copied, such as a command or a path, or it is part of a drawing or a table. It is never broken. */
  readonly isWhole?: boolean
}

export function prose(text: string): TextLine {
  return { text }
}

export function whole(text: string): TextLine {
  return { text, isWhole: true }
}

/** Prose that stays to the right of its label, time or sign. `lead` includes the spaces around that. */
export function hanging(lead: string, text: string): TextLine {
  return { text: lead + text, indent: lead.length }
}

export type Row = readonly [label: string, text: string | false | undefined, layout?: Pick<TextLine, 'isWhole'>]

/** Two columns, the first of which has this width. A row without a text is left out. */
export function labelledRows(rows: readonly Row[], width: number): TextLine[] {
  const nextLine = `\n${' '.repeat(width)}`
  return rows.flatMap(([label, text, layout]) =>
    text ? { ...hanging(`  ${label}`.padEnd(width), text.replaceAll('\n', nextLine)), ...layout } : [],
  )
}

export function textOfLines(lines: readonly TextLine[]): string {
  return lines.map(({ text }) => text).join('\n')
}

export function indented(line: TextLine): TextLine {
  return { ...line, text: `  ${line.text}`, ...(line.indent !== undefined && { indent: line.indent + 2 }) }
}
