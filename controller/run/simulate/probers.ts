/** Where the probe of payloads starts its clusters, for each mode. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { type Prober, realProber } from '../payload-probe.ts'
import { Interrupted, trySamplesIsolated } from './isolated.ts'

const simulatedProber: Prober = {
  mode: 'sim',
  async trySamples(plan, samples, { parts, signal }) {
    const flags = parts?.system.runtimes.sim?.isolation?.flags ?? []
    try {
      return await trySamplesIsolated({ plan, flags }, samples, signal)
    } catch (error) {
      // The run itself reports an interrupt.
      if (error instanceof Interrupted) return []
      throw error
    }
  },
}

export const probers: Readonly<Record<Mode, Prober>> = { real: realProber, sim: simulatedProber }
