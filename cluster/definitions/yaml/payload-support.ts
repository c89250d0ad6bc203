/** Reads from a definition whether its requests can carry any string as a value. */
import { isObject } from '../../base/schema.ts'
import type { PayloadSupport } from '../../interfaces/payloads.ts'
import type { Written } from '../../interfaces/system-kind.ts'

/** Code of the user was promised numbers. That includes the commands and the client program of a definition in YAML. */
export function payloadSupportOf({ fields, format, operations = {} }: Written): PayloadSupport {
  const requestsOf = (f: string) => [operations[f], operations[f]?.fromAbsent].filter(isObject)
  const hasCommand = ['read', 'write', 'cas'].flatMap(requestsOf).some(({ command }) => command !== undefined)
  return {
    isDrawn: format === 'YAML' && !fields.client && !hasCommand,
    unescapedIn: ['write', 'cas'].find((f) => !requestsOf(f).every(escapes)),
  }
}

const placeholder = /\{(?:value|from|to)(?:[.|]\w+)*\}/

/** A URL is always encoded. A value within a longer string, such as `SET {key} {value}`, is part of a language that we do not know. */
function escapes({ body, command, headers, line, text }: Written['fields']): boolean {
  const raw = stringsIn([command, headers, typeof line === 'string' ? line : ''])
  const longer = stringsIn([body, line, text]).filter((each) => each.replace(placeholder, '') !== '')
  return ![...raw, ...longer].some((each) => placeholder.test(each))
}

function stringsIn(value: unknown): string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : []
}
