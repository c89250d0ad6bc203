/** The step of `check-system` that shows how the messages between the nodes were read, or suggests `protocol: raft`. */

import { advice } from '../../../cluster/definitions/clients/advice.ts'
import { messageKinds } from '../../../cluster/interfaces/audit-settings.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import type { MessageAudit } from '../../../cluster/messages/audit/audit.ts'
import { quoteOf } from '../../../cluster/messages/audit/quote.ts'
import type { KindSummary } from '../../../cluster/messages/raft/reader.ts'
import { count, plural } from '../../../results/format/figures.ts'
import { visible } from '../../../results/format/html.ts'
import { auditNotes } from '../../run/judge/rules/message-notes.ts'

/** A line that has passed, or else advice. A run reports a broken rule, so it does not fail the check. */
export interface Verdict {
  readonly works: boolean
  readonly text: string
}

const lackingProto =
  'the nodes use gRPC between them, and the definition lacks the .proto file of that service. To decode their messages, add `messages: { proto: FILE.proto }`'

export function judgeMessages(
  audit: MessageAudit,
  kind: Pick<SystemKind, 'protocol' | 'audit' | 'written'>,
): Verdict[] {
  // This command has no main phase, so all its times lie before the start, and none is printed.
  const result = audit.result(Number.POSITIVE_INFINITY)
  const { broken, messages, understood } = result
  const kinds = audit.reader.summary().toSorted((a, b) => messageKinds.indexOf(a.kind) - messageKinds.indexOf(b.kind))
  const has = (wanted: string): boolean => kinds.some((each) => each.kind === wanted)
  if (kind.protocol === undefined) {
    const gap = result.switchedOff.find(({ lacksProto }) => lacksProto)
    if (gap) return [{ works: false, text: lackingProto }]
    const text = `the messages between the nodes look like Raft, whose rules each run can check. ${advice.raft(kind)}`
    return has('vote') && has('append') ? [{ works: true, text }] : []
  }
  if (kind.audit === false) return []
  const notes = auditNotes(result).map((text) => ({ works: false, text: visible(text) }))
  if (understood === 0 && kinds.every(({ example }) => example.body === undefined)) return notes
  const share = `${count(understood)} of ${plural(messages, 'message')} between the nodes were read as Raft`
  const isKnown = kinds.some(({ example }) => example.library)
  const remedy = isKnown
    ? 'faultline knows their library'
    : 'If a kind or a field is wrong or missing, correct it with `audit` (docs/audit.md)'
  return [
    { works: understood > 0, text: [`${share}. ${remedy}:`, ...kinds.map(rowOf)].join('\n') },
    ...notes,
    ...broken.map(({ rule, sentence }) => ({
      works: false,
      text: `${sentence}. If the messages were read correctly, that breaks the rule ${rule}, and a run will report it`,
    })),
  ]
}

/** `append  1,200  term, prevIndex: prev_log_index`, and an example. */
function rowOf({ kind, count: all, fields, example }: KindSummary): string {
  const roles = Object.entries(fields).map(([role, path]) => (role === path ? role : `${role}: ${path}`))
  const head = `    ${kind.padEnd(15)} ${count(all).padStart(6)}  `
  const lines = [...(roles.length > 0 ? [roles.join(', ')] : []), `e.g. ${quoteOf(example).text || '(no body)'}`]
  return `${head}${lines.map(visible).join(`\n${' '.repeat(head.length)}`)}`
}
