/** A reproducer as a small YAML file for the user's repository. Its paths start in its own directory. */

import { statSync } from 'node:fs'
import { dirname, isAbsolute, relative, resolve } from 'node:path'
import * as v from 'valibot'
import { yaml } from '../../../cluster/base/lazy-packages.ts'
import { readText } from '../../../cluster/base/read-text.ts'
import { storedOptions } from '../../../cluster/base/secrets.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { checkLimits } from '../../../cluster/base/value-limits.ts'
import { parseYaml } from '../../../cluster/base/yaml-text.ts'
import { type Plan, withEnd, withPlanning } from '../../../nemesis/plan/plan.ts'
import { isPlan, planProblem } from '../../../nemesis/plan/plan-schema.ts'
import { reasonOf } from '../../../results/store/disk.ts'
import { isFields } from '../../../results/store/fields.ts'
import { migratedPlan } from '../../../results/store/migrations/plan.ts'
import { stepsOf } from '../../../results/text/run/steps.ts'
import { withOnlyScenarios } from '../../planning/inputs/fewer-faults.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { withPaths } from '../../planning/inputs/relocate.ts'
import { subjectOf } from '../../planning/inputs/subject.ts'
import { type Reproducer, reproducerGiven } from './reproducer.ts'

const marker = 'faultline-reproducer'
const version = 1
const count = v.pipe(v.number(), v.integer(), v.minValue(0))

const schema = v.strictObject({
  [marker]: v.literal(version),
  finding: v.string(),
  title: v.string(),
  mode: v.picklist(['real', 'sim']),
  failedBefore: v.pipe(
    v.strictObject({ hits: v.pipe(count, v.minValue(1)), tries: count }),
    v.check(({ hits, tries }) => hits <= tries, 'more hits than tries'),
  ),
  mustTakeEffect: v.array(v.string()),
  operations: v.optional(count),
  keepsSeed: v.boolean(),
  plan: v.unknown(),
  otherPlans: v.optional(v.array(v.unknown())),
})

/** The reproducer of a finding, a run or a file. */
export function reproducerNamed(root: string, given: string): Reproducer {
  const isFile = /\.ya?ml$/.test(given) || statSync(given, { throwIfNoEntry: false })?.isFile()
  return isFile ? readReproducer(given) : reproducerGiven(root, given)
}

/** Throws a `UsageError` if the file is missing or wrong. `text` replaces its content. */
export function readReproducer(file: string, text?: string): Reproducer {
  const wrong = (what: string): UsageError =>
    new UsageError({
      given: `the reproducer ${file}: ${what}`,
      expected: 'a file that `save` has written',
      type: 'npx faultline save FINDING FILE',
    })
  let value: unknown
  try {
    value = parseYaml(text ?? readText(file)).toJS()
    checkLimits(value)
  } catch (error) {
    throw wrong(reasonOf(error))
  }
  if (!isFields(value) || !(marker in value))
    throw wrong(`it has no field ${marker}. If it is a definition, name one of its findings instead`)
  const { success, output, issues } = v.safeParse(schema, value)
  if (!success) throw wrong([v.getDotPath(issues[0]) ?? [], issues[0].message].flat().join(': '))
  const { finding, title, mode, failedBefore, mustTakeEffect, operations, keepsSeed, otherPlans } = output
  const planIn = (stored: unknown): Plan => {
    const plan = migratedPlan(stored)
    const problem = planProblem(plan)
    if (problem !== undefined || !isPlan(plan)) throw wrong(problem ?? 'it has no plan')
    return withPaths(plan, (path) => pathFrom('', resolve(dirname(file), path)))
  }
  const plan = planIn(output.plan)
  if (keepsSeed && mode === 'sim') throw wrong('keepsSeed, with which all simulated tries would be the same')
  return {
    finding: { signature: finding, sightings: [] },
    title,
    mode,
    keepsSeed,
    isFromFile: true,
    plan,
    ...(otherPlans && { otherPlans: otherPlans.map(planIn) }),
    rate: failedBefore,
    faults: mustTakeEffect,
    ...(operations !== undefined && { operations }),
  }
}

/** Whether `save` has written this text, even if it was damaged later. */
export function isReproducerText(text: string): boolean {
  return text.split('\n').some((line) => line.startsWith(`${marker}:`))
}

/** The content of `file`. The reproducer has a rate. */
export function reproducerText(reproducer: Reproducer, file: string): string {
  const { finding, title, mode, rate, faults, operations, keepsSeed } = reproducer
  const saved = (each: Plan): Plan =>
    withPaths(withoutDefaults(each, mode), (path) => pathFrom(dirname(file), resolve(path)))
  const plan = saved(reproducer.plan)
  const { Document, visit, isScalar, isPair } = yaml()
  const document = new Document(
    {
      [marker]: version,
      finding: finding.signature,
      title,
      mode,
      failedBefore: rate,
      mustTakeEffect: faults,
      operations,
      keepsSeed,
      plan,
      otherPlans: (reproducer.otherPlans ?? []).map((each) => saved(withFirstScenarios(each))),
    },
    { aliasDuplicateObjects: false },
  )
  // Each step, each fault and each group of settings gets one line.
  const isBlock = (key: unknown): boolean =>
    isScalar(key) && ['plan', 'otherPlans', 'scenarios', 'list', 'steps', 'faults'].includes(String(key.value))
  visit(document, {
    Collection(_key, node, path) {
      const parent = path.at(-1)
      node.flow = isPair(parent)
        ? !isBlock(parent.key) || node.items.length === 0
        : path.length > 1 && !node.has('steps') && !node.has('workload')
      // The other plans are long and rarely read, so a whole scenario shares a line.
      if (node.has('steps') && path.some((each) => isPair(each) && String(each.key) === 'otherPlans')) node.flow = true
    },
  })
  const { introduction, steps } = stepsOf(plan)
  const comment = ['A reproducer for `npx faultline verify FILE`, or for `verify` in a test.', introduction]
  document.commentBefore = [...comment, ...steps.map((step, at) => `${at + 1}. ${step}`)]
    .map((line) => ` ${line}`)
    .join('\n')
  return document.toString({ lineWidth: 0 })
}

/** A drawn plan lists many more scenarios than its run can reach. */
const mostScenarios = 12

function withFirstScenarios(plan: Plan): Plan {
  return withOnlyScenarios(plan, plan.scenarios?.list.slice(0, mostScenarios) ?? [])
}

/** An option that is left out follows the definition, also when its default changes. */
function withoutDefaults(stored: Plan, mode: Reproducer['mode']): Plan {
  const ended = stored.end?.atViolation === 'hurry' ? stored : withEnd(stored, { atViolation: undefined })
  const plan = withPlanning(ended, { leftOut: undefined })
  const { name, bug, options } = plan.system
  const { preset } = subjectOf({ system: name, ...(bug !== undefined && { bug }), isSimulated: mode === 'sim' })
  const isDefault = (option: string): boolean =>
    options[option] === (preset.options?.[option] ?? systemNamed(name).options[option]?.default)
  const own = Object.entries(storedOptions(options)).filter(([option]) => !isDefault(option))
  return { ...plan, system: { ...plan.system, options: Object.fromEntries(own) } }
}

function pathFrom(dir: string, file: string): string {
  const path = relative(dir, file)
  return isAbsolute(path) || path.startsWith('../') ? path : `./${path}`
}
