/** Says which rules the audit of messages could not check in a run, and why. */
import type { MessageAuditResult } from '../../../cluster/audit/messages/audit.ts'
import type { BlindSpot } from '../../../cluster/audit/messages/doubts/blind-spots.ts'
import { masked } from '../../../cluster/base/secrets.ts'
import { messageRules } from '../../../cluster/system/audit-settings.ts'
import { moment } from '../../../results/report/figures.ts'
import type { AuditCoverage } from '../../../results/store/outcome.ts'

export function coverageOf({ mapping, messages, reached, understood, switchedOff }: MessageAuditResult): AuditCoverage {
  return {
    messages,
    understood,
    mapping,
    ...(reached && { reached }),
    uncheckedRules: switchedOff.flatMap(({ fromUs = 0, rules }) => (fromUs > 0 ? [] : rules)),
    weakenedRules: [...new Set(switchedOff.flatMap(({ weakened }) => weakened))],
    blindSpots: switchedOff.map((spot) => textOf(spot, (spot.fromUs ?? 0) > 0 ? 'from some moment on, ' : '')),
  }
}

/** The corrections of the definition that matched nothing, and the rules that were not checked in full. */
export function auditNotes({ switchedOff, understood, unseenRoles }: MessageAuditResult): string[] {
  const unseen = unseenRoles.map((role) => `no message of Raft had the field that audit.fields.${role} names`)
  const when = ({ fromUs = 0 }: BlindSpot): string => (fromUs > 0 ? `from ${moment(fromUs)} on, ` : '')
  return [...(understood > 0 ? unseen : []), ...switchedOff.map((spot) => textOf(spot, when(spot)))]
}

/** The reason and the remedy come before the names of the rules, as a terminal may cut off that long list. */
function textOf({ advice, rules, weakened, why }: BlindSpot, when: string): string {
  const reason = `because ${why}${advice ? `. ${advice}` : ''}`
  if (rules.length === messageRules.length)
    return masked(`${when}the audit of messages did not check any rule, ${reason}`)
  const effects = [
    rules.length === 0 ? [] : `did not check ${rules.join(', ')}`,
    weakened.length === 0
      ? []
      : `checked only a part of ${weakened.length === messageRules.length ? 'each rule' : weakened.join(', ')}`,
  ]
  return masked(`${when}the audit of messages was limited, ${reason}. The audit ${effects.flat().join(', and ')}`)
}
