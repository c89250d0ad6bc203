/**
 * Compare-and-set for stores that compare a version instead of the value. It reads the key, and then writes if the version
 * is unchanged. The checker gets only what is certain:
 *
 * - The read has another value: a mismatch, at the moment of that read.
 * - The write succeeds: the key had that version, and so the expected value.
 * - The read fails, or the version has changed: no effect. The value may be the same again, so that is no mismatch.
 * - The read of a repetition has another value: no result, because the first attempt may have written that value.
 */
import { isDeepStrictEqual } from 'node:util'
import { DefinitionError } from '../../base/definition-error.ts'
import { stringifyExact } from '../../base/exact-json.ts'
import { extract } from '../../base/placeholders.ts'
import { textOf } from '../clients/client-errors.ts'
import { quotedBody } from '../clients/http.ts'
import { presentOperation, type RawResponses } from '../clients/raw-responses.ts'
import { SurelyFailed } from '../definition.ts'
import type { Client } from './client.ts'
import type { OperationFields } from './schema.ts'
import type { Arguments, Exchange } from './transports.ts'

export interface Versioned {
  readonly value: unknown
  readonly version: string | number | bigint
}

type Send<Result> = (client: Client, args: Arguments) => Promise<Result>

/** Consul, etcd, NATS, Nomad and Vault all take this version to mean that the key must be absent. */
const absentVersion = 0

export function usesVersion(fields: OperationFields): boolean {
  return /(?<!\$)\{version[|}]/.test(stringifyExact(fields))
}

/** `path` is the field `version` of the read. */
export function versionedResult(path: string, value: unknown, exchange: Exchange, context: object): Versioned {
  if (value === undefined || value === null) return { value: null, version: absentVersion }
  const [, header] = /^\$headers\.([^|]+)/.exec(path) ?? []
  const version =
    header === undefined
      ? extract(exchange.body, path, context)
      : extract(exchange.headers?.[header.toLowerCase()], path.slice(`$headers.${header}`.length))
  const isWhole = typeof version === 'bigint' || (typeof version === 'number' && Number.isSafeInteger(version))
  if (typeof version === 'string' || isWhole) return { value, version }
  throw new DefinitionError(
    `operations.read.version is '${path}', but no string or whole number is there: ${exchange.describe()}`,
  )
}

export function versionedCas(read: Send<Versioned>, write: Send<unknown>): Send<unknown> {
  return async (client, args) => {
    const operation = presentOperation()
    // The trial takes `SurelyFailed` for a match of the definition's `surelyFailed`.
    const Failure = operation?.isTrial ? Error : SurelyFailed
    // A timeout closes the client, so no write follows it.
    if (operation) operation.isOnlyReading = true
    const { value, version } = await read(client, { key: args.key ?? null }).catch((cause: unknown) => {
      throw cause instanceof DefinitionError ? cause : new Failure(`its read failed: ${textOf(cause)}`, { cause })
    })
    const isMismatch = !isDeepStrictEqual(value, args.from)
    if (isMismatch && operation?.delivery.ids) throw new Failure('the value has changed since the first attempt')
    if (isMismatch) return false
    if (operation) operation.isOnlyReading = false
    const result = await write(client, { ...args, version })
    if (result !== false) return result
    throw new Failure(
      operation?.isTrial ? refusedVersion(version, operation) : 'the version has changed since its read',
    )
  }
}

/** The trial is the only client, so the version cannot have changed. */
function refusedVersion(version: Versioned['version'], { texts }: Pick<RawResponses, 'texts'>): string {
  const what = `the store refused the version ${version}, which it had just returned (${quotedBody(texts.at(-1) ?? '')})`
  return String(version).startsWith('W/"')
    ? `${what}. That is a weak ETag, and If-Match never matches a weak tag (RFC 9110, 13.1.1). Let the store send strong tags, or leave out cas`
    : `${what}. Check operations.read.version, and where operations.cas sends {version}`
}
