/** Resolves the names of the nodes, and of the machine itself. All other names are refused, so no query leaves the process. */
import { hostnameAdvice, plainName, unknownHosts } from '../../../definitions/host-names.ts'
import { realFiles } from './fs.ts'
import { binding, errno, type Request } from './internals.ts'
import type { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { replaceIo } from './replace.ts'

/** The name of each simulated machine whose definition lacks `hostname`. */
const defaultName = 'simulated'

const localName = new RegExp(`(^|\\.)(localhost|${defaultName})\\.?$`, 'i')

export function hostnameOf({ machine }: Process): string {
  return machine.hostname ?? defaultName
}

export function simulateNames(): void {
  const cares = binding<{ ChannelWrap: { prototype: object } }>('cares_wrap')
  replaceIo(cares, 'getaddrinfo', (self, request: Request, name: string, family: number) => {
    const address = addressOf(self, name)
    self.inPool(() => {
      if (family !== 6) request.oncomplete(0, [address])
      else if (!localName.test(name)) request.oncomplete(errno('EAI_NODATA'))
      else if (hasIpv6Localhost()) request.oncomplete(0, ['::1'])
      else request.oncomplete(errno('EAI_AGAIN'))
    })
    return 0
  })
  replaceIo(cares, 'getnameinfo', (self) => refuse(self, 'asks a name server'))
  // gRPC asks for the TXT records of each host.
  const resolver = cares.ChannelWrap.prototype
  for (const query of Object.getOwnPropertyNames(resolver).filter((name) => /^(query|getHostByAddr)/.test(name))) {
    replaceIo(resolver, query, (self, request: Request, name: string) => {
      if (query === 'getHostByAddr') refuse(self, `asks a name server for ${name}`)
      // The records of a service have names such as `_grpc_config.HOST`.
      const address = addressOf(self, /^queryA/.test(query) ? name : name.replace(/^(_[^.]*\.)+/, ''))
      self.inPool(() => (query === 'queryA' ? request.oncomplete(0, [address], [0]) : request.oncomplete('ENODATA')))
      return 0
    })
  }
}

/** Refuses a name that is unknown. */
export function addressOf(self: Process, name: string): string {
  const { addresses, hostnames } = self.machine.names ?? {}
  const address = addresses?.get(plainName(name))
  if (address !== undefined) return address
  if (localName.test(name)) return '127.0.0.1'
  // The clients of real processes run outside the namespaces, and do not know the names of the nodes either.
  if (hostnames === undefined) refuse(self, `looks up the host ${name} instead of using the \`address\` of a node`)
  return refuse(self, `looks up ${unknownHosts([name], hostnames)}`, hostnameAdvice([name], hostnames))
}

/** Without this entry, a real node asks a name server, which does not know the name. */
function hasIpv6Localhost(): boolean {
  const path = '/etc/hosts'
  return realFiles.kindOf(path) === 'file' && /^\s*::1\b[^#\n]*[ \t]localhost(\s|$)/m.test(String(realFiles.read(path)))
}
