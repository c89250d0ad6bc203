/** How the clients for HTTP and gRPC check the certificate of a node. */
import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate } from 'node:tls'

interface Trust {
  readonly ca?: string | Uint8Array
  readonly servername?: string
}

/** The host of the node behind each proxy of the tester, by the proxy's address. A certificate names the node. */
export const proxiedHosts = new Map<string, string>()

export function tlsOptions(url: URL, { ca, servername }: Trust) {
  const name = servername ?? proxiedHosts.get(url.host) ?? hostOf(url)
  return {
    ...(ca === undefined ? {} : { ca: Buffer.from(ca) }),
    ...(isIP(name) === 0 ? { servername: name } : {}),
    checkServerIdentity: (_host: string, certificate: PeerCertificate) => checkServerIdentity(name, certificate),
  }
}

export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '')
}
