/** Compares the plays of a run with the situations that its messages have shown. */
import { type SeenSituation, type Situation, situationTexts } from '../../../cluster/messages/raft/situations.ts'
import { parseFaultId, scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import type { FaultEvidence, Plan } from '../../../nemesis/plan/plan.ts'
import { plural } from '../../format/figures.ts'

/** By the id of a play: whether the messages showed the situation of its scenario. */
export type ShownPlays = Readonly<Record<string, boolean>>

/** The scenarios that exist for one situation. The aim of the others is a fault, or a message that they hold. */
export const scenarioAims: ReadonlyMap<string, Situation> = new Map([
  ['after-vote', 'second-candidate'],
  ['forgotten-vote', 'second-candidate'],
  ['own-vote', 'rival-candidate'],
  ['split-vote', 'late-candidate'],
  ['shorter-log', 'shorter-log'],
  ['longer-log', 'longer-log'],
  ['late-vote', 'old-vote'],
  ['late-append', 'overtaken-append'],
  ['old-append', 'old-append'],
  ['late-ack', 'deposed-ack'],
  ['second-term', 'old-ack'],
  ['re-election', 're-election'],
  ['figure-8', 'contested-entry'],
  ['quiet-failover', 'uncommitted-entries'],
])

export function shownPlays(plan: Plan, evidence: readonly FaultEvidence[], seen: readonly SeenSituation[]): ShownPlays {
  return Object.fromEntries(
    aimedPlays(plan, evidence).map(({ aim, faults, id }) => {
      const fromUs = Math.min(...faults.map(({ beganUs = Infinity }) => beganUs))
      const toUs = Math.max(
        ...faults.flatMap(({ beganUs, endedUs = Infinity }) => (beganUs === undefined ? [] : endedUs)),
      )
      return [id, seen.some(({ name, timeUs }) => name === aim && fromUs <= timeUs && timeUs <= toUs)]
    }),
  )
}

export function missedAimText(aim: Situation): string {
  return `the messages did not show ${situationTexts[aim]}`
}

/** Names the scenarios that missed their aim in each play. `shown` is absent if the messages were not understood. */
export function aimNotes(plan: Plan, evidence: readonly FaultEvidence[], shown: ShownPlays | undefined): string[] {
  const byName = Map.groupBy(aimedPlays(plan, evidence), ({ name }) => name)
  if (shown === undefined && byName.size > 0)
    return [`the messages were not understood well enough to confirm the effect of ${[...byName.keys()].join(', ')}`]
  return [...byName].flatMap(([name, plays]) =>
    plays[0] === undefined || plays.some(({ id }) => shown?.[id])
      ? []
      : `the scenario ${name} had no effect in ${plural(plays.length, 'attempt')}: ${missedAimText(plays[0].aim)}`,
  )
}

interface AimedPlay {
  readonly id: string
  readonly name: string
  readonly aim: Situation
  readonly faults: readonly FaultEvidence[]
}

function aimedPlays({ scenarios }: Plan, evidence: readonly FaultEvidence[]): AimedPlay[] {
  return [...Map.groupBy(evidence, ({ planned }) => parseFaultId(planned.id).play)].flatMap(([id, faults]) => {
    const { name = '', isCutShort } = scenarioOf(scenarios?.list ?? [], id) ?? {}
    const aim = scenarioAims.get(name)
    return aim === undefined || isCutShort ? [] : { id, name, aim, faults }
  })
}
