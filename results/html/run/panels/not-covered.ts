/** What the pass of one run leaves out. */

import { isDefinitionFile } from '../../../../cluster/systems/load.ts'
import { keptNamesText, unsyncedLoadText } from '../../../../nemesis/faults/node-faults.ts'
import { scenarioOf } from '../../../../nemesis/plan/fault-id.ts'
import { effectiveKinds, faultsOf } from '../../../../nemesis/plan/plan.ts'
import { plural } from '../../../format/figures.ts'
import { type Html, html } from '../../../format/html.ts'
import type { LoadedRun } from '../../../store/run.ts'
import { raceGapText } from '../../../text/race-gap.ts'

export function notCoveredList({ evidence, outcome, plan }: LoadedRun): Html | undefined {
  if (outcome?.outcome !== 'valid') return undefined
  const begun = evidence.flatMap(({ beganUs, planned }) => (beganUs === undefined ? [] : planned))
  const effective = effectiveKinds(evidence)
  const scenarios = plan.scenarios?.list.filter(({ steps }) => steps.some(({ step }) => step === 'begin')) ?? []
  const played = begun.map(({ id }) => scenarioOf(scenarios, id)?.name)
  const kinds = begun.map(({ fault }) => fault)
  const planned = [...faultsOf(plan), ...evidence.map((each) => each.planned)]
  const lists = {
    'Faults that were planned, but never began': planned.flatMap(({ fault }) => (kinds.includes(fault) ? [] : fault)),
    'Faults that began, but had no proven effect': kinds.filter((kind) => !effective.includes(kind)),
    'Scenarios that were planned, but never began': scenarios.flatMap(({ name }) =>
      played.includes(name) ? [] : name,
    ),
    'Rules of Raft that the audit did not check': outcome.audited?.uncheckedRules ?? [],
  }
  const items = Object.entries(lists).map(([title, names]) =>
    names.length === 0 ? undefined : html`<li>${title}: <b>${[...new Set(names)].sort().join(', ')}</b>.</li>`,
  )
  const undoesNames = begun.some(({ fault, target }) => fault === 'disk-step' && target.pick === 'names')
  const cutsAfterRestart = begun.some(({ target }) => target.failpoint && target.pick === 'kill')
  const hasCuts = effective.includes('power') && isDefinitionFile(plan.system.name)
  const ofCuts = hasCuts
    ? [...(undoesNames ? [] : [keptNamesText]), ...(cutsAfterRestart ? [] : [unsyncedLoadText])]
    : []
  const sentences = [...(outcome.hidesDataRaces ? [raceGapText] : []), ...ofCuts]
  return html`<h2>Not covered by this pass</h2><ul id="not-covered">${items}${sentences.map((text) => html`<li>${text}</li>`)}
<li>Only the workload ${plan.workload.name} ran, on ${plural(plan.system.nodes, 'node')}. ${effective.length === 0 ? 'No fault took effect' : `Only these faults took effect: ${effective.join(', ')}`}.</li></ul>`
}
