/** The only source of the seeds that the user does not give. Each function returns the part after the seed's prefix. */
import { randomInt, randomUUID } from 'node:crypto'

export const seedSource = {
  ofRun: (): number => randomInt(1_000_000_000),

  ofTry: (): string => randomUUID().slice(0, 13),

  /** 20260131412340 on 31 January 2026 (UTC), 41,234 s after midnight. A later campaign begins with a higher seed. */
  ofCampaign(): number {
    const now = new Date()
    const day = Number(now.toISOString().slice(0, 10).replaceAll('-', ''))
    return day * 1e6 + Math.floor((now.getTime() % 86_400_000) / 100)
  },

  /** A later night begins beyond the last seed of this one, unless this one ran 1,000 seeds a second. */
  ofSimulatedNight: (): number => Date.now(),
}
