/**
 * New plans from the planner, for the system and the workload of a reproducer. They have only faults that a campaign of
 * this definition may draw. If the user chose the faults of the failed run, they also have none that is worse than those.
 */

import type { Random } from '../../../../cluster/base/random.ts'
import { UsageError } from '../../../../cluster/base/usage.ts'
import { killsNodes } from '../../../../cluster/interfaces/fault.ts'
import type { Mode } from '../../../../cluster/interfaces/runtime.ts'
import { faultsOf, type Plan, payloadsOf, withEnd, withPayloads, withPlanning } from '../../../../nemesis/plan/plan.ts'
import type { PlannedScenario } from '../../../../nemesis/plan/scenario.ts'
import { builtInFaults, changes, diskHarmOf, restartFaults, traitsOf } from '../../../../nemesis/registry.ts'
import type { Layer } from '../../../../results/findings/relation.ts'
import { askedKinds } from '../../../../workloads/payloads/payload.ts'
import { withoutKind } from '../../../planning/inputs/fewer-faults.ts'
import type { PlanOptions } from '../../../planning/inputs/options.ts'
import { seedText } from '../../../planning/inputs/seed.ts'
import { subjectOf } from '../../../planning/inputs/subject.ts'
import { planOf } from '../../../planning/planner/planner.ts'

/** What nearby plans need of a reproducer. */
export interface Reproduced {
  readonly mode: Mode
  readonly plan: Plan
  /** The plans of other runs with the failure. The one from before shrinking comes first. */
  readonly otherPlans?: readonly Plan[]
  /** The layer of the failure, if it is known. */
  readonly layer?: Layer | undefined
}

/** `aimed`: only the scenarios that suit the failure. `open`: all of them, and after a campaign also other settings. */
export type Scope = 'aimed' | 'open'

/** A scenario that is listed twice is twice as likely. */
const topics = {
  oldLeaders: ['handover', 'handover', 'handover', 'sleeper', 'sleeper', 'late-ack', 'straggler', 'usurper', 'rewind'],
  elections: ['lockstep', 'tie', 'after-vote', 'between-votes', 'late-vote', 'split-vote', 'usurper'],
  logs: ['handover', 'comeback', 'latecomer', 'laggard', 'figure-8', 'second-term', 'late-append'],
  catchingUp: ['laggard', 'dropout', 'unheard', 'long-reign', 'after-snapshot', 'after-overload', 'late-snapshot'],
  progress: ['holdout', 'exile', 'returnee'],
  disks: ['blackout', 'crash', 'reboot', 'stumble', 'backtrack', 'after-recovery', 'after-truncation'],
}

const topicsOfLayer: Readonly<Record<Layer, readonly (keyof typeof topics)[]>> = {
  read: ['oldLeaders'],
  anomaly: ['oldLeaders', 'logs', 'catchingUp'],
  write: ['logs'],
  rule: ['elections', 'logs'],
  crash: ['disks', 'catchingUp'],
  recovery: ['progress', 'catchingUp'],
  race: ['elections', 'logs', 'catchingUp'],
}

/** The planner deals all of its scenarios at least twice for a main phase of this length. */
const dealtMs = 200_000
/** A shorter run would spend most of its time on its start and its recovery. */
const shortestMs = { sim: 10_000, real: 20_000 }
/** Each draw has a random subset of the faults. One of so many usually has those of the reproducer. */
const mostDraws = 6

/** Returns `undefined` if the system has no scenario to play. */
export function drawnPlan(reproducer: Reproduced, random: Random, scope: Scope): Plan | undefined {
  const drawn = drawWithOwnFaults(reproducer, random, scope)
  const dealt = drawn?.scenarios?.list.filter((each) => !damagesDisk(each)) ?? []
  const aimed = (scope === 'aimed' ? inOrder(scenariosFor(reproducer), reproducer.plan, random) : []).flatMap((name) =>
    random.shuffle(dealt.filter((each) => each.name === name)).slice(0, 1),
  )
  const list = (aimed.length > 0 ? aimed : dealt).map((each, at) => ({ ...each, id: `s${at + 1}` }))
  if (drawn?.scenarios === undefined || list.length === 0) return undefined
  const { end: { hasOpenPace, recovery } = {}, planning = {}, recoveryMs, scenarios } = originalOf(reproducer)
  const { hasDrawnFaults, openSettings, without } = planning
  const { calmMs, failoverMs } = scenarios ?? drawn.scenarios
  const plan = withPlanning(withOwnPayloads(drawn, reproducer), { hasDrawnFaults, openSettings, without })
  return {
    ...withEnd(plan, { ...(hasOpenPace && { hasOpenPace }), ...(recovery && { recovery: 'open' }) }),
    durationMs: drawnMs(reproducer),
    recoveryMs,
    faults: [],
    scenarios: { ...drawn.scenarios, failoverMs, ...(calmMs !== undefined && { calmMs }), list },
  }
}

export function drawnMs(reproducer: Reproduced): number {
  return Math.max(shortestMs[reproducer.mode], originalOf(reproducer).durationMs)
}

/** One seed in ten draws payloads. A store that has only been tested with numbers need not take them. */
function withOwnPayloads(drawn: Plan, { otherPlans = [], plan }: Reproduced): Plan {
  if (askedKinds(drawn.workload).length === 0) return drawn
  const kinds = [plan, ...otherPlans].flatMap((each) =>
    each.acceptedPayloads ? (payloadsOf(each)?.kinds ?? []) : askedKinds(each.workload),
  )
  return withPayloads(drawn, [...new Set(kinds)].join('+') || 'none')
}

function originalOf({ otherPlans, plan }: Reproduced): Plan {
  return otherPlans?.[0] ?? plan
}

function drawWithOwnFaults(reproducer: Reproduced, random: Random, scope: Scope): Plan | undefined {
  const needed = kindsIn([reproducer.plan])
  let drawn: Plan | undefined
  try {
    const [without, ownFaults] = unwantedFaults(reproducer, random, scope)
    const options: Omit<PlanOptions, 'seed'> = {
      ...settingsFor(reproducer, random, scope),
      without: [...without, ...(originalOf(reproducer).planning?.without ?? [])],
      hasChanges: needed.some((kind) => Object.hasOwn({ ...changes, ...restartFaults }, kind)),
      hasAllScenarios: true,
      durationMs: dealtMs,
    }
    for (let left = mostDraws; left > 0; left--) {
      const seed = seedText({ number: random.uint32(), isVaried: true })
      drawn = ownFaults.reduce(withoutKind, planOf({ ...options, seed }))
      const kinds = kindsIn([drawn])
      if (drawn.scenarios && needed.every((kind) => kinds.includes(kind))) break
    }
  } catch (error) {
    // The settings of a hand-written plan may be none that the planner accepts.
    if (!(error instanceof UsageError)) throw error
  }
  return drawn
}

/** The settings that the user has given stay. The planner draws the others. */
function settingsFor(reproducer: Reproduced, random: Random, scope: Scope): Omit<PlanOptions, 'seed'> {
  const original = originalOf(reproducer)
  const { availability, clients, isAudited, opTimeoutMs, system, workload } = original
  const { prefersLeader, sessionTtl = 0 } = original.retries ?? {}
  const { keys: _keys, rate: _rate, ...chosen } = workload.options
  const { hasDrawnFaults, openSettings: open = [] } = original.planning ?? {}
  const load = hasDrawnFaults
    ? {
        ...((scope === 'aimed' || !open.includes('workload')) && {
          workload: workload.name,
          workloadOptions: chosen,
        }),
        ...(!open.includes('clients') && { clients }),
      }
    : { clients, workload: workload.name, workloadOptions: workload.options }
  return {
    system: system.name,
    isSimulated: reproducer.mode === 'sim',
    systemOptions: system.options,
    // A wrong majority may be right for the size of the failed run.
    ...((random.chance(0.5) || !open.includes('nodes')) && { nodes: system.nodes }),
    ...load,
    opTimeoutMs,
    sessionTtl,
    ...(availability !== undefined && { availability }),
    ...(isAudited !== undefined && { isAudited }),
    ...(prefersLeader !== undefined && { prefersLeader }),
  }
}

/** The kinds of fault to leave out. The planner omits built-in ones, and the caller removes those of the definition. */
function unwantedFaults(reproducer: Reproduced, random: Random, scope: Scope): [builtIn: string[], own: string[]] {
  const { mode, otherPlans = [], plan } = reproducer
  const { kind: system, known } = subjectOf({ system: plan.system.name, isSimulated: mode === 'sim' })
  const isBuiltIn = (kind: string): boolean => known[kind] === builtInFaults[kind]
  const used = kindsIn([plan, ...otherPlans])
  // If faultline does not start the nodes, the operator has allowed only the faults of the failed run.
  const isOwnCluster = system.runtimes.real?.startsNodes !== false
  const isMilder = (kind: string): boolean => {
    const { harm } = traitsOf(kind, !isBuiltIn(kind))
    return harm === 'delay' || harm === 'separation' || (harm === 'death' && used.some(isDeath))
  }
  const milder = isOwnCluster ? Object.keys(known).filter(isMilder) : []
  const isOpen = isOwnCluster && originalOf(reproducer).planning?.hasDrawnFaults === true
  const isWorse = (kind: string): boolean => !isOpen && ![...used, ...milder].includes(kind)
  // These faults overlap the steps of other scenarios, which then rarely reach their aim.
  const noisyTrait = hasDeaths(plan) ? random.chance(0.5) && 'killsRepeatedly' : 'followsDiskWork'
  const noisy = Object.keys(known).filter((kind) => noisyTrait && traitsOf(kind, !isBuiltIn(kind))[noisyTrait])
  const isNoise = (kind: string): boolean =>
    scope === 'aimed' && noisy.includes(kind) && !kindsIn([plan]).includes(kind)
  const unwanted = Object.keys(known).filter((kind) => isWorse(kind) || isNoise(kind))
  return [unwanted.filter(isBuiltIn), unwanted.filter((kind) => !isBuiltIn(kind))]
}

/** The scenarios for the layer of the failure, and for its faults. `rounds` is generated, and can lead to any failure. */
function scenariosFor({ layer, plan }: Reproduced): string[] {
  const ofLayer = layer === undefined ? Object.values(topics) : topicsOfLayer[layer].map((topic) => topics[topic])
  const listed = Object.values(topics).flat()
  const own = new Set(plan.scenarios?.list.flatMap(({ name }) => (listed.includes(name) ? [] : name)))
  return ['rounds', ...own, ...ofLayer.flat(), ...(hasDeaths(plan) ? topics.disks : [])]
}

/**
 * If the failure needs a restart, most plans restart all nodes after each scenario. A fix may save a value on only some of
 * the paths that change it, and the next scenario would save it again.
 */
function inOrder(names: readonly string[], reproducer: Plan, random: Random): string[] {
  const restart = kindsIn([reproducer]).some((kind) => traitsOf(kind).harm === 'power loss') ? 'blackout' : 'reboot'
  const restarts = hasDeaths(reproducer) && random.chance(0.7)
  return random.shuffle(names).flatMap((name) => (restarts && name !== restart ? [name, restart] : name))
}

export function hasDeaths(plan: Plan): boolean {
  return kindsIn([plan]).some(isDeath)
}

function kindsIn(plans: readonly Plan[]): string[] {
  return [...new Set(plans.flatMap(faultsOf).map(({ fault }) => fault))]
}

function isDeath(kind: string): boolean {
  return killsNodes(traitsOf(kind))
}

/** Many correct systems need an operator after a disk error. Only the variations repeat such a fault. */
function damagesDisk({ steps }: PlannedScenario): boolean {
  return steps
    .filter((step) => step.step === 'begin')
    .map(diskHarmOf)
    .some((harm) => harm === 'errors' || harm === 'corruption')
}
