/** Recommends the settings that fit a slow failover. */

import type { RunSettings } from '../../../cluster/base/settings.ts'
import { advice } from '../../../cluster/definitions/clients/advice.ts'
import type { SystemKind } from '../../../cluster/interfaces/system-kind.ts'
import { defaults } from '../../planning/inputs/options.ts'
import type { Failover } from '../../run/probe/failover.ts'
import type { Checklist } from './checklist.ts'

/** The default faults last 1 to 4 s, and several of them outlast a failover below this time. */
const slowFailoverMs = 3000

type Pace = Pick<RunSettings, 'faultLengthMs' | 'calmMs' | 'recoveryMs' | 'timeLimitS' | 'prefersLeader'>

/**
 * The settings that must change, compared with those of the definition. A fault should outlast a failover, so that the new
 * leader serves requests while the old one is still away. After it, the cluster needs time to restart a node or to elect
 * again.
 */
export function fittingPace({ hasOneWriter, ms }: Failover, preset: RunSettings): Pace {
  if (ms <= Math.max(slowFailoverMs, preset.faultLengthMs ?? 0)) return {}
  const failoverS = Math.ceil(ms / 1000)
  const [calmMs, recoveryMs, timeLimitS] = [1000 * failoverS, 6000 * failoverS, 12 * failoverS]
  return {
    faultLengthMs: 2000 * failoverS,
    ...(calmMs > (preset.calmMs ?? 0) && { calmMs }),
    ...(recoveryMs > (preset.recoveryMs ?? defaults.recoveryMs) && { recoveryMs }),
    ...(timeLimitS > (preset.timeLimitS ?? defaults.durationMs / 1000) && { timeLimitS }),
    ...(hasOneWriter && !preset.prefersLeader && { prefersLeader: true }),
  }
}

/** Prints the settings as a line for YAML or TypeScript. */
export function recommend(checklist: Checklist, pace: Pace, kind: Pick<SystemKind, 'written'> = {}): void {
  if (Object.keys(pace).length > 0)
    checklist.advise(`faults would end before a failover. ${advice.defaults(kind, pace)}`)
}
