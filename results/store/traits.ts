/** The circumstances of an anomaly by which campaigns tell causes apart. */
import type { Fact, Origin } from './origin.ts'

/** Findings and known issues keep the names in `stored`, so these must never change. The most telling trait comes first. */
export const traits = {
  partitioned: { stored: 'the answering node had been cut off', shown: 'the node was partitioned from the majority' },
  'not-leader': { stored: 'the answering node did not lead', shown: 'the node was not the leader' },
  'new-leader': {
    stored: 'the answering node had just become the leader',
    shown: 'the node had just become the leader',
  },
  'before-faults': { stored: 'no fault had begun yet', shown: 'no fault had begun yet' },
  'no-faults': { stored: 'there were no faults', shown: 'there were no faults' },
} as const

export type Trait = keyof typeof traits

export function traitsOf({ facts }: Origin): Trait[] {
  return [...new Set(facts.flatMap((fact) => traitOf(fact) ?? []))]
}

function traitOf(fact: Fact): Trait | undefined {
  if (fact.type === 'outdated') return fact.cut && 'partitioned'
  if (fact.type === 'follower') return 'not-leader'
  if (fact.type === 'no-fault') return fact.hasLaterFaults ? 'before-faults' : 'no-faults'
  return fact.type === 'near' && fact.event.type === 'elected' ? 'new-leader' : undefined
}
