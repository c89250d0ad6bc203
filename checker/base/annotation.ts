/** Events other than the operations of a history: faults, elections, phases. `check` copies them into its result. */

export interface Annotation {
  /** Drawn in the row of this process. Each annotation has either a `process` or a `tag`. */
  readonly process?: number
  /** Drawn in a separate row with this name. */
  readonly tag?: string
  /** In the unit and on the clock of the operations' times. */
  readonly start: number
  /** Absent if the event has no duration. */
  readonly end?: number
  readonly text: string
  /** Shown when the mouse points at the annotation. */
  readonly details?: string
  /** CSS colours: a name, `#rgb`, `#rrggbb` or `#rrggbbaa`. */
  readonly textColour?: string
  readonly backgroundColour?: string
}

/** Accepts only names and hexadecimal colours, so that a colour cannot add other CSS to the page. */
const colour = /^(?:[a-zA-Z]{1,30}|#(?:[0-9a-fA-F]{3,4}|[0-9a-fA-F]{6}|[0-9a-fA-F]{8}))$/

/** Throws a `TypeError` that names the first invalid annotation and its problem. */
export function checkAnnotations(annotations: readonly Annotation[]): void {
  for (const [index, annotation] of annotations.entries()) {
    const objection = objectionTo(annotation)
    if (objection !== undefined) throw new TypeError(`annotation ${index} ${objection}`)
  }
}

function objectionTo({ process, tag, start, end, text, textColour, backgroundColour }: Annotation): string | undefined {
  if ((process === undefined) === (tag === undefined)) return 'needs either a process or a tag'
  if (process !== undefined && !Number.isSafeInteger(process))
    return `has the process ${process}, which is not an integer`
  if (tag === '') return 'has an empty tag'
  if (!Number.isFinite(start)) return `starts at ${start}, which is not a finite number`
  if (end !== undefined && !(Number.isFinite(end) && end >= start)) return `ends at ${end}, but starts at ${start}`
  if (typeof text !== 'string' || text === '') return 'has no text'
  for (const each of [textColour, backgroundColour]) {
    if (each === undefined || colour.test(each)) continue
    return `has the colour ${JSON.stringify(each)}; expected a CSS name or a hexadecimal colour such as #fa0`
  }
  return undefined
}
