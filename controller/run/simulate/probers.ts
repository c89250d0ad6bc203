/** Where experiments start their clusters, for each mode. */
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { noFacts } from '../probe/facts.ts'
import { type Prober, realProber } from '../probe-cluster.ts'
import { Interrupted, takeSimulator } from './simulator.ts'

const simulatedProber: Prober = {
  mode: 'sim',
  async run(experiment, { parts, signal } = {}) {
    const kind = parts?.system ?? systemNamed(experiment.plan.system.name)
    const simulator = takeSimulator(kind.runtimes.sim?.isolation?.flags ?? [], experiment)
    try {
      const result = await simulator.runExperiment(experiment, { signal })
      simulator.release()
      return result
    } catch (error) {
      // The run itself reports an interrupt.
      if (error instanceof Interrupted) return noFacts
      throw error
    }
  },
}

export const probers: Readonly<Record<Mode, Prober>> = { real: realProber, sim: simulatedProber }
