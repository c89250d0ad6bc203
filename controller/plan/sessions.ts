/** Which runs of a campaign have clients that use sessions and retry. */
import { seededRandom } from '../../cluster/random.ts'
import type { KnownBug } from '../../cluster/settings.ts'
import { bugs } from '../../cluster/systems/raft-kv.ts'
import { defaults, type PlanOptions } from './draw-plan.ts'
import { systemNamed } from './parts.ts'

const share = 0.25
/** With the small values, sessions expire during a failover. */
const ttls = [10, 20, 50, 1000]

/**
 * Draws `--sessions` for a seed, unless it is given or the bug sets it. The result becomes an option of the run and so a
 * part of its repeat command: a command without that option keeps its plan.
 */
export function withDrawnSessions<Options extends Omit<PlanOptions, 'seed'>>(options: Options, seed: string): Options {
  const known: Readonly<Record<string, KnownBug>> = bugs
  const isSet = (options.sessionTtl ?? known[options.bug ?? '']?.sessionTtl) !== undefined
  if (isSet || !systemNamed(options.system ?? defaults.system, options.inline).hasSessions) return options
  const random = seededRandom(seed).fork('sessions')
  return random.chance(share) ? { ...options, sessionTtl: random.pick(ttls) } : options
}
