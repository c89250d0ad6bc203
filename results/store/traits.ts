/** The circumstances of an anomaly by which campaigns tell causes apart. */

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
