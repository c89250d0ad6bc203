/** Words the experiments that show what a failure needs. */

import { payloadNouns } from '../../../cluster/interfaces/payloads.ts'
import { traitsOf } from '../../../nemesis/registry.ts'
import { plural } from '../../format/figures.ts'
import type { Experiment, ReproducerFacts } from '../../store/experiments.ts'

/** One sentence for each experiment, without its subject: `needs a power cut; passed 12 of 12 tries with a kill instead`. */
export function experimentSentences(experiments: readonly Experiment[]): string[] {
  return experiments.map((experiment) => {
    const { hits, tries, isNeeded, keptIn } = experiment
    const kept = keptIn === undefined ? '' : `, such as ${keptIn}`
    const all = plural(tries, 'try', 'tries')
    if (hits > 0) return `${hits === tries ? 'fails' : 'can fail'} ${conditionOf(experiment)}: ${hits} of ${all}${kept}`
    const { needed, how } = needOf(experiment)
    return `${isNeeded ? 'needs' : 'may need'} ${needed}; passed ${tries} of ${all} ${how}`
  })
}

export const experimentsHeading = 'What the failure needs'

/** The sentences of a reproducer's report. There are none for another run. */
export function reproducerLines(facts: ReproducerFacts | undefined): string[] {
  if (facts === undefined) return []
  const { branch, hits, keepsSeed, tries, experiments } = facts
  return [
    ...(tries > 0
      ? [`This plan failed in ${hits} of ${plural(tries, 'try', 'tries')}${keepsSeed ? '' : ' with new seeds'}.`]
      : []),
    ...(branch
      ? [
          `With the start of this run kept, it failed in ${branch.rate.hits} of ${plural(branch.rate.tries, 'try', 'tries')}.`,
        ]
      : []),
    ...experimentSentences(experiments).map((sentence) => `It ${sentence}.`),
  ]
}

function needOf(experiment: Experiment): { readonly needed: string; readonly how: string } {
  if (experiment.type === 'without-payloads')
    return {
      needed: payloadNouns[experiment.kind],
      how: experiment.kind === 'letters' ? 'with numbers' : 'without them',
    }
  return {
    needed: experiment.type === 'no-faults' ? 'a fault' : nounOf(experiment.fault),
    how: experiment.type === 'instead' ? `with ${nounOf(experiment.replacement)} instead` : 'without one',
  }
}

function conditionOf(experiment: Experiment): string {
  if (experiment.type === 'without-payloads')
    return experiment.kind === 'letters'
      ? 'with numbers instead of payloads'
      : `without ${payloadNouns[experiment.kind]}`
  if (experiment.type === 'no-faults') return 'without any fault'
  if (experiment.type === 'without') return `without ${nounOf(experiment.fault)}`
  return `with ${nounOf(experiment.replacement)} instead of ${nounOf(experiment.fault)}`
}

function nounOf(fault: string): string {
  return traitsOf(fault).noun ?? `the fault ${fault}`
}
