/** Checks the form of the scenarios in a plan that was stored or written by hand. */
import type { Step } from '../../nemesis/scenario.ts'
import { isFields } from '../../results/store/fields.ts'

type Fields = Readonly<Record<string, unknown>>

/** What each field of a step must be. `nodes` is a name from an earlier step `choose`. */
const fieldsOfSteps: Readonly<Record<Step['step'], Readonly<Record<string, string | readonly string[]>>>> = {
  choose: {
    as: 'a string',
    role: ['leader', 'follower'],
    count: 'a number',
    outside: 'a list of nodes',
    draw: 'a number',
  },
  begin: { as: 'a string', fault: 'a string', on: 'nodes', from: 'nodes' },
  end: { fault: 'a string' },
  wait: { failovers: 'a number' },
  writes: { count: 'a number', outside: 'a list of nodes', failovers: 'a number' },
  failover: { outside: 'a list of nodes' },
}

/** Returns the first mistake. `targetProblem` checks the target of a fault. */
export function scenariosProblem(
  scenarios: unknown,
  targetProblem: (target: unknown) => string | undefined,
): string | undefined {
  if (scenarios === undefined) return undefined
  if (!isFields(scenarios) || !Array.isArray(scenarios.list)) return 'scenarios has no list'
  const { calmMs = 0, failoverMs, list } = scenarios
  if (!isAmount(failoverMs) || failoverMs === 0) return 'scenarios.failoverMs is not a number above 0'
  if (!isAmount(calmMs)) return 'scenarios.calmMs is not a number of at least 0'
  const ids = new Set<string>()
  for (const [at, scenario] of list.entries()) {
    const { id, name, steps }: Fields = isFields(scenario) ? scenario : {}
    if (typeof id !== 'string' || typeof name !== 'string' || !Array.isArray(steps))
      return `scenarios.list[${at}] has no id, name or steps`
    if (ids.has(id)) return `two scenarios have the id '${id}'`
    ids.add(id)
    const labels = new Set<unknown>()
    const begun = new Set<unknown>()
    for (const [place, given] of steps.entries()) {
      const step: Fields = isFields(given) ? given : {}
      const problem =
        stepProblem(step, labels) ??
        nameProblem(step, begun) ??
        (step.step === 'begin' ? targetProblem(step.target) : undefined)
      if (problem) return `scenario ${id}, step ${place + 1}: ${problem}`
      if (step.step === 'choose') labels.add(step.as)
      if (step.step === 'begin') begun.add(step.as)
    }
  }
  return undefined
}

function stepProblem(step: Fields, labels: ReadonlySet<unknown>): string | undefined {
  const [, fields] = Object.entries(fieldsOfSteps).find(([name]) => name === step.step) ?? []
  if (fields === undefined) return `step is not one of ${Object.keys(fieldsOfSteps).join(', ')}`
  const fits = (value: unknown, expected: string | readonly string[]): boolean => {
    if (typeof expected !== 'string') return expected.some((each) => each === value)
    if (expected === 'nodes') return value === undefined || labels.has(value)
    if (expected === 'a list of nodes') return Array.isArray(value) && value.every((each) => labels.has(each))
    return expected === 'a number' ? isAmount(value) : typeof value === 'string'
  }
  const [name, expected = ''] = Object.entries(fields).find(([field, kind]) => !fits(step[field], kind)) ?? []
  if (name === undefined) return undefined
  if (typeof expected !== 'string') return `${name} is not one of ${expected.join(', ')}`
  return `${name} is not ${expected}${expected.endsWith('nodes') ? ' that an earlier step has chosen' : ''}`
}

/** With either mistake, a fault would last longer than the plan says. */
function nameProblem({ as, fault, step }: Fields, begun: ReadonlySet<unknown>): string | undefined {
  if (step === 'begin' && begun.has(as)) return `an earlier step has begun a fault as '${as}' too`
  return step === 'end' && !begun.has(fault) ? `no earlier step has begun a fault as '${fault}'` : undefined
}

function isAmount(value: unknown): value is number {
  return typeof value === 'number' && value >= 0 && value <= 2 ** 32
}
