/** Checks the scenarios of a definition, and derives from their steps which faults and how many nodes they need. */
import { basename } from 'node:path'
import * as v from 'valibot'
import { DefinitionError } from '../../cluster/base/definition-error.ts'
import { seededRandom } from '../../cluster/base/random.ts'
import { object, strictProblemOf } from '../../cluster/base/schema.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { placeOfCaller } from '../../cluster/base/user-source.ts'
import type { Fault } from '../../cluster/interfaces/fault.ts'
import { described } from '../../cluster/interfaces/user-code.ts'
import { stepProblem } from '../plan/plan-schema.ts'
import type { BeginStep, Label, Step } from '../plan/scenario.ts'
import { nameIn } from '../registry.ts'
import { publicSteps, type ScenarioDefinition, type ScenarioScript } from './define-scenario.ts'
import { isFaultless } from './names.ts'
import { allScenarios, scenariosByShownName } from './scenarios.ts'
import { type Scenario, Script } from './script.ts'

type Faults = Readonly<Record<string, Fault>>

const mostNodes = 9
/** A longer list comes from an endless loop. */
const mostSteps = 1000
const aName = "a word such as 'late-reply'"
const fields = object({
  name: v.pipe(v.string(aName), v.regex(/^[a-zA-Z][\w-]*$/, aName)),
  summary: v.pipe(v.string('one line that says what happens'), v.nonEmpty('one line that says what happens')),
  write: v.function('a function'),
})

/** Returns the scenario with its name. `earlier` are the other ones of its definition. Throws a `DefinitionError`. */
export function readScenario(given: unknown, known: Faults, earlier: object): [name: string, scenario: Scenario] {
  const problem = strictProblemOf(fields, given, 'it')
  if (problem !== undefined) throw new DefinitionError(problem)
  const definition = given as ScenarioDefinition
  const { name, summary } = definition
  const taken = Object.keys({ ...allScenarios, ...scenariosByShownName, ...known, ...earlier })
  if ([...taken, 'all', 'none'].includes(name) || isFaultless(name))
    throw new DefinitionError(`another scenario, test or fault has the name '${name}'`)

  const write = (script: Script): void => writeChecked(definition, script, known)
  const script = new Script({ faults: [], without: [], known, nodes: mostNodes, random: seededRandom(1) })
  write(script)
  const { steps } = script
  const needs = [...new Set(steps.flatMap((step) => (step.step === 'begin' ? neededFor(step) : [])))]
  if (needs.length === 0) throw new DefinitionError('its steps begin no fault. Call `hit`, `hold` or `elect`')
  const usesLinks = needs.some((fault) => ['hold', 'partition', 'weather'].includes(nameIn(fault)))
  const minNodes = [...(usesLinks ? [] : [1]), 3, 4, 5, 6, 7, 8, mostNodes].find((nodes) => canPlay(steps, nodes))
  if (minNodes === undefined) throw new DefinitionError(`its steps need more than ${mostNodes} nodes`)
  const needsCues = steps.some(({ step }) => ['write', 'read', 'fill'].includes(step))
  const scenario: Scenario = {
    summary,
    isOwn: true,
    needs,
    minNodes,
    keepsLinks: true,
    hasNoOverlap: true,
    ...(needsCues && { needsCues }),
    // The user suspects a bug here.
    test: { rank: 1 },
    write,
  }
  return [name, scenario]
}

/** Calls the user's function with the public methods of the script. Each step gets the place of its call. */
function writeChecked(definition: ScenarioDefinition, script: Script, known: Faults): void {
  const methods = publicSteps.map((name) => {
    const method = (...args: unknown[]): unknown => {
      const { file, line } = placeOfCaller(method)
      const source = `\`${name}\` at ${basename(file)}:${line}`
      const { steps } = script
      const first = steps.length
      const result = blamed(source, () => Reflect.apply(script[name], script, args))
      for (const step of steps.splice(first)) {
        const problem = stepProblem(step, steps) ?? (step.step === 'begin' ? targetProblem(step, known) : undefined)
        if (problem !== undefined) throw new DefinitionError(`${source}: ${problem}`)
        steps.push({ ...step, source })
      }
      if (steps.length > mostSteps) throw new DefinitionError(`${source}: it has more than ${mostSteps} steps`)
      return result
    }
    return [name, method]
  })
  const result: unknown = described('`write`', () => definition.write(Object.fromEntries(methods) as ScenarioScript))
  if (!(result instanceof Promise)) return
  result.catch(() => {})
  throw new DefinitionError('`write` is async. It only lists the steps, which are played later, so remove `async`')
}

/** Names the user's call in the error of a wrong argument. */
function blamed(source: string, call: () => unknown): unknown {
  try {
    return call()
  } catch (cause) {
    const what =
      cause instanceof UsageError ? `${cause.usage.given}; expected ${cause.usage.expected}` : 'wrong arguments'
    throw new DefinitionError(`${source}: ${what}`, { cause })
  }
}

function targetProblem({ fault: name, on, target: { pick } }: BeginStep, known: Faults): string | undefined {
  if (on === undefined) return 'it names no nodes; expected the result of `choose` or `others`'
  const { picks = {}, places, takesNodes } = known[name] ?? {}
  if (pick === 'these' ? takesNodes && !places : Object.hasOwn(picks, pick)) return undefined
  const given = pick === 'these' ? name : `${name}:${pick}`
  return `fault '${given}'; expected ${name}: followed by one of ${Object.keys(picks).join(', ')}`
}

/** The planner adds `hold` and `membership` to a run only as a whole. */
function neededFor({ fault, target: { pick } }: BeginStep): string {
  return pick === 'these' || fault === 'hold' || fault === 'membership' ? fault : `${fault}:${pick}`
}

/**
 * Whether each `choose` gets its nodes in a cluster of this size, and each `failover` leaves a majority. The steps were
 * written for `mostNodes`, so that count stands for all other nodes. Node 0 leads.
 */
function canPlay(steps: readonly Step[], size: number): boolean {
  const chosen = new Map<Label, readonly number[]>()
  const nodes = Array.from({ length: size }, (_none, at) => at)
  return steps.every((step) => {
    if (!('outside' in step)) return true
    const among = nodes.filter((node) => !step.outside.some((label) => chosen.get(label)?.includes(node)))
    if (step.step === 'failover') return among.length > size / 2
    if (step.step !== 'choose') return among.length > 0
    const isAll = step.count === mostNodes
    const candidates = step.role === 'leader' || isAll ? among : among.filter((node) => node !== 0)
    chosen.set(step.as, candidates.slice(0, step.count))
    return candidates.length >= (isAll ? 1 : step.count)
  })
}
