/** Words the faults of a plan as a few steps that a person can follow. */
import { heldMessages, holdText } from '../../../cluster/interfaces/hold.ts'
import { holdOf, isHold } from '../../../nemesis/faults/hold-fault.ts'
import { scenarioOf } from '../../../nemesis/plan/fault-id.ts'
import { type FaultEvidence, type Plan, type PlannedFault, payloadsOf } from '../../../nemesis/plan/plan.ts'
import type { ChooseStep, PlannedScenario, Scenarios, Step } from '../../../nemesis/plan/scenario.ts'
import { plural } from '../../format/figures.ts'
import { livenessCheckStep } from './liveness-checks.ts'

export interface Steps {
  /** What the clients do, and how the steps repeat. */
  readonly introduction: string
  readonly steps: readonly string[]
}

/** Of a longer plan, only the last ones before the failure are shown. */
const most = { scenarios: 2, faults: 6 }

/** `begun` are the faults that had begun when the run failed. Default: the plan's first ones. */
export function stepsOf(plan: Plan, begun?: readonly FaultEvidence[]): Steps {
  const { clients, durationMs, system, workload, scenarios } = plan
  const values = payloadsOf(plan) ? ' and payloads' : ''
  const length = scenarios?.endsMain ? '' : ` for ${seconds(durationMs)}`
  const setup = `On ${plural(system.nodes, 'node')}, run the workload ${workload.name} with ${plural(clients, 'client')}${values}${length}.`
  const ids = begun?.toSorted((a, b) => (a.beganUs ?? 0) - (b.beganUs ?? 0)).map(({ planned }) => planned.id)
  const faults = lastOf(plan.faults, ids, most.faults)
  const played = ids?.map((id) => scenarioOf(scenarios?.list ?? [], id)?.id ?? id)
  const list = lastOf(scenarios?.list ?? [], played, most.scenarios)
  const checkSteps = ({ examination: livenessCheck }: Pick<Plan, 'examination'>): string[] =>
    livenessCheck ? [livenessCheckStep(livenessCheck)] : []
  const repeats = list.length > 0 && !scenarios?.playsOnce
  const steps = [
    ...checkSteps(plan).map((step) => (repeats ? `Only the first time: ${step}` : step)),
    ...faults.flatMap((fault) => [timedStep(fault), ...checkSteps(fault)]),
    ...list.flatMap((scenario) =>
      scenarios ? [...scenarioSteps(scenario, scenarios, system.nodes), ...checkSteps(scenario)] : [],
    ),
  ]
  const isPart = faults.length < plan.faults.length || list.length < (scenarios?.list.length ?? 0)
  const how = isPart
    ? `The plan has more faults than these, which came ${begun ? 'last before the failure' : 'first'}:`
    : `Meanwhile, ${repeats ? 'repeat' : 'take'} these steps:`
  return { introduction: `${setup} ${steps.length === 0 ? 'No fault is needed.' : how}`, steps }
}

function lastOf<Item extends { id: string }>(
  all: readonly Item[],
  ids: readonly string[] | undefined,
  count: number,
): readonly Item[] {
  if (all.length <= count || ids === undefined) return all.slice(0, count)
  const latestFirst = [...new Set(ids.toReversed())].flatMap((id) => all.find((each) => each.id === id) ?? [])
  return latestFirst.slice(0, count).reverse()
}

function timedStep({ begin, fault, forMs, target }: PlannedFault): string {
  const when =
    'atMs' in begin
      ? `At ${seconds(begin.atMs)}`
      : `${seconds(begin.afterMs)} after the event ${begin.on}, from ${seconds(begin.notBeforeMs)} on`
  const places = { on: target.nodes?.join(', '), from: target.from?.join(', ') }
  return `${when}, for ${seconds(forMs)}: ${actionText({ fault, target }, places, false)}.`
}

/** A step ends with a wait, or with several. Chosen nodes are called A, B and so on. */
function scenarioSteps({ steps }: PlannedScenario, { failoverMs }: Scenarios, nodes: number): string[] {
  const labels = steps.flatMap((step) => (step.step === 'choose' ? step.as : []))
  const nameOf = (label: string): string => String.fromCharCode(65 + (labels.indexOf(label) % 26))
  const action = (step: Step | undefined, isEnd: boolean): string =>
    step?.step === 'begin'
      ? actionText(step, { on: step.on && nameOf(step.on), from: step.from && nameOf(step.from) }, isEnd)
      : ''
  const begunAs = (name: string): Step | undefined => steps.find((each) => each.step === 'begin' && each.as === name)
  const outside = (others: readonly string[]): string =>
    others.length === 0 ? '' : ` outside ${others.map(nameOf).join(' and ')}`
  const sentence = (step: Step): string => {
    if (step.step === 'choose') return `Let ${nameOf(step.as)} be ${chosenText(step, nodes)}${outside(step.outside)}.`
    if (step.step === 'begin') return `${action(step, false)}.`
    if (step.step === 'end') return `${action(begunAs(step.fault), true)}.`
    if (step.step === 'finish') return 'Wait until that change is complete.'
    if (step.step === 'wait')
      return `Wait about ${seconds(Math.max(step.failovers * failoverMs, step.atLeastMs ?? 0))}.`
    if (step.step === 'held') return `Wait for the ${heldText(begunAs(step.fault))}.`
    if (step.step === 'ready') return `Wait for the restart of ${nameOf(step.on)}.`
    if (step.step === 'write') return `Send ${plural(step.count, 'write')} to ${nameOf(step.on)}.`
    if (step.step === 'read') return `Read at ${nameOf(step.on)}.`
    if (!('outside' in step)) return step.step === 'silence' ? 'Stop the clients.' : 'Let the clients continue.'
    if (step.step === 'fill' && step.fault) return 'Write at the leader until the disk fault strikes.'
    if (step.step === 'fill' && step.snapshotOf)
      return `Write at the leader until ${nameOf(step.snapshotOf)} takes a snapshot.`
    if (step.step === 'fill') return `Write ${plural(step.count, 'value')} at the leader${outside(step.outside)}.`
    if (step.step === 'election') return `Wait for a leader${outside(step.outside)}.`
    return `Wait for ${plural(step.step === 'writes' ? step.count : 1, 'acknowledged write')}${outside(step.outside)}.`
  }
  const isAction = (step: Step | undefined): boolean =>
    ['choose', 'begin', 'end', 'silence', 'resume', 'write', 'read'].includes(step?.step ?? '')
  const groups: string[][] = []
  for (const [at, step] of steps.entries()) {
    if (at === 0 || (isAction(step) && !isAction(steps[at - 1]))) groups.push([])
    // The wait for several writes includes that for the first.
    if (step.step !== 'failover' || steps[at + 1]?.step !== 'writes') groups.at(-1)?.push(sentence(step))
  }
  groups.at(-1)?.push('End all faults.')
  return groups.map((sentences) => sentences.join(' '))
}

function heldText(step: Step | undefined): string {
  return step?.step === 'begin' && isHold(step)
    ? heldMessages[holdOf(step.target).message]
    : 'call that the fault strikes'
}

function chosenText({ role, count }: ChooseStep, nodes: number): string {
  if (count >= nodes) return 'all nodes'
  if (role === 'follower') return count === 1 ? 'a follower' : `${count} followers`
  return count === 1 ? 'the leader' : `the leader and ${plural(count - 1, 'follower')}`
}

/** How a fault on chosen nodes begins and ends. */
const verbs: Readonly<Record<string, readonly [string, string]>> = {
  partition: ['Isolate', 'Reconnect'],
  kill: ['Kill', 'Restart'],
  pause: ['Pause', 'Resume'],
  power: ['Cut the power of', 'Restart'],
}

/** `Isolate A from B`, `Restart A`, `Begin the fault weather:slow (leader)`. */
function actionText(
  { fault, target }: Pick<PlannedFault, 'fault' | 'target'>,
  { on, from }: { readonly on: string | undefined; readonly from: string | undefined },
  isEnd: boolean,
): string {
  const { pick, at } = target
  if (isHold({ fault, target }) && on !== undefined) {
    const hold = holdOf(target)
    if (!isEnd) return `Hold ${holdText(hold, on, from)}`
    return hold.extent === 'onward'
      ? `Release the messages of ${on}`
      : `Release each held ${heldMessages[hold.message]} from ${on}`
  }
  const verb = pick === 'these' && on !== undefined ? verbs[fault]?.[Number(isEnd)] : undefined
  if (verb !== undefined) return `${verb} ${on}${from === undefined ? '' : ` ${isEnd ? 'to' : 'from'} ${from}`}`
  const places = [on ?? at, from].filter((place) => place !== undefined).join(', ')
  return `${isEnd ? 'End' : 'Begin'} the fault ${fault}${pick === 'these' ? '' : `:${pick}`}${places && ` (${places})`}`
}

function seconds(ms: number): string {
  return `${Number((ms / 1000).toFixed(ms < 1000 ? 2 : 1))} s`
}
