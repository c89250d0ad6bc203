/** Derives from the responses of nodes the conditions that a definition in YAML lacks, and writes them as YAML. */
import { isObject } from '../base/schema.ts'
import type { Received } from '../system/operation.ts'

type Scalar = string | number | boolean | null
/** The values in a response by their paths. */
type Fields = ReadonlyMap<string, Scalar>

/** The names of the fields in which APIs say how a request has ended, in the order in which they suit a success. */
const tellingNames = [
  /^\$status$/,
  /^(swapped|succeeded|success|ok|applied|committed|found|exists)$/i,
  /^(status|code|type|result|outcome|\$body)$/i,
  /^(err|reason|message|msg|redirect)/i,
]

/** A condition that holds for the response `success` but not for `other`, such as `{ success: true }`. */
export function successCondition(success: Received, other: Received): string | undefined {
  const [own, others] = [fieldsOf(success), fieldsOf(other)]
  const telling = tellingDifferences(own, others)
  const path = telling.find((each) => own.has(each)) ?? telling[0]
  if (path !== undefined) return conditionText(path, own.get(path) ?? null)
  const [added, lacking] = [addedPath(own, others), addedPath(others, own)]
  return added === undefined ? lacking && `{ ${lacking}: null }` : `{ ${added}: { not: null } }`
}

/** A condition that holds for all `successes` but not for `other`, on a field that says how a request has ended. */
export function commonSuccessCondition(successes: readonly Received[], other: Received): string | undefined {
  const [first = [], ...rest] = successes.map(fieldsOf).map((own) => {
    const telling = tellingDifferences(own, fieldsOf(other))
    return telling
      .toSorted((a, b) => Number(own.has(b)) - Number(own.has(a)))
      .map((path) => conditionText(path, own.get(path) ?? null))
  })
  return first.find((condition) => rest.every((conditions) => conditions.includes(condition)))
}

/** Like `successCondition`, for a refusal. It prefers the reason, because other errors may share the status or `success: false`. */
export function refusalCondition(refusal: Received, other: Received): string | undefined {
  const [own, others] = [fieldsOf(refusal), fieldsOf(other)]
  const telling = tellingDifferences(own, others).filter((path) => (own.get(path) ?? null) !== null)
  const path = telling.findLast((each) => typeof own.get(each) === 'string') ?? telling[0]
  if (path !== undefined) return conditionText(path, own.get(path))
  const added = addedPath(own, others)
  return added && `{ ${added}: { not: null } }`
}

/** Whether a response says something else than `absent`, the response for an absent key. Terms and names may differ. */
export function differsFromAbsent(response: Received, absent: Received): boolean {
  const [own, others] = [fieldsOf(response), fieldsOf(absent)]
  const lacksValue = [...others].some(([path, value]) => value === null && !own.has(path))
  return lacksValue || tellingDifferences(own, others).length > 0
}

/** A condition on the field that has this value, such as `{ value: '' }`. */
export function conditionOn(response: Received, value: unknown, expected = value): string | undefined {
  const path = pathTo(response, value)
  return path === undefined ? undefined : conditionText(path, expected)
}

/** A condition for the response, if it seems to report an absent key. */
export function absentCondition(response: Received): string | undefined {
  const { status = 0 } = response
  const [message] = [...fieldsOf(response)].flatMap(([path, value]) => {
    const [words] = /not.?found|no.such.key|n[o']t.exist/i.exec(String(value)) ?? []
    return words === undefined ? [] : `${path}: "/${words}/"`
  })
  if (message === undefined) return status === 404 ? '{ $status: 404 }' : undefined
  return status === 0 || status === 200 ? `{ ${message} }` : `{ $status: ${status}, ${message} }`
}

/** The path to the first field of the body that has this value. It is `$body` if the value is the whole body. */
export function pathTo(response: Received, value: unknown): string | undefined {
  return [...fieldsOf(response)].find(([path, each]) => path !== '$status' && each === value)?.[0]
}

/** The sentence that shows where a line belongs. `field` is a path such as `operations.read`. */
export function yamlAdvice(field: string, ...lines: readonly string[]): string {
  return `In YAML, give ${field} ${lines.length === 1 ? 'this line' : 'these lines'}:\n${lines.map((line) => `    ${line}`).join('\n')}`
}

function tellingDifferences(own: Fields, others: Fields): string[] {
  const textIn = (fields: Fields, path: string): string => conditionText(path, fields.get(path) ?? null)
  return tellingNames
    .flatMap((names) => [...new Set([...own.keys(), ...others.keys()])].filter((path) => names.test(lastName(path))))
    .filter((path) => textIn(own, path) !== textIn(others, path))
    .filter((path) => typeof own.get(path) !== 'number' || /status$|code$/i.test(path)) // Others are values or indexes.
}

function addedPath(own: Fields, others: Fields): string | undefined {
  return [...own].find(([path, value]) => value !== null && (others.get(path) ?? null) === null)?.[0]
}

function fieldsOf({ body, status }: Received): Fields {
  const inside = (value: unknown, path: string, depth: number): [string, Scalar][] => {
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean' || value === null)
      return [[path || '$body', value]]
    if (!isObject(value) || depth === 0) return []
    return Object.entries(value).flatMap(([name, each]) => inside(each, path ? `${path}.${name}` : name, depth - 1))
  }
  return new Map([...(status === undefined ? [] : [['$status', status] as const]), ...inside(body, '', 3)])
}

function lastName(path: string): string {
  return path.slice(path.lastIndexOf('.') + 1)
}

/** Of a message with keys, addresses or numbers, only the words before them stay the same in other responses. */
function conditionText(path: string, value: unknown): string {
  if (typeof value !== 'string') return `{ ${path}: ${value} }`
  const [, words] =
    (/\d|faultline/.test(value) && /^([a-z _]{2,}?[a-z])(?:[:,.;]| +\S*(?:\d|faultline))/i.exec(value)) || []
  const text = words === undefined ? value.trim().slice(0, 100) : `/^${words}/`
  return `{ ${path}: '${text.replaceAll("'", "''")}' }`
}
