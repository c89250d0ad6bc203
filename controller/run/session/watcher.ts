/** Chooses the monitor that checks the history during a run, for `--fail-fast` and for plans that end at a violation. */
import { HistoryError, type HistoryEvent } from 'porcupine-ts/base'
import { modelNamed, traitsOf } from 'porcupine-ts/models'
import { HistoryMonitor, LogMonitor } from 'porcupine-ts/monitor'
import { setting, UsageError } from '../../../cluster/base/usage.ts'
import { faultsOf, type Plan } from '../../../nemesis/plan/plan.ts'
import type { NamedModel } from '../../../workloads/checking/op.ts'
import { guaranteeOf, keyValueModelOf } from '../../../workloads/definition/guarantee.ts'
import { WorkloadError } from '../../../workloads/definition/guard.ts'
import type { Workload } from '../../../workloads/definition/workload.ts'
import type { Alarm } from '../judge/session-result.ts'

/** Times are in µs. */
export interface Watcher {
  observe(event: HistoryEvent): Alarm | undefined
  advance(timeUs: number): Alarm | undefined
}

/** Throws a `UsageError` if the run is to freeze at an anomaly, and its workload has no monitor. */
export function requireWatcher(workload: Workload, plan: Plan): void {
  if (plan.end?.atViolation !== 'freeze' || watcherIfAny(workload, plan)) return
  throw new UsageError({
    given: [setting('fail-fast'), ` with the workload '${workload.name}'`],
    expected: 'a workload for a key-value store or a log, which shows anomalies during the run',
    type: ['the command without ', setting('fail-fast')],
  })
}

export function watcherIfAny(workload: Workload, plan: Plan): Watcher | undefined {
  const name = keyValueModelOf(workload)
  if (name !== undefined) return untilMalformed(new HistoryMonitor(modelNamed(name)))
  const faults = faultsOf(plan).map(({ fault }) => fault)
  const { model } = guaranteeOf(workload, plan.workload.options, { faults })
  return model && traitsOf(model.name).monitor === 'log' ? logWatcher(model) : undefined
}

function logWatcher({ adapt = (event) => event, logRules }: NamedModel): Watcher {
  const monitor = new LogMonitor(logRules)
  return untilMalformed({ observe: (event) => monitor.observe(adapt(event)), advance: () => monitor.advance() })
}

/** A malformed result stops the monitor. The check after the run reports it. */
function untilMalformed(watcher: Watcher): Watcher {
  let monitor: Watcher | undefined = watcher
  const attempt = (call: () => Alarm | undefined) => {
    try {
      return call()
    } catch (error) {
      if (!(error instanceof HistoryError || error instanceof WorkloadError)) throw error
      monitor = undefined
      return undefined
    }
  }
  return {
    observe: (event) => attempt(() => monitor?.observe(event)),
    advance: (timeUs) => attempt(() => monitor?.advance(timeUs)),
  }
}
