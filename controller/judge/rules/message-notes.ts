/** Says which rules the audit of messages could not check in a run, and why. */
import type { MessageAuditResult } from '../../../cluster/audit/messages/audit.ts'
import { messageRules } from '../../../cluster/system/audit-settings.ts'
import { moment, plural } from '../../../results/report/figures.ts'
import type { AuditCoverage } from '../../../results/store/outcome.ts'

export function coverageOf({ mapping, messages, understood, switchedOff }: MessageAuditResult): AuditCoverage {
  return {
    messages,
    understood,
    mapping,
    uncheckedRules: switchedOff.flatMap(({ fromUs = 0, rules }) => (fromUs > 0 ? [] : rules)),
  }
}

export function auditNotes(result: MessageAuditResult): string[] {
  const { messages, understood } = result
  if (messages === 0) return ['no message between the nodes was recorded, so none was audited']
  if (understood === 0)
    return [
      `the audit understood none of ${plural(messages, 'message')} between the nodes. \`check-system\` shows them`,
    ]
  return mappingNotes(result)
}

/** The corrections of the definition that matched nothing, and the rules that were switched off. */
export function mappingNotes({ switchedOff, unseenRoles }: MessageAuditResult): string[] {
  const unseen = unseenRoles.map((role) => `no message of Raft had the field that audit.fields.${role} names`)
  const off = switchedOff.map(({ fromUs, rules, why }) => {
    const which = rules.length === messageRules.length ? 'any rule' : rules.join(', ')
    const when = fromUs === undefined || fromUs < 0 ? '' : `from ${moment(fromUs)} on, `
    return `${when}the audit of messages did not check ${which}, because ${why}`
  })
  return [...unseen, ...off]
}
