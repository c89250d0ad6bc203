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

export function indented(line: TextLine): TextLine {
  return { ...line, text: `  ${line.text}`, ...(line.indent !== undefined && { indent: line.indent + 2 }) }
}
