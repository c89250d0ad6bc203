/** The rows of the trails on a page, as its program needs them. */
import { type Stack, stackText } from '../../../cluster/interfaces/stacks.ts'
import { decisiveIn } from '../../headline/code.ts'
import { shownTrail } from '../../headline/trail.ts'
import type { Clues } from '../../store/clues.ts'

export interface TrailRow {
  /** The id of the section with its failure. */
  readonly section: string
  readonly timeUs: number
  readonly node: string
  readonly text: string
  readonly messageId?: number | undefined
  readonly stack?: Stack | undefined
  /** The place of the frame to read first. */
  readonly frame: number
  /** Its section opens with this row. */
  readonly isDecisive: boolean
}

/** In the order of the page. The decisive row is that of the first source, or else the end of a broken rule or of the trail. */
export function trailRows(section: string, clues: Clues | undefined): TrailRow[] {
  const { trail = [], sources: [source] = [] } = clues ?? {}
  const rows = trail.flatMap((view) => view.rows)
  const shown = shownTrail(trail).flatMap((view) => view.rows)
  const distanceUs = ({ timeUs }: { timeUs: number }): number => Math.abs(timeUs - (source?.timeUs ?? 0))
  const [ofSource] = rows
    .filter(({ node, stack = [] }) => node === source?.node && stackText(stack) === stackText(source.stack))
    .filter((row) => source?.type !== 'message' || ('peer' in row && row.peer === source.to))
    .sort((a, b) => distanceUs(a) - distanceUs(b))
  const decisive = ofSource ?? trail.find(({ type }) => type === 'rule')?.rows.at(-1) ?? rows.at(-1)
  return rows.map((row, at) => ({
    section,
    timeUs: row.timeUs,
    node: row.node,
    text: shown[at]?.text ?? '',
    messageId: shown[at]?.messageId,
    stack: row.stack,
    frame: decisiveIn(row.stack ?? [], row.type !== 'sent' && row.type !== 'response'),
    isDecisive: row === decisive,
  }))
}
