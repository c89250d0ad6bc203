/**
 * A node that keeps its data, its elections and its members in one SQLite database, which all nodes share. Clients
 * therefore never see a bug: only the reported terms and the member lists show it.
 */
import { createServer } from 'node:http'
import { DatabaseSync } from 'node:sqlite'
import { json } from 'node:stream/consumers'

const [node = '', nodes = '', port = '', directory = '', bug = ''] = process.argv.slice(2)
const database = new DatabaseSync(`${directory}/../coordinator.db`, { timeout: 10_000 })
database.exec('pragma synchronous = off; create table if not exists state (key text primary key, value text)')

interface Member {
  readonly id: string
  readonly node: string
}

interface Election {
  /** The process that leads. Each request for its status renews its lease. */
  readonly incarnation: string
  readonly leaseEndMs: number
  readonly term: number
}

interface Body {
  readonly key: string
  readonly value: unknown
  readonly id: string
  readonly node: string
}

const leaseMs = 600
const incarnation = crypto.randomUUID()
const founders = nodes.split(',').map((each) => ({ id: `${each}.0`, node: each }))
const members = (): readonly Member[] => get('members') ?? founders

const handlers: Readonly<Record<string, (body: Body) => unknown>> = {
  '/read': ({ key }) => get(`data ${key}`) ?? null,
  '/write': ({ key, value }) => set(`data ${key}`, value),
  '/status'() {
    const last = get<Election>('election')
    const isOwn = last?.incarnation === incarnation
    const isMember = members().some((each) => each.node === node)
    if (!isMember || (!isOwn && last && Date.now() < last.leaseEndMs)) return { isLeader: false }
    const term = isOwn ? last.term : nextTerm(last)
    set('election', { incarnation, term, leaseEndMs: Date.now() + leaseMs })
    return { isLeader: true, term }
  },
  '/list'() {
    const listed = members()
    const removed = get<readonly Member[]>('removed') ?? []
    if (removed.length === 0) return listed
    if (bug === 'loses-member') return listed.slice(1)
    if (bug === 'revives-member') return isFirstTime() ? listed : [...listed, ...removed.slice(0, 1)]
    const added = listed.find(({ id }) => !founders.some((founder) => founder.id === id))
    if (bug !== 'loses-learner' || added === undefined) return listed
    const others = listed.filter((each) => each !== added)
    return isFirstTime() ? [...others, { ...added, isLearner: true }] : others
  },
  '/add': ({ id, node }) => set('members', [...members().filter((each) => each.id !== id), { id, node }]),
  '/remove'({ id }) {
    set('removed', [...(get<readonly Member[]>('removed') ?? []), ...members().filter((each) => each.id === id)])
    set(
      'members',
      members().filter((each) => each.id !== id),
    )
  },
}

createServer((request, response) => {
  const respond = (body: unknown): void => {
    database.exec('begin immediate')
    const value = handlers[request.url ?? '']?.(body as Body)
    database.exec('commit')
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ value }))
  }
  json(request).then(respond, () => response.destroy())
}).listen(Number(port))

/** True for the first call in the whole cluster. */
function isFirstTime(): boolean {
  const wasCalled = get<boolean>('called') ?? false
  set('called', true)
  return !wasCalled
}

function nextTerm(last: Election | undefined): number {
  if (last === undefined) return 100
  if (bug === 'same-term') return last.term
  return bug === 'falling-term' ? last.term - 1 : last.term + 1
}

function get<Value>(key: string): Value | undefined {
  const row = database.prepare('select value from state where key = ?').get(key)
  return row && JSON.parse(String(row.value))
}

function set(key: string, value: unknown): void {
  database.prepare('replace into state values (?, ?)').run(key, JSON.stringify(value))
}
