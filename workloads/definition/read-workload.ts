/** Checks the form of a user's workload before a run begins. */
import * as v from 'valibot'
import { DefinitionError } from '../../cluster/base/definition-error.ts'
import { isObject, object, record, strictProblemOf } from '../../cluster/base/schema.ts'
import { optionSchema } from '../../cluster/base/settings.ts'
import { isJson } from '../../cluster/interfaces/workload-spec.ts'
import { guarded } from './guard.ts'
import { defineWorkload, type Workload, type WorkloadDefinition } from './workload.ts'

const optionalFunction = v.optional(v.function())
const isShape = (value: unknown): boolean => typeof value === 'function' || (isObject(value) && '~standard' in value)
const shape = v.optional(v.custom(isShape, 'a schema, such as z.number(), or a function'))

const operation = object({
  takes: shape,
  returns: shape,
  readOnly: v.optional(v.boolean()),
  weight: v.optional(v.string()),
  stream: v.optional(object({ empty: v.custom(isJson, 'a result, such as []'), next: v.function() })),
})
const request = object({ f: v.string(), key: v.string(), value: v.optional(v.unknown()) })
const sequentialModel = object({ init: v.function(), step: v.function() })
const namedModel = object({
  name: v.string(),
  kind: v.optional(v.string()),
  isolation: v.optional(v.string()),
  adapt: optionalFunction,
})

const name = 'a name of letters, digits, - and _'
const schema = object({
  name: v.pipe(v.string(name), v.regex(/^[\w-]+$/, name)),
  summary: v.optional(v.string()),
  operations: v.pipe(
    record(operation),
    v.check((all) => Object.keys(all).length > 0, 'at least one operation'),
  ),
  options: v.optional(record(optionSchema)),
  client: optionalFunction,
  generator: optionalFunction,
  finalRead: v.optional(v.string()),
  final: optionalFunction,
  readsEveryNode: v.optional(v.union([v.boolean(), request], 'true, false or a request')),
  guarantee: v.optional(v.union([v.string(), v.function()], 'a string or a function')),
  model: v.optional(
    v.lazy((model) =>
      typeof model === 'function' ? v.function() : isObject(model) && 'name' in model ? namedModel : sequentialModel,
    ),
  ),
  check: optionalFunction,
  durations: optionalFunction,
  modelName: v.optional(v.string()),
  probe: v.optional(request),
  trial: optionalFunction,
  scratch: optionalFunction,
  faults: v.optional(v.array(v.string())),
  source: v.optional(v.string()),
})

/** Returns the workload with its code guarded. `source` is its file or name. Throws a `DefinitionError` for a mistake. */
export function readWorkload(value: unknown, source: string): Workload {
  const problem = strictProblemOf(schema, value, 'the workload')
  if (problem !== undefined) throw new DefinitionError(problem)
  const workload: Workload = { ...defineWorkload(value as WorkloadDefinition), source } // The schema has checked it.
  const missing = missingFrom(workload)
  if (missing !== undefined) throw new DefinitionError(missing)
  guarded(workload, 'code', () => [
    workload.trial?.('key', Object.keys(workload.operations)),
    workload.scratch?.('key', 1),
  ])
  return workload
}

function missingFrom({ check, finalRead, generator, model, operations, options }: Workload): string | undefined {
  if (generator === undefined) return 'it sends no operations; add `*client({ send }) { … }`'
  if (model === undefined && check === undefined) return 'it checks nothing; add `model` or `check`'
  const names = Object.keys(operations)
  if (finalRead !== undefined && !names.includes(finalRead))
    return `finalRead is "${finalRead}"; expected one of ${names.join(', ')}`
  const [stream] = Object.entries(operations).find(([, op]) => op.stream && !(op.readOnly && op.returns)) ?? []
  if (stream) return `operations.${stream} has a stream, so it needs \`returns\` and \`readOnly: true\``
  const unweighted = names.find((f) => !Object.hasOwn(options, operations[f]?.weight ?? 'rate'))
  return unweighted && `operations.${unweighted}.weight names no option`
}
