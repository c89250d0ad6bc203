/** Tells the role of a field from its name, in any spelling, and converts its value to the type of that role. */
import type { FieldRole, MessageKind, RaftMapping } from '../../interfaces/audit-settings.ts'

/** The roles that the rules read in each kind of message. */
export const rolesOfKind: Readonly<Partial<Record<MessageKind, readonly FieldRole[]>>> = {
  vote: ['term', 'isPre', 'lastIndex', 'lastTerm'],
  'vote-reply': ['term', 'granted', 'success'],
  append: ['term', 'prevIndex', 'prevTerm', 'entries', 'entryTerm', 'commit'],
  'append-reply': ['term', 'success', 'match', 'refusedIndex'],
  snapshot: ['term', 'snapshotIndex', 'snapshotTerm'],
  'pre-vote': ['term', 'lastIndex', 'lastTerm'],
}

/**
 * A name matches the end of a field's path, in lower case and without punctuation. So `previndex` matches `prevIndex`,
 * `prev_index`, `prev.index` and `data.prev.index`. The names are those of the paper, of common libraries, and of
 * Kleppmann's lecture notes, whose lengths equal indexes that start at 1. A name with a dot needs that nesting.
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
    'prevlogentry previousentryidentifierindex prefixlen prefixlength',
  prevTerm:
    'prevlogterm prevterm previouslogterm previousterm preventryterm prelogterm previousentryidentifierterm prefixterm',
  entries: 'entries logentries entry logs suffix',
  entryTerm: 'term termnumber termid entryterm logterm',
  commit: 'leadercommit leadercommitindex leadercommitidx commit commitindex commitidx committedindex commitlength',
  round: 'round',
  success: 'success ok succeeded successful issuccess accepted',
  match: 'match matchindex matchidx matchedindex ack',
  refusedIndex: 'refused refusedindex rejectedindex prevlogindexfromrequest',
  entryCount: 'numberofentriessentinrequest',
  snapshotIndex: 'lastincludedindex lastincludeindex snapshotindex snaplastidx snaplastindex chunk.index',
  snapshotTerm: 'lastincludedterm lastincludeterm snapshotterm snaplastterm chunkterm',
}

/** Objects that describe an entry or hold the user's data. A `term` in them is not the sender's. */
const notEnvelopes =
  /^(conflict|hint|entry|log|prev|last|snapshot|chunk|leaderid|command$|value$|state$)(?!.*(request|response|reply|args|ote)$)/

export class Roles {
  readonly #given = new Map<string, FieldRole>()
  readonly #usual = new Map<string, FieldRole>()
  readonly entryTermNames: readonly string[]

  constructor(given: RaftMapping['fields'] = {}) {
    for (const [role, usual] of Object.entries(usualNames) as [FieldRole, string][]) {
      const own = given[role]
      if (role === 'entryTerm' || own === false) continue
      for (const name of usual.split(' ')) this.#usual.set(name, role)
      for (const name of [own ?? []].flat()) this.#given.set(plain(String(name)), role)
    }
    const { entryTerm = usualNames.entryTerm.split(' ') } = given
    this.entryTermNames = entryTerm === false ? [] : [entryTerm].flat().map(String).map(plain)
  }

  /** `names` is the path of a field, as `plain` spells it. */
  of(names: readonly string[]): { readonly role: FieldRole; readonly isGiven: boolean } | undefined {
    const isOfEntry = names.slice(0, -1).some((name) => notEnvelopes.test(name))
    // The longest end comes first, so `prev.term` is no `term`.
    const ends = names.map((_, at) => names.slice(at))
    const given = ends.map((end) => this.#given.get(end.join(''))).find(Boolean)
    for (const end of ends) {
      if (given && this.#given.has(end.join(''))) return { role: given, isGiven: true }
      const role = this.#usual.get(end.join('')) ?? this.#usual.get(end.join('.'))
      if (role && (!isOfEntry || /(Index|Term)$/.test(role))) return { role, isGiven: role === given }
    }
    return undefined
  }
}

/** `undefined` if the value does not have the type of the role. */
export function valueAs(role: FieldRole, value: unknown): unknown {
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
export function wholeNumber(value: unknown): number | undefined {
  const number = typeof value === 'string' && /^-?\d+$/.test(value) ? Number(value) : value
  return typeof number === 'number' && Number.isSafeInteger(number) ? number : undefined
}

export function plain(name: string): string {
  return name.toLowerCase().replace(/[^a-z0-9]/g, '')
}
