/** Where to look for the mistake behind a failure. Unlike its facts, this may be beside the point. */
import type { QuotedLine, Reading } from '../../cluster/interfaces/system.ts'
import { ruleNamed } from '../../cluster/messages/audit/rules/rules.ts'
import type { Clues } from '../store/clues.ts'

interface Advised {
  readonly clues: Clues | undefined
  /** The rule that the failure consists in. */
  readonly rule: string | undefined
  readonly readings: readonly Reading[] | undefined
}

const hintsAtMost = 2

export function adviceOf(advised: Advised): string[] {
  const view = advised.clues?.trail?.find((each) => each.type === 'rule')
  const name = view?.rule ?? advised.rule
  const mistakes = ruleNamed(name)?.mistakes
  return [...hintsOf(advised), ...(mistakes ? [`Usual mistakes behind ${name} (docs/audit.md): ${mistakes}.`] : [])]
}

/** The hints whose messages belong to the failure: those of its trail, and those of its stall. */
function hintsOf({ clues, readings = [] }: Advised): string[] {
  const { standstill, trail = [] } = clues ?? {}
  const shown = trail.flatMap(({ rows }) => rows.flatMap((row) => ('messageId' in row ? row.messageId : [])))
  const stalled = standstill ? [...standstill.senders, ...standstill.receivers] : []
  const isOwn = ({ messageId = -1, node, timeUs, to = node }: QuotedLine): boolean =>
    shown.includes(messageId) || (timeUs >= (standstill?.fromUs ?? 0) && stalled.includes(node) && stalled.includes(to))
  // The last message of a hint is the suspicious one.
  return readings
    .filter(({ lines }) => lines.slice(-1).some(isOwn))
    .slice(0, hintsAtMost)
    .map(({ sentence }) => `Hint: ${sentence}.`)
}
