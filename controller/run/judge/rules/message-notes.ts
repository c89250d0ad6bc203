/** Says which rules the audit of messages could not check in a run, and why. */

import { masked } from '../../../../cluster/base/secrets.ts'
import { messageRules } from '../../../../cluster/interfaces/audit-settings.ts'
import type { BlindSpot } from '../../../../cluster/messages/audit/advice/blind-spots.ts'
import type { MessageAuditResult } from '../../../../cluster/messages/audit/audit.ts'
import { moment } from '../../../../results/format/figures.ts'
import type { AuditCoverage, AuditLimit } from '../../../../results/store/outcome.ts'

export function coverageOf(result: MessageAuditResult): AuditCoverage {
  const { mapping, messages, reached, skipped, understood } = result
  const ofSkipped = skipped && {
    why: 'the definition has `audit.skip`',
    advice: 'Remove the rules that the store promises',
    rules: skipped,
    weakened: [],
  }
  const switchedOff: readonly BlindSpot[] = [...result.switchedOff, ...(ofSkipped ? [ofSkipped] : [])]
  const limits = switchedOff.map(limitOf)
  return {
    messages,
    understood,
    mapping,
    ...(reached && { reached }),
    uncheckedRules: switchedOff.flatMap(({ fromUs = 0, rules }) => (fromUs > 0 ? [] : rules)),
    weakenedRules: [...new Set(switchedOff.flatMap(({ toUs, weakened }) => (toUs === undefined ? weakened : [])))],
    blindSpots: limits.map(({ note }) => note),
    ...(limits.length > 0 && { limits }),
  }
}

/** The corrections of the definition that matched nothing, and the rules that were not checked in full. */
export function auditNotes({ switchedOff, understood, unseenRoles }: MessageAuditResult): string[] {
  const unseen = unseenRoles.map((role) => `no message of Raft had the field that audit.fields.${role} names`)
  const [line, again] = switchedOff.flatMap((spot) => spot.line ?? [])
  const notes = switchedOff.map((spot) => textOf(spot, periodOf(spot)))
  // Several notes quote the same line, so it is printed once.
  const joined = again && [
    ...switchedOff.map((spot) =>
      textOf(spot.lead ? { ...spot, advice: `${spot.lead} the line below` } : spot, periodOf(spot)),
    ),
    masked(
      `a definition has only one \`audit\`, so this line has all its settings. Remove those that do not apply: ${line}`,
    ),
  ]
  return [...(understood > 0 ? unseen : []), ...(joined || notes)]
}

function periodOf({ fromUs = 0, toUs }: BlindSpot): string {
  if (fromUs <= 0) return ''
  return toUs === undefined ? `from ${moment(fromUs)} on, ` : `between ${moment(fromUs)} and ${moment(toUs)}, `
}

/** The summary of a campaign counts the runs with the same note, so it has no times and no nodes. */
function limitOf(spot: BlindSpot): AuditLimit {
  const { advice, commonWhy: why = spot.why, fromUs = 0, toUs } = spot
  const common = { ...spot, why }
  if (fromUs > 0) return { note: textOf(common, toUs === undefined ? 'from some moment on, ' : 'for some time, ') }
  return { note: textOf(common, ''), why: masked(why), ...(advice && { advice: masked(advice) }) }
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
