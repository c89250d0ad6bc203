/**
 * Decides whether a setting sends a node to another machine, or to a database on this one. Only the name and the value are
 * known, and not what the program does with them. So a mere resemblance to an address does not count. No host is contacted or
 * resolved.
 */
import { isIP } from 'node:net'

export interface Setting {
  /** A variable such as `DB_HOST`, or a flag such as `--db-host`. Empty for an argument without a flag. */
  readonly name: string
  readonly value: string
}

export interface Destination {
  readonly kind: 'machine' | 'database'
  readonly host: string
}

/** Each matches whole words of a name, as in `RAFT_PEER_URL`. */
const wordIn = (words: string): RegExp => new RegExp(`_(${words})S?_`)
const location = wordIn('DIR|DIRECTORY|FOLDER|FILE|FILENAME')
/** These words name a machine that the nodes do not connect to. */
const mention = wordIn(
  'CORS|ORIGIN|ISSUER|AUDIENCE|HOMEPAGE|ALLOWED|EMAIL|DOC|CALLBACK|REDIRECT|(NO|TRUST)_PROXY|USER_AGENT|(?<!HOST_)NAME',
)
/** As the last word of a name, these say that the value is no address, although it may have that form. */
const noAddress = wordIn('VERSION|RELEASE|BUILD|TAG|IMAGE|MASK|NETMASK|(ALLOW|DENY|BLOCK|WHITE|BLACK)LIST')
const databaseHost = /^_(PG|POSTGRES|MYSQL|MARIADB|MONGO(DB)?|REDIS)_?HOST_$/
const network = wordIn(
  '\\w*HOST|DSN|HOSTNAME|ADDR|ADDRESS|IP|PEER|SERVER|ENDPOINT|URL|URI|NODE|SEED|BROKER|JOIN|CLUSTER|MEMBER|LEADER',
)
/** Unlike `NODE` and `CLUSTER`, these say anywhere in a name that its value is an address. */
const declaresAddress = wordIn('\\w*HOST|HOSTNAME|ADDR|ADDRESS|DSN|ENDPOINT|URL|URI|PEER|SEED|JOIN')

const sourceFile = /\.(proto|ya?ml|toml|ini|conf|cfg|env|[cm]?[jt]sx?|py|sh|so|html|md)$/
const database = /^(postgres(ql)?|mysql|mariadb|mongodb(\+srv)?|rediss?|amqps?|mssql|nats|couchdb)$/i
const networkScheme = /^(https?|wss?|tcp|udp|tls|grpcs?|s?ftp|ssh|s3|gs)$/i
/** A switch, a standard stream, or a number with an optional unit. */
const scalar =
  /^(true|false|yes|no|on|off|none|null|auto|default|any|all|(en|dis)abled|:memory:|std(out|err)|-|\d+(\.\d+)?[a-z%]{0,3})$/i
const loopback = /^(localhost|.*\.localhost|127(\.\d+){3}|0\.0\.0\.0|\[?::1?\]?|\*|)$/i
/** A longer word is a key or a certificate, on which the patterns would take minutes. */
const longestAddress = 4096

/** Returns `undefined` if the setting is harmless. `hostnames` are those of the nodes. */
export function destinationOf({ name, value }: Setting, hostnames: readonly string[]): Destination | undefined {
  const words = wordsIn(name)
  if (mention.test(words) || /^(jdbc:)?(file|sqlite3?|level(db)?|unix):/.test(value)) return undefined
  return value
    .split(/[\s,;"()]+/)
    .filter((part) => part.length <= longestAddress)
    .map((part) => hostOf(words, part, hostnames))
    .find(Boolean)
}

function wordsIn(name: string): string {
  return `_${name.replace(/([a-z\d])([A-Z])/g, '$1_$2').replace(/\W+/g, '_')}_`.toUpperCase()
}

/** The last word of a name says what the value is: `NODE_IMAGE` is an image, and `SEED_NODE_2` is a node. */
function lastWordOf(name: string): string {
  return `_${name.match(/[A-Z]{2,}/g)?.at(-1) ?? ''}_`
}

function hostOf(name: string, part: string, hostnames: readonly string[]): Destination | undefined {
  const [, scheme = '', inUrl, port] = /([a-z][\w+]*):\/\/(?:[^/]*@)?(\[[^\]]*\]|[^:/?#]*)(:\d)?/i.exec(part) ?? []
  // `APP_LINK=myapp://login`, `CACHE_URL=memory://kv` and `http://<host>` name no machine.
  const isDeclared = declaresAddress.test(name) && scheme !== 'memory'
  const isServed =
    isDeclared || part.includes('@') || port !== undefined || networkScheme.test(scheme) || database.test(scheme)
  if (inUrl !== undefined && !/[.:]/.test(inUrl) && !(isServed && /^\w/.test(inUrl)) && !loopback.test(inUrl))
    return undefined
  const host = inUrl ?? addressIn(name, part)
  if (host === undefined || hostnames.includes(host.toLowerCase())) return undefined
  if (!loopback.test(host)) return { kind: 'machine', host }
  return database.test(scheme) || databaseHost.test(name) ? { kind: 'database', host: host || 'localhost' } : undefined
}

/** Reads an address that is no URL. The less its form proves, the more the name must say. */
function addressIn(name: string, part: string): string | undefined {
  // An entry of a list of peers may begin with a name, as in `n2=10.0.0.2:8001`.
  const [, host, port] =
    /^(?:[\w-]+[=@:](?=[\w.-]+:\d))?(\[[^\]]*\]|[\w.-]+)(?::(\d{2,5})(?:\/.*)?)?$/.exec(
      part.replace(/^[\w-]+(=|@(?=.*:))/, ''),
    ) ?? []
  const last = lastWordOf(name)
  if (host === undefined || scalar.test(host) || (noAddress.test(last) && !declaresAddress.test(name))) return undefined
  if (isIP(host.replace(/^\[|\]$/g, ''))) return !noAddress.test(name) || network.test(name) ? host : undefined
  const isDomain = /\.[a-z]{2,}$/i.test(host) && !sourceFile.test(host) && !/\.(json|txt)$/.test(host)
  if (isDomain && port !== undefined) return host
  if (!network.test(name)) return undefined
  const isDeclared = declaresAddress.test(name) && !location.test(last)
  // `orders.created` and `raft.db` have the form of a domain too.
  if (isDomain) return network.test(last) || isDeclared || host.split('.').length > 2 ? host : undefined
  if (!/^[a-z]/i.test(host)) return undefined
  const isHostOfService =
    databaseHost.test(name) ||
    /(?<!^|BIND|LISTEN|VIRTUAL)(_|DB)(HOST|ADDR)S?_(\d+_)?$|_(DB|DATABASE)_(ADDRESS|HOSTNAME)_$/.test(name)
  // `node:22` is an image and `burst:100` a limit. Servers rarely have such low ports.
  return isHostOfService || Number(port) >= (network.test(last) ? 80 : 1024) ? host : undefined
}
