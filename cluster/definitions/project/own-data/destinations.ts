/**
 * Decides whether a setting sends a node to something that it may change outside its own directory. Only the name and the
 * value are known, and not what the program does with them. So an unclear path counts as written, and the user decides.
 */
import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, isAbsolute, relative, resolve } from 'node:path'

export interface Setting {
  /** A variable such as `DATA_DIR`, or a flag such as `--data-dir`. Empty for an argument without a flag. */
  readonly name: string
  readonly value: string
}

export interface Surroundings {
  readonly nodeDirectory: string
  /** Differs from `nodeDirectory` if the package manager starts the node. */
  readonly workingDirectory: string
  /** The host names of the nodes. */
  readonly hostnames: readonly string[]
}

export type Destination =
  | { readonly kind: 'folder' | 'file'; readonly path: string }
  | { readonly kind: 'machine' | 'database'; readonly host: string }

/** Each matches whole words of a name, as in `RAFT_DATA_DIR`. */
const wordIn = (words: string): RegExp => new RegExp(`_(${words})S?_`)
const storage = wordIn(
  '(DATA|LOG|WAL|DB|WORK|STATE|RAFT|SNAP)(DIR|PATH|FILE)|DATA|DB|DATABASE|SQLITE|LEVELDB|LOG|WAL|JOURNAL|STATE|STOR(AG)?E|' +
    'SNAPSHOT|BACKUP|PERSIST(ENCE)?|PID|OUT(PUT)?|UPLOAD|CACHE',
)
const location = wordIn('DIR|DIRECTORY|FOLDER|FILE|FILENAME')
const certificate = wordIn(
  'CA|CERT|CERTIFICATE|CRT|KEY(?=S?_((FILE|PATH|DIR)_)?$)|(CA|CERT|KEY)FILE|PEM|TLS|SSL|CREDENTIAL|SECRET|TOKEN|PASSWORD',
)
const onlyRead = wordIn(
  'CONFIG|CONF|SETTING|PROTO|SCHEMA|TEMPLATE|LICEN[CS]E|STATIC|PUBLIC|ASSET|MIGRATION|BIN|BINARY|EXECUTABLE|SHELL',
)
/** These are only read if they are files. */
const description = wordIn('CONFIG|CONF|SETTING|SCHEMA|PEER|SEED|CLUSTER|MEMBER|TOPOLOGY')
/** These name a machine that the nodes do not connect to. */
const mention = wordIn('CORS|ORIGIN|ISSUER|AUDIENCE|HOMEPAGE|ALLOWED|EMAIL|DOC|CALLBACK|REDIRECT|(?<!HOST_)NAME')
const databaseHost = /^_(PG|POSTGRES|MYSQL|MARIADB|MONGO(DB)?|REDIS)_?HOST_$/
const ofTools =
  /^(PATH|NODE_PATH|PYTHONPATH|LD_\w+|(JAVA|GO|NVM|PNPM|CARGO)_?(HOME|ROOT|PATH|DIR)|TS_NODE_\w+|TSX_\w+)$/
const network = wordIn(
  '\\w*HOST|DSN|HOSTNAME|ADDR|ADDRESS|IP|PEER|SERVER|ENDPOINT|URL|URI|NODE|SEED|BROKER|JOIN|CLUSTER|MEMBER|LEADER',
)

const dataFile = /\.(db|sqlite3?|log|wal|jsonl|ndjson|aof|rdb|dat|snap(shot)?|pid|sock)$/
const certificateFile = /\.(pem|crt|cer|der|key|pub|p12|pfx|jks)$/
const sourceFile = /\.(proto|ya?ml|toml|ini|conf|cfg|env|[cm]?[jt]sx?|py|sh|so|html|md)$/
const database = /^(postgres(ql)?|mysql|mariadb|mongodb(\+srv)?|rediss?|amqps?|mssql|nats|couchdb)$/i
const loopback = /^(localhost|.*\.localhost|127(\.\d+){3}|0\.0\.0\.0|\[?::1?\]?|\*|)$/i

/** Returns `undefined` if the setting is harmless. */
export function destinationOf({ name, value }: Setting, surroundings: Surroundings): Destination | undefined {
  if (ofTools.test(name) || value === '') return undefined
  const words = `_${name.replace(/([a-z\d])([A-Z])/g, '$1_$2').replace(/\W+/g, '_')}_`.toUpperCase()
  const [, path] = /^(?:jdbc:)?(?:file|sqlite3?|level(?:db)?|unix):(?:\/\/)?([^?]+)/.exec(value) ?? []
  if (path !== undefined) return placeOf(`${words}FILE_`, path, surroundings)
  const remote = (mention.test(words) ? [] : value.split(/[\s,;"()]+/)).map((part) => hostOf(words, part, surroundings))
  return remote.find(Boolean) ?? (value.includes('://') ? undefined : placeOf(words, value, surroundings))
}

function placeOf(
  name: string,
  value: string,
  { nodeDirectory, workingDirectory }: Surroundings,
): Destination | undefined {
  const path = resolve(workingDirectory, value.replace(/^~(?=\/|$)/, homedir()))
  if (!relative(nodeDirectory, path).startsWith('..') || /^\/(dev(?!\/shm)|proc|sys)\//.test(path)) return undefined
  const found = existsSync(path) ? statSync(path) : undefined
  const isData = storage.test(name) || dataFile.test(path)
  const isNamed = location.test(name) || (isData && (/_PATH_/.test(name) || dataFile.test(path)))
  // `/api/v1` is the path of a URL, `info` is the level of a log, and `/var/lib/store` may not exist yet.
  const [, top = ''] = path.split('/')
  const looksLikePath = isAbsolute(value)
    ? !/_(URL|ROUTE|PREFIX|ENDPOINT)_$/.test(name) && (isData || (top !== '' && existsSync(`/${top}`)))
    : /^(~|\.\.?)(\/|$)/.test(value) || (isData && found !== undefined)
  if (!isNamed && !looksLikePath) return undefined
  if (certificateFile.test(path) || (certificate.test(name) && !dataFile.test(path) && (!isData || found?.isFile())))
    return undefined
  const isFile = found ? !found.isDirectory() : /\.\w+$/.test(path) || /FILE/.test(name)
  const isSource = isFile && (sourceFile.test(path) || (found !== undefined && (found.mode & 0o111) !== 0))
  const fileName = `_${basename(path).replace(/[^a-z]+/gi, '_')}_`.toUpperCase()
  if (
    isFile &&
    !dataFile.test(path) &&
    description.test(isData ? name.replace(/_(CLUSTER|PEER|MEMBER)S?(?=_)/, '') : name + fileName)
  )
    return undefined
  if (!isData && (onlyRead.test(name) || isSource)) return undefined
  if (isFile && found !== undefined && !isWritable(path)) return undefined
  return { kind: isFile ? 'file' : 'folder', path }
}

function hostOf(name: string, part: string, { hostnames }: Surroundings): Destination | undefined {
  const [, scheme = '', inUrl] = /([a-z][\w+]*):\/\/(?:[^/]*@)?(\[[^\]]*\]|[^:/?#]*)/i.exec(part) ?? []
  // An entry of a list of peers may begin with a name, as in `n2=10.0.0.2:8001`.
  const [, bare, port] =
    /^(?:[\w-]+[=@:](?=[\w.-]+:\d))?(\[[^\]]*\]|[\w.-]+)(?:(:\d{2,5})(?:\/.*)?)?$/.exec(
      part.replace(/^[\w-]+(=|@(?=.*:))/, ''),
    ) ?? []
  const isAddress = /^\d+(\.\d+){3}$|^\[.*:.*\]$/.test(bare ?? '') && !/_(VERSION|MASK|NETMASK)_/.test(name)
  const isDomain = /\.[a-z]{2,}$/i.test(bare ?? '') && !sourceFile.test(bare ?? '') && !/\.(json|txt)$/.test(bare ?? '')
  const isName = /^[a-z]/i.test(bare ?? '') && (port !== undefined || /(HOST|_ADDR|_ADDRESS)S?_$/.test(name))
  const isHost = isAddress || (isDomain && port !== undefined) || (network.test(name) && (isDomain || isName))
  const host = inUrl ?? (isHost && !/^(true|false)$/.test(part) ? bare : undefined)
  if (host === undefined || hostnames.includes(host.toLowerCase())) return undefined
  if (!loopback.test(host)) return { kind: 'machine', host }
  return database.test(scheme) || databaseHost.test(name) ? { kind: 'database', host: host || 'localhost' } : undefined
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}
