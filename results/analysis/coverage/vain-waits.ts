/** Names the steps of a scenario that waited in vain. */
import { heldMessages } from '../../../cluster/interfaces/hold.ts'
import { type AwaitingStep, type BeginStep, isAwaiting, type Step } from '../../../nemesis/plan/scenario.ts'
import { plural } from '../../format/figures.ts'

/** One clause for each index, such as `step 9 (held) waited in vain for the granted vote`. */
export function vainWaitsIn(steps: readonly Step[], indexes: readonly number[] = []): string[] {
  const begins = steps.filter((step) => step.step === 'begin')
  return indexes.flatMap((at) => {
    const step = steps[at]
    if (step === undefined || !isAwaiting(step)) return []
    return `${step.source ?? `step ${at + 1} (${step.step})`} waited in vain for ${awaitedBy(step, begins)}`
  })
}

function awaitedBy(step: AwaitingStep, begins: readonly BeginStep[]): string {
  switch (step.step) {
    case 'held':
      return caughtBy(begins.find(({ as }) => as === step.fault))
    case 'struck':
      return 'a node to reach its failpoint'
    case 'finish':
      return 'the change of members'
    case 'ready':
      return 'the nodes to restart'
    case 'election':
      return step.outside.length === 0 ? 'a leader' : 'a chosen node to win an election'
    case 'failover':
      return 'another leader to acknowledge a write'
    case 'writes':
    case 'fill':
      return plural(step.count, 'acknowledged write')
  }
}

function caughtBy(begin: BeginStep | undefined): string {
  const [, message] = Object.entries(heldMessages).find(([name]) => name === begin?.target.pick) ?? []
  return begin?.fault === 'hold' && message ? `the ${message}` : 'its fault to strike'
}
