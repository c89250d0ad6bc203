/** Converts a plan, wherever it is stored or given. Version 1 had the fields of today's three groups at its top level. */

import { isObject } from '../../../cluster/base/schema.ts'

type Fields = Readonly<Record<string, unknown>>

/** Returns any other value unchanged. The fields of the result are not checked yet. */
export function migratedPlan<Stored>(stored: Stored): Stored {
  return isObject(stored) && stored.plan === 1 ? (fromVersion1(stored) as Stored) : stored
}

/** The layout from which the ledger's ids are hashed. It has only those parts of the end that an id depends on. */
export function asVersion1(plan: object): Fields {
  const { retries, end, planning, ...others }: Fields = { ...plan }
  const { atBrokenRule, hasBriefWaits, hasOpenPace, recovery } = fieldsOf(end)
  return {
    ...others,
    ...fieldsOf(retries),
    ...fieldsOf(planning),
    plan: 1,
    endsAtBrokenRule: atBrokenRule === 'heal' ? true : atBrokenRule === 'go on' ? false : undefined,
    hasOpenRecovery: recovery === undefined ? undefined : true,
    hasOpenPace,
    hasBriefWaits,
  }
}

function fromVersion1(stored: Fields): Fields {
  const { prefersLeader, repeatShare, sessionTtl, ...withoutClients } = stored
  const { hasDrawnFaults, leftOut, openSettings, without, ...withoutPlanning } = withoutClients
  const { endsAtBrokenRule, endsAtViolation, endsSoonAfter, ...withoutEnds } = withoutPlanning
  const { hasBriefWaits, hasOpenPace, hasOpenRecovery, hurriesAfterCrash, overtimeMs, ...others } = withoutEnds
  return {
    ...others,
    plan: 2,
    ...group('retries', { prefersLeader, repeatShare, sessionTtl }),
    ...group('planning', { hasDrawnFaults, leftOut, openSettings, without }),
    ...group('end', {
      atViolation: endsSoonAfter ? 'hurry' : endsAtViolation ? 'heal' : undefined,
      atBrokenRule: atBrokenRuleOf(stored),
      overtimeMs,
      recovery: hasOpenRecovery ? (hurriesAfterCrash ? 'open until crash' : 'open') : undefined,
      hasOpenPace,
      hasBriefWaits,
    }),
  }
}

function atBrokenRuleOf({ endsAtBrokenRule, endsSoonAfter }: Fields): string | undefined {
  if (endsAtBrokenRule) return 'heal'
  if (endsSoonAfter === 'any-failure') return 'heal soon'
  return endsAtBrokenRule === false ? 'go on' : undefined
}

function group(name: string, fields: Fields): Fields {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined)
  return present.length === 0 ? {} : { [name]: Object.fromEntries(present) }
}

function fieldsOf(value: unknown): Fields {
  return isObject(value) ? value : {}
}
