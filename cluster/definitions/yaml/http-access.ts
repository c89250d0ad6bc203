/** Reads how a definition in YAML reaches the HTTP servers of its nodes: the fields `url`, `ca`, `servername` and `headers`. */
import { X509Certificate } from 'node:crypto'
import { resolve } from 'node:path'
import { unescape as unescapeUrl } from 'node:querystring'
import { DefinitionError } from '../../base/definition-error.ts'
import { fill, fillEnvironment } from '../../base/placeholders.ts'
import { readText } from '../../base/read-text.ts'
import { addSecret, isSecretName } from '../../base/secrets.ts'
import type { HttpOptions } from '../clients/http.ts'
import type { DefinedNode } from '../definition.ts'
import type { ClientFields } from './schema.ts'

type Headers = NonNullable<ClientFields['headers']>

export interface HttpAccess {
  /** The scheme and address of a node: `https://127.0.0.1:21001`. */
  origin(node: Pick<DefinedNode, 'id' | 'address'>): string
  options(node: DefinedNode): HttpOptions
}

/** `directory` is that of the definition. Throws a `DefinitionError` for a wrong field. */
export function httpAccess(fields: ClientFields, directory: string): HttpAccess {
  const { nodes, servername, url = 'http://{address}' } = fields
  const [, scheme, user] = /^(https?):\/\/(?:(.+)@)?\{address\}\/?$/.exec(url) ?? []
  if (scheme === undefined) {
    throw new DefinitionError(`url is '${url}'; expected 'https://{address}' or 'https://USER:PASSWORD@{address}'`)
  }
  // The addresses of a running cluster may have their own scheme.
  const addresses = typeof nodes === 'object' ? nodes : {}
  const schemeOf = (id: string): string => /^(https?):\/\//.exec(addresses[id] ?? '')?.[1] ?? scheme
  const ca = fields.ca === undefined ? undefined : readCertificates(resolve(directory, fillEnvironment(fields.ca)))
  if ((ca ?? servername) !== undefined && !['', ...Object.keys(addresses)].some((id) => schemeOf(id) === 'https')) {
    throw new DefinitionError("ca and servername are for TLS, but clients use http://; add url: 'https://{address}'")
  }
  const headers = headersOf(splitHeaders(fields).ofAll)
  const steps = 'steps' in fields ? Object.keys(fields.steps ?? {}) : []
  /** A header with the result of a step is left out until that step is done. */
  const isDue = (node: DefinedNode) => (template: string) =>
    steps.every(
      (name) => name in (node.steps ?? {}) || !new RegExp(`\\{steps\\.${RegExp.escape(name)}[.|}]`).test(template),
    )
  return {
    origin: (node) => `${schemeOf(node.id)}://${node.address}`,
    options: (node) => ({
      ...(ca === undefined ? {} : { ca }),
      ...(servername === undefined ? {} : { servername: fill(servername, node) }),
      headers: {
        ...(user === undefined ? {} : { authorization: basicAuthentication(user, node) }),
        ...headers(node, isDue(node)),
      },
    }),
  }
}

const operationPlaceholder = /(?<!\$)\{(requestId|clientId|serial|key)[|}]/

/** Splits the field `headers`. Only operations have ids and a key, so a header with one of them is sent only there. */
export function splitHeaders({ headers }: Pick<ClientFields, 'headers'>): Record<'ofAll' | 'ofOperations', Headers> {
  const { ofAll = [], ofOperations = [] } = Object.groupBy(Object.entries(headers ?? {}), ([, value]) =>
    operationPlaceholder.test(String(value)) ? 'ofOperations' : 'ofAll',
  )
  return { ofAll: Object.fromEntries(ofAll), ofOperations: Object.fromEntries(ofOperations) }
}

/** Returns a function that fills in the placeholders of the headers. */
export function headersOf(
  given: Headers,
): (context: object, isWanted?: (template: string) => boolean) => Record<string, string> {
  const headers = Object.entries(given)
  for (const [name, value] of headers) {
    // A token that is written out is masked too, if a node quotes it.
    if (isSecretName(name) && !String(value).includes('{')) addSecret(String(value).replace(/^\w+ /, ''), 'PASSWORD')
  }
  return (context, isWanted = () => true) =>
    Object.fromEntries(
      headers
        .filter(([, value]) => isWanted(String(value)))
        .map(([name, value]) => [name.toLowerCase(), fill(String(value), context)]),
    )
}

function basicAuthentication(user: string, node: DefinedNode): string {
  const encoded = Buffer.from(fill(unescapeUrl(user), node)).toString('base64')
  addSecret(encoded, 'PASSWORD')
  return `Basic ${encoded}`
}

function readCertificates(path: string): string {
  try {
    const text = readText(path)
    new X509Certificate(text) // Node.js would ignore a file without certificates.
    return text
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new DefinitionError(`ca names ${path}; expected a file with certificates in PEM format (${why})`, { cause })
  }
}
