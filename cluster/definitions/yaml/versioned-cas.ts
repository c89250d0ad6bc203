/**
 * Compare-and-set for stores that compare a version instead of the value. It reads the key, and then writes if the version
 * is unchanged. The checker gets only what is certain:
 *
 * - The read has another value: a mismatch, at the moment of that read.
 * - The write succeeds: the key had that version, and so the expected value.
 * - The read fails, or the version has changed: no effect. The value may be the same again, so that is no mismatch.
 */
import { isDeepStrictEqual } from 'node:util'
import { DefinitionError } from '../../base/definition-error.ts'
import { extract } from '../../base/placeholders.ts'
import { textOf } from '../../clients/client-connection.ts'
import { presentOperation } from '../../clients/raw-responses.ts'
import { SurelyFailed } from '../definition.ts'
import type { Client } from './client.ts'
import type { OperationFields } from './schema.ts'
import type { Arguments, Exchange } from './transports.ts'

export interface Versioned {
  readonly value: unknown
  readonly version: string | number
}

type Send<Result> = (client: Client, args: Arguments) => Promise<Result>

/** Consul, etcd, NATS, Nomad and Vault all take this version to mean that the key must be absent. */
const absentVersion = 0

export function usesVersion(fields: OperationFields): boolean {
  return /(?<!\$)\{version[|}]/.test(JSON.stringify(fields))
}

/** `path` is the field `version` of the read. */
export function versionedResult(path: string, value: unknown, exchange: Exchange, context: object): Versioned {
  if (value === undefined || value === null) return { value: null, version: absentVersion }
  const [, header] = /^\$headers\.([^|]+)/.exec(path) ?? []
  const version =
    header === undefined
      ? extract(exchange.body, path, context)
      : extract(exchange.headers?.[header.toLowerCase()], path.slice(`$headers.${header}`.length))
  if (typeof version === 'string' || Number.isSafeInteger(version))
    return { value, version: version as string | number }
  throw new DefinitionError(
    `operations.read.version is '${path}', but no string or whole number below 2^53 is there: ${exchange.describe()}`,
  )
}

export function versionedCas(read: Send<Versioned>, write: Send<unknown>): Send<unknown> {
  return async (client, args) => {
    const operation = presentOperation()
    // A timeout closes the client, so no write follows it.
    if (operation) operation.isOnlyReading = true
    const { value, version } = await read(client, { key: args.key ?? null }).catch((cause: unknown) => {
      throw cause instanceof DefinitionError ? cause : new SurelyFailed(`its read failed: ${textOf(cause)}`, { cause })
    })
    if (!isDeepStrictEqual(value, args.from)) return false
    if (operation) operation.isOnlyReading = false
    const result = await write(client, { ...args, version })
    if (result === false) throw new SurelyFailed('the version has changed since its read')
    return result
  }
}
