/** Derives from the responses of nodes the conditions that a definition in YAML lacks, and writes them as YAML. */
import { isObject } from '../../base/schema.ts'
import type { Received } from '../../system/operation.ts'

type Scalar = string | number | boolean | null

/** The names of the fields in which APIs say how a request has ended, the most specific ones first. */
const tellingNames = [
  /^\$status$/,
  /^(swapped|succeeded|success|ok|applied|committed|found|exists)$/i,
  /^(status|code|type|result|outcome|\$body)$/i,
  /^(err|error|reason|message|msg|redirect)/i,
]

/** A condition that holds for `response` but not for `other`, such as `{ success: true }`. */
export function conditionBetween(response: Received, other: Received): string | undefined {
  const [own, others] = [fieldsOf(response), fieldsOf(other)]
  const differing = [...new Set([...own.keys(), ...others.keys()])].filter(
    (path) => (own.get(path) ?? null) !== (others.get(path) ?? null),
  )
  const telling = tellingNames.flatMap((names) => differing.filter((path) => names.test(lastName(path))))
  // A number in `result` is rather a value or an index than a code.
  const steady = telling.filter((path) => typeof own.get(path) !== 'number' || /status$|code$/i.test(path))
  const path = steady.find((each) => own.has(each)) ?? steady[0]
  return path === undefined ? undefined : conditionText(path, own.get(path) ?? null)
}

/** A condition on the field that has this value, such as `{ value: '' }`. */
export function conditionOn(response: Received, value: unknown, expected = value): string | undefined {
  const path = pathTo(response, value)
  return path === undefined ? undefined : conditionText(path, expected)
}

/** The path to the first field of the body that has this value. It is `$body` if the value is the whole body. */
export function pathTo(response: Received, value: unknown): string | undefined {
  return [...fieldsOf(response)].find(([path, each]) => path !== '$status' && each === value)?.[0]
}

/** The sentence that shows where a line belongs. `field` is a path such as `operations.read`. */
export function yamlAdvice(field: string, ...lines: readonly string[]): string {
  return `In YAML, give ${field} ${lines.length === 1 ? 'this line' : 'these lines'}:\n${lines.map((line) => `    ${line}`).join('\n')}`
}

function fieldsOf({ body, status }: Received): Map<string, Scalar> {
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
  const [, words] = /^([a-z _]{3,}?)[ :,.;'"(]+(?:\S*\d|faultline).*$/is.exec(value) ?? []
  const text = words === undefined ? value.trim().slice(0, 100) : `/^${words}/`
  return `{ ${path}: '${text.replaceAll("'", "''")}' }`
}
