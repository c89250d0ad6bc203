/** Resolves the names of the machine itself. All other names are refused. */
import { realFiles } from './fs.ts'
import { binding, errno, type Request } from './internals.ts'
import { refuse } from './refusals.ts'
import { replaceIo } from './replace.ts'

/** The name of every simulated machine. */
export const hostname = 'simulated'

const ownName = new RegExp(`(^|\\.)(localhost|${hostname})\\.?$`, 'i')

export function simulateNames(): void {
  const cares = binding<{ ChannelWrap: { prototype: object } }>('cares_wrap')
  replaceIo(cares, 'getaddrinfo', (self, request: Request, name: string, family: number) => {
    if (!ownName.test(name)) refuse(self, `looks up the host ${name}`)
    self.inPool(() => {
      if (family === 6 && !hasIpv6Localhost()) request.oncomplete(errno('EAI_AGAIN'))
      else request.oncomplete(0, [family === 6 ? '::1' : '127.0.0.1'])
    })
    return 0
  })
  replaceIo(cares, 'getnameinfo', (self) => refuse(self, 'asks a name server'))
  // gRPC asks for the TXT records of each host.
  const resolver = cares.ChannelWrap.prototype
  for (const query of Object.getOwnPropertyNames(resolver).filter((name) => /^(query|getHostByAddr)/.test(name))) {
    replaceIo(resolver, query, (self, request: Request, name: string) => {
      if (!ownName.test(name)) refuse(self, `asks a name server for ${name}`)
      self.inPool(() =>
        query === 'queryA' ? request.oncomplete(0, ['127.0.0.1'], [0]) : request.oncomplete('ENODATA'),
      )
      return 0
    })
  }
}

/** Without this entry, a real node asks a name server, which it cannot reach. */
function hasIpv6Localhost(): boolean {
  const path = '/etc/hosts'
  return realFiles.kindOf(path) === 'file' && /^\s*::1\b[^#\n]*[ \t]localhost(\s|$)/m.test(String(realFiles.read(path)))
}
