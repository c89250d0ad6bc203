/** Deals the scenarios of a run, and lets each write its steps. */

import type { Random } from '../../../../cluster/base/random.ts'
import { hold, isHold } from '../../../../nemesis/faults/hold-fault.ts'
import type { Scenarios, Step } from '../../../../nemesis/plan/scenario.ts'
import { isExtra, isMembership, parseFault } from '../../../../nemesis/registry.ts'
import { single } from '../../../../nemesis/scenarios/basic-scenarios.ts'
import {
  allScenarios,
  generalScenarios,
  type OwnScenarios,
  scenarioNamed,
  scenarioSummary,
  whyUnplayable,
} from '../../../../nemesis/scenarios/scenarios.ts'
import { allows, type Scenario, Script, type ScriptOptions } from '../../../../nemesis/scenarios/script.ts'
import type { Pacing } from '../ranges/ranges.ts'

export interface DrawScenariosOptions extends ScriptOptions, Pacing {
  /** Length of the main phase. */
  readonly durationMs: number
  /** The length of faults that the system needs to fail over, if it is known. */
  readonly faultLengthMs?: number | undefined
  /** Time without faults after each scenario, for systems that need longer to recover. */
  readonly calmMs?: number | undefined
  /** The names of the scenarios that are dealt unless `only` names some. Default: the general ones. */
  readonly deck?: readonly string[]
  /** The names of the only scenarios that are dealt, each equally often. */
  readonly only?: readonly string[] | undefined
  /** The scenarios of the definition. They are dealt only if `only` or `first` names them. */
  readonly own?: OwnScenarios | undefined
  /** The scenarios that come first, in this order. The name of a fault stands for a scenario with only that fault. */
  readonly first?: readonly string[] | undefined
  /** Faults that overlap the steps of scenarios, as own faults do. Default: none. */
  readonly overlapping?: readonly string[]
  /** The share of scenarios during which all links are slow. */
  readonly slowShare: number
  /** Faults of all links, one of which lasts through each of half of the other scenarios. Default: none. */
  readonly requestFaults?: readonly string[] | undefined
}

/** A long run repeats its scenarios. */
const mostScenarios = 100
/** How often one scenario is drawn to avoid the holds that the run cannot have. */
const mostDraws = 20

/** The share of scenarios that an own fault or a change of the cluster overlaps, if there are such faults. */
const ownShare = 0.6
/** The same for scenarios that draw their own disturbances. An overlapping fault would exempt each of their stalls. */
const ownShareOfDrawn = 0.25

/** Each scenario that the faults and the number of nodes allow occurs once before any occurs again. There must be at least one fault. */
export function drawScenarios(options: DrawScenariosOptions): Scenarios {
  const { deck = generalScenarios, durationMs, faultLengthMs = 2000, faults, nodes, only, random } = options
  const { calmMs, healthyWrites, isDrill, opener, order } = options
  const count = Math.min(mostScenarios, Math.ceil(durationMs / faultLengthMs))
  const possible = Object.entries({ ...allScenarios, ...options.own }).filter(
    ([, scenario]) => !whyUnplayable(scenario, { nodes, hasFault: (fault) => allows(faults, fault) }),
  )
  const open = possible.filter(([name]) => deck.includes(name))
  const isOfMembers = ([, { needs }]: Card): boolean => needs.includes('membership')
  const changesMembers = faults.some((choice) => isMembership(choice, options))
  const usual = deal(
    open.filter((card) => !isOfMembers(card)),
    count,
    random,
  )
  const ofMembers = changesMembers ? open.filter(isOfMembers) : []
  // A run without a confirmed change is vacuous, so a scenario with a plain one comes first.
  const openers = random.fork('opener').shuffle(ofMembers.filter(([, { mayOpen }]) => mayOpen))
  const changing = [...openers.slice(0, 1), ...deal(ofMembers, count, random.fork('changes'))]
  // With the fault `membership`, three of four scenarios are about it.
  const mixed = usual.map((card, at) => (at % 4 < 3 && changing.shift()) || card)
  const named = possible.filter(([name]) => only?.includes(name))
  const first = (options.first ?? []).map((name) => cardFor(name, options))
  const opening = first.length > 0 || only ? first : possible.filter(([name]) => name === opener)
  const cards = [...opening, ...(named.length > 0 ? deal(named, isDrill ? named.length : count, random) : mixed)]
  const written = cards.map((card, at) => ({
    id: `s${at + 1}`,
    name: card[0],
    ...(card[1].isOwn && { aim: card[1].summary }),
    steps: reachableSteps(card, at, options),
  }))
  const reachable = written.filter(({ steps }) => !waitsInVain(steps, options))
  const list = reachable.length > 0 ? reachable : written
  return {
    failoverMs: Math.ceil(faultLengthMs / 2),
    ...(calmMs !== undefined && { calmMs }),
    list: order?.flatMap((name) => list.find((each) => each.name === name) ?? []) ?? list,
    ...(healthyWrites !== undefined && { healthyWrites }),
    ...(options.playsOnce && { playsOnce: true }),
  }
}

type Card = readonly [name: string, scenario: Scenario]
type StepOptions = Omit<DrawScenariosOptions, 'durationMs'>

/** A scenario that waits for a message which the run cannot hold is drawn again. A generated one then takes another way. */
export function reachableSteps(card: Card, at: number, options: StepOptions, draws = mostDraws): readonly Step[] {
  let steps = stepsOf(card, { isFirst: at === 0, random: options.random.fork(`scenario ${at}`) }, options)
  for (let again = 1; again < draws && waitsInVain(steps, options); again++)
    steps = stepsOf(card, { isFirst: at === 0, random: options.random.fork(`scenario ${at} draw ${again}`) }, options)
  return steps
}

function waitsInVain(steps: readonly Step[], { without }: StepOptions): boolean {
  return steps.some((step) => step.step === 'begin' && isHold(step) && without.includes(`hold:${step.target.pick}`))
}

/** The steps of a scenario, with the faults that some plays get in addition. */
function stepsOf(
  [, { write, hasNoOverlap, keepsLinks, needs, uses = [] }]: Card,
  { isFirst, random }: { readonly isFirst: boolean; readonly random: Random },
  options: StepOptions,
): readonly Step[] {
  const { faults, requestFaults = [], slowShare } = options
  const script = new Script(options, random)
  // The first scenario measures the failover time.
  const mayChangeLinks = !isFirst && !keepsLinks
  const isSlow = mayChangeLinks && script.has('weather:slow') && random.chance(slowShare)
  const isCrawling = isSlow && script.has('weather:crawling') && random.chance(0.25)
  if (isSlow) script.drawn(isCrawling ? 'weather:crawling' : 'weather:slow', 'all')
  else if (mayChangeLinks && requestFaults.length > 0 && random.chance(0.5))
    script.drawn(random.pick(requestFaults), 'all')
  write(script)
  const own = faults.filter(
    (choice) =>
      (isExtra(choice) && parseFault(choice, options).fault !== hold) || options.overlapping?.includes(choice),
  )
  // A second change of members would take the size that a scenario has prepared.
  const extra = needs.includes('membership') ? own.filter((choice) => !isMembership(choice, options)) : own
  // The scenarios for disks place `disk-step` themselves.
  const mayOverlap = !hasNoOverlap && ![...needs, ...uses].includes('disk-step:kill')
  const share = uses.length > 0 ? ownShareOfDrawn : ownShare
  if (extra.length > 0 && mayOverlap && random.chance(share)) script.overlap(random.pick(extra))
  return script.steps
}

/** `name` is that of a scenario, or one of the faults. */
function cardFor(name: string, options: DrawScenariosOptions): Card {
  if (!options.faults.includes(name)) return [name, scenarioNamed(name, options.own)]
  // Unlike a single request, this scenario waits until the change is complete.
  if (name === 'membership' && isMembership(name, options)) return ['turnover', scenarioNamed('turnover')]
  return ['single', { summary: scenarioSummary('single'), needs: [name], write: (s) => single(s, name) }]
}

function deal(deck: readonly Card[], count: number, random: Random): Card[] {
  const rounds = deck.length === 0 ? 0 : Math.ceil(count / deck.length)
  return Array.from({ length: rounds }, (_none, at) => random.fork(`order ${at}`).shuffle(deck))
    .flat()
    .slice(0, count)
}
