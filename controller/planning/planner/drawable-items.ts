/** Lists what the seeds of a campaign can draw. For every other workload, fault and scenario, it gives the reason. */
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import { nodeNames, type Plan } from '../../../nemesis/plan/plan.ts'
import { builtInFaults, changes, isExtra, nameIn, parseFault, restartFaults } from '../../../nemesis/registry.ts'
import { allScenarios, scenarioNamed, whyUnplayable } from '../../../nemesis/scenarios/scenarios.ts'
import { allows, type Scenario } from '../../../nemesis/scenarios/script.ts'
import type { CoverageItem } from '../../../results/analysis/coverage/coverage.ts'
import type { PlanOptions } from '../inputs/options.ts'
import { workloadFor } from '../inputs/parts.ts'
import { parseSeed } from '../inputs/seed.ts'
import { type Subject, subjectOf, supportOf, type WhyNot } from '../inputs/subject.ts'
import { checkedSystem } from '../inputs/validate.ts'
import { profiles } from './profiles.ts'
import { rangesFor } from './ranges/asked-scenarios.ts'
import { fieldsToAdd, hasOptions, keepsToDefaults, servedWorkloads } from './ranges/candidates.ts'
import { addedChanges, changesMembers, fewestNodes, wantedFaults, withFaults } from './ranges/needs.ts'
import type { Ranges } from './ranges/ranges.ts'
import { deckBeside, profilesFor } from './with-profile.ts'

/** The ranges of a campaign, with what follows from them. */
interface Drawn {
  readonly ranges: Ranges
  readonly isVaried: boolean
  /** Its largest cluster. */
  readonly system: Plan['system']
  readonly workloads: readonly string[]
  /** As `NAME` or `NAME:TARGET`. The system supports them. */
  readonly faults: readonly string[]
  readonly whyNot: WhyNot
  /** The scenarios of the profiles that apply. Absent if the profiles do not count. */
  readonly profiled: readonly string[] | undefined
}

/** These disk faults need an operator's help in many correct systems, so no campaign of a third-party system draws them by itself. */
const diskDamage = ['full', 'error', 'flip']

/** The number in the seed of `given` does not matter. The faults and scenarios that it names are required. */
export function drawableItemsOf(given: PlanOptions): CoverageItem[] {
  return itemsOf(drawnOf(given, { hasProfiles: parseSeed(given.seed).isVaried }))
}

/** The part of the drawable items that any run can play. The scenarios and faults of a profile may need its settings. */
export function generalItemsOf(given: PlanOptions): CoverageItem[] {
  return itemsOf(drawnOf(given, { hasProfiles: false }))
}

function itemsOf(drawn: Drawn): CoverageItem[] {
  return [...workloadItems(drawn), ...faultItems(drawn), ...scenarioItems(drawn)]
}

function drawnOf(given: PlanOptions, { hasProfiles }: { readonly hasProfiles: boolean }): Drawn {
  const seed = parseSeed(given.seed)
  const bug = given.bug?.split(',', 1).join()
  const subject = subjectOf({ ...given, ...(bug !== undefined && { bug }) })
  const ranges = rangesFor(subject, given, seed)
  const mayChange = ranges.changes.includes(true)
  const mayGrow = changesMembers(ranges, {
    faults: given.faults ?? subject.kind.vary?.faults ?? [],
    hasChanges: mayChange,
  })
  const sizes = [...ranges.nodes, ...ranges.rareNodes, ...(mayGrow ? ranges.nodesForMembership : [])]
  const nodes = Math.max(fewestNodes(ranges), ...sizes)
  const system = checkedSystem(subject, { ...given, nodes }).stored
  const whyNot = supportOf(subject, system)
  const workloads = [...new Set([...ranges.workloads, ...ranges.rareWorkloads])]
  const faults = workloads.flatMap((name) => {
    const wanted = wantedFaults(ranges, workloadFor(subject.kind, name, subject.inline))
    return [...wanted.names, ...(wanted.rare ?? []), ...(mayChange ? addedChanges(ranges, wanted, whyNot) : [])]
  })
  const profiled = hasProfiles ? profilesFor(ranges).flatMap((row) => row.scenarios ?? []) : undefined
  const needs = (profiled ?? []).flatMap((name) => scenarioNamed(name).needs)
  const supported = withFaults([...new Set(faults)], needs).filter((each) => !whyNot(each))
  return { ranges, isVaried: seed.isVaried, system, workloads, whyNot, profiled, faults: supported }
}

function workloadItems(drawn: Drawn): CoverageItem[] {
  const { given, subject } = drawn.ranges
  const { kind } = subject
  const all = new Set([...drawn.workloads, ...(kind.listed ?? []).map(({ name }) => name), ...servedWorkloads(kind)])
  return [...all].map((name) => {
    if (drawn.workloads.includes(name)) return { kind: 'workload', name }
    if (given.workload !== undefined && drawn.isVaried)
      return { kind: 'workload', name, leftOut: 'Not in `--workload`.' }
    const lacksOption = drawn.isVaried && !hasOptions(kind, name, given)
    return {
      kind: 'workload',
      name,
      ...(lacksOption ? { leftOut: 'It lacks an option of `--with`.' } : whyLeftOut(name, 'workloads', drawn)),
    }
  })
}

function faultItems(drawn: Drawn): CoverageItem[] {
  const { given, subject } = drawn.ranges
  const fields = fieldsToAdd(subject, drawn.system.nodes)
  const items = Object.keys(subject.known).flatMap((name): CoverageItem[] => {
    const named = (given.faults ?? []).filter((choice) => nameIn(choice) === name)
    if (named.length > 0) return named.map((choice) => requiredFault(choice, drawn))
    if (!drawn.faults.map(nameIn).includes(name))
      return isOnlyInProfiles(name) && !drawn.profiled
        ? []
        : [{ kind: 'fault', name, ...whyFaultLeftOut(name, drawn), ...(fields[name] && { field: fields[name] }) }]
    const leftOut = given.scenarios && 'The scenarios of `--scenario` did not use it.'
    return [{ kind: 'fault', name, ...(leftOut && { leftOut }) }]
  })
  const isOpen = drawn.isVaried && given.faults === undefined && drawn.faults.includes('disk:slow')
  const damage = diskDamage.filter(
    (pick) => isOpen && !allows(drawn.faults, `disk:${pick}`) && !drawn.whyNot(`disk:${pick}`),
  )
  const leftOut = `Many correct systems need an operator afterwards. Use ${commandWith('faults', subject)}, or name it in \`vary.faults\`.`
  // A fault of a built-in system, such as `move-leader` of etcd, does what the built-in fault of that name does.
  const isOwn = (name: string): boolean => isDefinitionFile(subject.name) && subject.known[name] !== builtInFaults[name]
  return [
    ...items.map((item): CoverageItem => (isOwn(nameIn(item.name)) ? { ...item, isOwn: true } : item)),
    ...damage.map((pick): CoverageItem => ({ kind: 'fault', name: `disk:${pick}`, picks: [pick], leftOut })),
  ]
}

function requiredFault(name: string, { ranges, system }: Drawn): CoverageItem {
  const { pick } = parseFault(name, { known: ranges.subject.known, names: nodeNames(system) }).fixed
  // Scenarios choose the leader themselves.
  const picks = pick === undefined ? undefined : ['leader', 'isolate-leader'].includes(pick) ? [pick, 'these'] : [pick]
  return { kind: 'fault', name, isRequired: true, ...(picks && { picks }) }
}

type LeftOut = Pick<CoverageItem, 'leftOut' | 'unavailable'>

function whyFaultLeftOut(name: string, drawn: Drawn): LeftOut {
  const { given, subject } = drawn.ranges
  if (given.faults !== undefined && drawn.isVaried) return { leftOut: 'Not in `--faults`.' }
  if (!drawn.isVaried || drawn.ranges.isExcluded(name)) return whyLeftOut(name, 'faults', drawn)
  const why = drawn.whyNot(name)
  if (why !== undefined) return { leftOut: `Not supported: ${why}.`, unavailable: 'unsupported' }
  const isChange = Object.hasOwn({ ...changes, ...restartFaults }, name)
  if (isChange && given.hasChanges === false) return { leftOut: 'Left out by `--no-changes`.' }
  if (keepsToDefaults(subject) || subject.kind.vary?.faults) return whyLeftOut(name, 'faults', drawn)
  if (isOnlyInProfiles(name))
    return { leftOut: `No scenario of these runs needs it. Use ${commandWith('faults', subject)}.` }
  const reason = isChange ? 'Drawn only if `kill` is' : 'The workload has its own faults'
  return { leftOut: `${reason}. Use ${commandWith('faults', subject)}.` }
}

function isOnlyInProfiles(fault: string): boolean {
  return (
    Object.hasOwn(builtInFaults, fault) && isExtra(fault) && !Object.hasOwn({ ...changes, ...restartFaults }, fault)
  )
}

/** The reasons that workloads and faults have in common. */
function whyLeftOut(name: string, field: 'workloads' | 'faults', { isVaried, ranges }: Drawn): LeftOut {
  const { bug, kind, mode } = ranges.subject
  if (!isVaried)
    return {
      leftOut: `Runs with default settings use only some. ${mode === 'real' ? 'Use `--for` without `--seeds`' : 'Omit `--plain`'}.`,
    }
  const command = commandWith(field === 'faults' ? 'faults' : 'workload', ranges.subject)
  if (bug !== undefined) return { leftOut: `Not needed for the bug. Use ${command}.` }
  const { exclude = {} } = kind.vary ?? {}
  if (Object.hasOwn(exclude, name))
    return {
      leftOut: `Excluded: ${exclude[name]?.replace(/\.$/, '')}. To run it, use ${command}.`,
      unavailable: 'excluded',
    }
  if (kind.vary?.[field] !== undefined)
    return { leftOut: `Not in \`vary.${field}\` of the definition.`, unavailable: 'excluded' }
  return {
    leftOut: `A cluster that already runs gets only its defaults. Name it in \`vary.${field}\`.`,
    unavailable: 'unsupported',
  }
}

function scenarioItems(drawn: Drawn): CoverageItem[] {
  const { scenarios: named } = drawn.ranges.given
  const deck = drawn.profiled ? deckBeside(drawn.ranges) : drawn.ranges.deck
  return Object.entries({ ...allScenarios, ...drawn.ranges.subject.kind.scenarios }).flatMap(
    ([name, scenario]): CoverageItem | [] => {
      if (named?.includes(name)) return { kind: 'scenario', name, isRequired: true }
      if (drawn.profiled?.includes(name)) return { kind: 'scenario', name }
      const isGeneral = deck.includes(name)
      const isInProfile = drawn.profiled && Object.values(profiles).some(({ scenarios }) => scenarios?.includes(name))
      // Only `--scenario` plays the others.
      if (!isGeneral && !isInProfile) return []
      const undrawn = isGeneral
        ? undefined
        : `Not drawn for this system. Use ${commandWith('scenario', drawn.ranges.subject)}.`
      const leftOut = named ? 'Not in `--scenario`.' : (whyNotPlayed(name, scenario, drawn) ?? undrawn)
      return { kind: 'scenario', name, ...(leftOut && { leftOut }) }
    },
  )
}

function whyNotPlayed(name: string, scenario: Scenario, { faults, ranges, system }: Drawn): string | undefined {
  const { onlyScenarios, scenarios, subject } = ranges
  const command = commandWith('scenario', subject)
  if (faults.length === 0) return 'The runs have no faults.'
  if (!scenarios.includes(true)) return `The faults of these runs have fixed times. Use ${command}.`
  if (onlyScenarios?.includes(name) === false) return `Not needed for the bug. Use ${command}.`
  const lack = whyUnplayable(scenario, { nodes: system.nodes, hasFault: (fault) => allows(faults, fault) })
  if (lack === undefined) return undefined
  if ('fault' in lack) return `Needs a fault that these runs lack. ${command} adds it, or says what is missing.`
  return lack.nodes > subject.kind.nodes.max
    ? `Needs ${lack.nodes} nodes, which the system cannot have.`
    : `Needs \`--nodes ${lack.nodes}\` or more.`
}

/** Advice names its command, because `nightly` prints it too, and lacks some of these flags. */
function commandWith(flag: string, { mode }: Subject): string {
  return `\`${mode === 'real' ? 'campaign' : 'simulate'} --${flag} NAME\``
}
