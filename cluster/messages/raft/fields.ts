/** Finds the fields of Raft in a message by their names, in any envelope and any spelling. */
import type { FieldRole, RaftMapping } from '../../system/audit-settings.ts'

/** The fields of one message. `type` joins all fields that name its kind. */
export interface Fields {
  type: string | undefined
  term: number | undefined
  group: string | undefined
  isPre: boolean | undefined
  isReply: boolean | undefined
  lastIndex: number | undefined
  lastTerm: number | undefined
  granted: boolean | undefined
  prevIndex: number | undefined
  prevTerm: number | undefined
  entries: readonly unknown[] | undefined
  entryTerm: undefined
  commit: number | undefined
  round: number | undefined
  success: boolean | undefined
  match: number | undefined
  refusedIndex: number | undefined
  entryCount: number | undefined
  snapshotIndex: number | undefined
  snapshotTerm: number | undefined
  /** The names of the objects around the term, as in `{ "AppendEntries": { "term": 1 } }`. */
  envelope: string
  /** The highest number in a field whose name has no role, but mentions a commit. */
  otherCommit: number | undefined
  /** The highest number in any field without a role. */
  otherNumber: number | undefined
  /** A field without a role is a boolean, which may be inverted, or a word such as `rejected`. */
  mayRefuse: boolean
}

/**
 * A name matches the end of a field's path, in lower case and without punctuation. So `previndex` matches `prevIndex`,
 * `prev_index`, `prev.index` and `data.prev.index`. The names are those of the paper, of common libraries, and of
 * Kleppmann's lecture notes, whose lengths equal indexes that start at 1.
 */
const usualNames: Readonly<Record<FieldRole, string>> = {
  type: 'type kind method rpc rpctype msgtype messagetype action event op cmd tag',
  term: 'term currentterm curterm termnumber termid leaderterm candidateterm candidatesterm cterm voterterm followerterm',
  group: 'group groupid raftgroup raftgroupid shard shardid rangeid regionid partition partitionid tabletid',
  isPre: 'pre prevote isprevote ispre preelection ispreelection dryrun',
  isReply: 'reply isreply response isresponse',
  lastIndex:
    'lastlogindex lastlogidx lastindex lastidx last lastentryindex loglength cloglength candidatelastlogindex candidateloglength',
  lastTerm: 'lastlogterm lastterm lastentryterm clogterm candidatelastlogterm candidatelogterm',
  granted: 'votegranted granted grant isgranted isvotegranted grantvote votegiven',
  prevIndex:
    'prevlogindex prevlogidx previndex previdx prev previouslogindex previousindex preventryindex prelogindex ' +
    'previousentryidentifierindex prefixlen prefixlength',
  prevTerm:
    'prevlogterm prevterm previouslogterm previousterm preventryterm prelogterm previousentryidentifierterm prefixterm',
  entries: 'entries logentries entry logs suffix',
  entryTerm: 'term termnumber termid entryterm logterm',
  commit: 'leadercommit leadercommitindex leadercommitidx commit commitindex commitidx committedindex commitlength',
  round: 'round',
  success: 'success ok succeeded successful issuccess accepted',
  match: 'match matchindex matchidx matchedindex ack',
  refusedIndex: 'refused rejectedindex prevlogindexfromrequest',
  entryCount: 'numberofentriessentinrequest',
  snapshotIndex: 'lastincludedindex lastincludeindex snapshotindex chunkindex',
  snapshotTerm: 'lastincludedterm lastincludeterm snapshotterm chunkterm',
}

/** Objects that describe an entry or hold the user's data. A `term` in them is not the sender's. */
const notEnvelopes =
  /^(conflict|hint|entry|log|prev|last|snapshot|chunk|leaderid|command$|value$|state$)(?!.*(request|response|reply|args|ote)$)/
const refusals = /^(no$|not|reject|den|refus|fail|mismatch|conflict|stale)/i
const maxDepth = 4
/** Keys may be the user's data, so the number of remembered paths is limited. */
const maxPaths = 2_000

/** A path that has occurred in a message. */
interface Path {
  readonly names: readonly string[]
  readonly text: string
  readonly role: FieldRole | 'otherCommit' | undefined
  readonly isGiven: boolean
  readonly envelope: string
  readonly children: Map<string, Path>
}

export class FieldFinder {
  readonly #given = new Map<string, FieldRole>()
  readonly #usual = new Map<string, FieldRole>()
  readonly #entryTermNames: readonly string[]
  readonly #root: Path = { names: [], text: '', role: undefined, isGiven: false, envelope: '', children: new Map() }
  #paths = 0
  #entryTermKey = 'term'
  /** The paths of the fields of the last message. */
  readonly found: Path[] = []

  constructor(given: RaftMapping['fields'] = {}) {
    for (const [role, usual] of Object.entries(usualNames) as [FieldRole, string][]) {
      const own = given[role]
      if (role === 'entryTerm' || own === false) continue
      for (const name of usual.split(' ')) this.#usual.set(name, role)
      for (const name of [own ?? []].flat()) this.#given.set(plain(name), role)
    }
    const { entryTerm = usualNames.entryTerm.split(' ') } = given
    this.#entryTermNames = entryTerm === false ? [] : [entryTerm].flat().map(plain)
    if (given.entryTerm !== undefined) this.#entryTermKey = ''
  }

  fieldsOf(body: unknown): Fields {
    const fields = noFields()
    this.found.length = 0
    if (typeof body === 'object' && body !== null) this.#visit(body, this.#root, fields)
    return fields
  }

  /** The name of the field in which entries have their term, once an entry has shown it. */
  entryTermName: string | undefined

  termOfEntry(entry: unknown): number | undefined {
    if (typeof entry !== 'object' || entry === null) return undefined
    const fields = entry as Readonly<Record<string, unknown>>
    if (fields[this.#entryTermKey] === undefined) {
      const key = Object.keys(fields).find((each) => this.#entryTermNames.includes(plain(each)))
      if (key === undefined) return undefined
      this.#entryTermKey = key
    }
    this.entryTermName = this.#entryTermKey
    return wholeNumber(fields[this.#entryTermKey])
  }

  #visit(object: object, parent: Path, fields: Fields): void {
    for (const key in object) {
      const value = (object as Readonly<Record<string, unknown>>)[key]
      const path = parent.children.get(key) ?? this.#newPath(parent, key)
      if (path.role !== undefined && this.#take(path, value, fields)) continue
      fields.mayRefuse ||= typeof value === 'boolean' || (typeof value === 'string' && refusals.test(value))
      const number = wholeNumber(value)
      if (number !== undefined) fields.otherNumber = Math.max(number, fields.otherNumber ?? number)
      if (typeof value !== 'object' || value === null || path.names.length >= maxDepth) continue
      // The arguments of JSON-RPC and the events of Socket.IO are short lists.
      if (!Array.isArray(value) || (value.length <= 2 && /^(params|args|arguments)$/i.test(key)))
        this.#visit(value, path, fields)
    }
  }

  /** Returns whether the value has the type of the path's role. */
  #take(path: Path, raw: unknown, fields: Fields): boolean {
    const { role } = path
    if (role === undefined) return false
    const value = valueAs(role, raw)
    if (value === undefined) return false
    const slots: Record<typeof role, unknown> = fields
    const earlier = slots[role]
    if (earlier === undefined) slots[role] = value
    else if (role === 'type') slots[role] = `${earlier} ${value}`
    else if (role === 'otherCommit') slots[role] = Math.max(Number(earlier), Number(value))
    else {
      const at = this.found.findIndex((other) => other.role === role)
      if (!isBetter(path, this.found[at] ?? path)) return true
      this.found.splice(at, 1)
      slots[role] = value
    }
    if (role === 'term') fields.envelope = path.envelope
    this.found.push(path)
    return true
  }

  #newPath(parent: Path, key: string): Path {
    const names = [...parent.names, plain(key)]
    // The longest end comes first, so `prev.term` is no `term`.
    const ends = names.map((_, at) => names.slice(at).join(''))
    const roleIn = (table: Map<string, FieldRole>) => ends.map((end) => table.get(end)).find(Boolean)
    const [given, usual] = [roleIn(this.#given), roleIn(this.#usual)]
    const isOfEntry = parent.names.some((name) => notEnvelopes.test(name))
    const isMisplaced = isOfEntry && usual !== undefined && !/(Index|Term)$/.test(usual)
    const role = given ?? (isMisplaced ? undefined : usual) ?? (/commit/i.test(key) ? 'otherCommit' : undefined)
    const text = parent.text === '' ? key : `${parent.text}.${key}`
    const path: Path = { names, text, role, isGiven: given !== undefined, envelope: parent.text, children: new Map() }
    if (this.#paths++ < maxPaths) parent.children.set(key, path)
    return path
  }
}

/** An outer field wins, except for `success`: an envelope may have its own, which only says that the call arrived. */
function isBetter(path: Path, other: Path): boolean {
  if (path.isGiven !== other.isGiven) return path.isGiven
  if (path.role !== 'success') return path.names.length < other.names.length
  return path.names.length === other.names.length ? other.names.at(-1) === 'ok' : path.names.length > other.names.length
}

function valueAs(role: FieldRole | 'otherCommit', value: unknown): unknown {
  switch (role) {
    case 'type':
    case 'group':
      return typeof value === 'string' ? value : typeof value === 'number' ? String(value) : undefined
    case 'isPre':
    case 'isReply':
    case 'granted':
    case 'success':
      return typeof value === 'boolean' ? value : flags.get(value)
    case 'entries':
      if (Array.isArray(value)) return value
      return typeof value === 'object' && value !== null && Object.keys(value).some(isTerm) ? [value] : undefined
    default:
      return wholeNumber(value)
  }
}

const flags = new Map<unknown, boolean>([
  [1, true],
  [0, false],
  ['true', true],
  ['false', false],
])

function isTerm(key: string): boolean {
  return plain(key) === 'term'
}

/** Protobuf's JSON has 64-bit numbers as strings. */
function wholeNumber(value: unknown): number | undefined {
  const number = typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value
  return typeof number === 'number' && Number.isSafeInteger(number) ? number : undefined
}

function plain(name: string): string {
  return name.toLowerCase().replace(/[^a-z0-9]/g, '')
}

function noFields(): Fields {
  const none = undefined
  return {
    type: none,
    term: none,
    group: none,
    isPre: none,
    isReply: none,
    lastIndex: none,
    lastTerm: none,
    granted: none,
    prevIndex: none,
    prevTerm: none,
    entries: none,
    entryTerm: none,
    commit: none,
    round: none,
    success: none,
    match: none,
    refusedIndex: none,
    entryCount: none,
    snapshotIndex: none,
    snapshotTerm: none,
    envelope: '',
    otherCommit: none,
    otherNumber: none,
    mayRefuse: false,
  }
}
