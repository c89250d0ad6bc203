/** Judges whether the nodes caught up while they had neither faults nor requests. Without a promise, that gives only hints. */
import type { Idleness } from '../../../../nemesis/plan/liveness-check.ts'
import { duration, moment } from '../../../../results/format/figures.ts'
import { anomalyFailure } from '../../../../results/store/failure.ts'
import type { Failure, Warning } from '../../../../results/store/outcome.ts'
import type { Promising } from './exemptions.ts'
import type { RunPeriods } from './periods.ts'

export function judgeIdleLag({ idle }: RunPeriods, { promises = {} }: Promising): (Failure | Warning)[] {
  const lagging = idle.find(({ wiped }) => wiped) ?? idle.find(({ behind }) => behind.length > 0)
  if (lagging === undefined) return []
  const { behind, wiped } = lagging
  const who = wiped === undefined ? 'some nodes' : `${wiped}, which had returned without its data,`
  const sentence = `${idleText(lagging)}, and ${who} had still not caught up (${behind.join('; ')}).`
  if (!promises.catchesUpIdle && wiped === undefined)
    return [{ kind: 'idle-lag', sentence, excuse: 'the definition has no `promises: { catchesUpIdle: true }`' }]
  const guarantee = `${wiped === undefined ? 'all members catch' : 'an empty member catches'} up without further requests`
  return [
    anomalyFailure({ key: '', class: 'idle lag', sentence, core: [], guarantee, confirmed: false }, [lagging.toUs]),
  ]
}

function idleText({ fromUs, toUs }: Idleness): string {
  return `The cluster was idle for ${duration(toUs - fromUs)} from ${moment(fromUs)} on`
}
