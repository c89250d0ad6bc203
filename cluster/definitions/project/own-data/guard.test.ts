import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { isInstalled } from '../../check-definition.ts'
import { projectWith, startsIn } from '../project.fixture.ts'
import { destinationOf } from './destinations.ts'

const files = { 'a.js': '', 'a.py': '', 'mine/log': 'x' }

/** `@@` stands for the project. */
function project(env: string, more: Record<string, string> = {}): string {
  const directory = projectWith({ ...files, ...more })
  writeFileSync(join(directory, '.env'), `PORT=1\n${env.replaceAll('@@', directory)}\n`)
  return directory
}

function refusalOf(directory: string, fields: string): string {
  try {
    startsIn(directory, fields, ['n1', 'n2'])
    return ''
  } catch (error) {
    return String(error)
  }
}

const start = 'start: node a.js {port.http}'

describe.each([
  ['DATABASE_URL=postgres://me:made-up-pw@db.example.com:5432/prod', 'the machine db.example.com'],
  ['DATABASE_URL=postgres://localhost/dev', 'a database on localhost'],
  ['REDIS_HOST=cache.example.com', 'the machine cache.example.com'],
  ['PGHOST=db.example.com', 'the machine db.example.com'],
  ['REDIS_HOST=127.0.0.1', 'a database on 127.0.0.1'],
  ['DSN=me:made-up-pw@tcp(db.example.com:3306)/x', 'the machine db.example.com'],
  ['DSN="host=db.example.com user=a"', 'the machine db.example.com'],
  ['MONGO=mongodb://n1:27017,db.example.com:27017/x', 'the machine db.example.com'],
  ['DB_HOST_PRIMARY=db.example.com', 'the machine db.example.com'],
  ['PEER_LIST=limit:10,raft-7:8001', 'the machine raft-7'],
  ['PRIMARY=192.0.2.7', 'the machine 192.0.2.7'],
  ['BACKUP=s3://bucket/kv', 'the machine bucket'],
  ['DB_HOST=db', 'the machine db'],
  ['PEERS=localhost:1,192.0.2.7:8001', 'the machine 192.0.2.7'],
  ['CLUSTER=a=store.example.com:81', 'the machine store.example.com'],
  ['UPSTREAM=["http://[2001:db8::1]:80"]', 'the machine [2001:db8::1]'],
])('%s in .env', (line, destination) => {
  const [, name] = /(\w+)=/.exec(line) ?? []

  test('stops the start, and each line of advice lets it go on', () => {
    const directory = project(line)
    const refusal = refusalOf(directory, start)
    expect(refusal).toContain(`${name} in ${directory}/.env leads to ${destination}`)
    expect(refusal).not.toContain('made-up-pw')
    const [override = '', allowance] = ['start', 'allowOutside'].map(
      (field) => new RegExp(`^  (${field}: .*)$`, 'm').exec(refusal)?.[1],
    )
    const read = (fields: string) => readFileSync(startsIn(directory, fields)[0]?.files.get('.env') ?? '', 'utf8')
    // A program that lets the file win over its environment must not find the line either.
    expect(read(override).trim()).toBe('PORT=1')
    expect(read(`${start}\n${allowance}`)).toContain(`${name}=`)
  })
})

test.each([
  'DATA_DIR=@@/mine',
  'DATABASE_URL=file:@@/mine/dev.db',
  'DATA_DIR=./data',
  'DATA_DIR=data/n1',
  'DB_FILE=store.db',
  'LOG_FILE=/dev/stdout',
  'LOG_LEVEL=info',
  'API_PREFIX=/api/v1',
  'HEALTH_PATH=/health',
  'BASE_PATH=/',
  'HOST=0.0.0.0',
  'PEERS=http://localhost:8001,127.0.0.1:8002,[::1]:8003',
  'PEERS=n1:8001,n2=n2:8002',
  'NODE_ID=node1',
  'CLUSTER_NAME=raft',
  'SERVER_VERSION=1.2.3',
  'ADMIN=me@example.com',
  'CRON=12:30',
  'CORS_ORIGIN=https://app.example.com',
  'SERVER_ADMIN=admin@example.com',
  'CLUSTER_NAME=raft.dev',
  'STATE_ROUTE=/state',
  'JWT_SECRET=/made+up/base64==',
])('%s in .env is harmless', (line) => {
  expect(refusalOf(project(line), start)).toBe('')
})

/** The names of the settings that would stop a node. */
function stoppedIn(lines: string): string[] {
  return Array.from(lines.matchAll(/(\w+)=(?:'(.*?)'|(\S*))/g)).flatMap(([, name = '', quoted, plain = '']) =>
    destinationOf({ name, value: quoted ?? plain }, []) ? name : [],
  )
}

test.each([
  'STORE_API_PATH=/api/kv RAFT_STATE_PATH=/raft/state UPLOAD_PATH=/v1/upload FEED_PATH=/home/feed STORE_BASE_PATH=/',
  'LOGIN_REDIRECT=/home CACHE_KEY=/kv/a LOG_FILTER=/^raft/ SNAPSHOT_PATH=/v1/state.snap FILE_ROUTE=/files/:id',
  'NODE_IMAGE=node:22 BASE_NODE=node:22 DB_SERVER=postgres:16 IMAGE=registry.example.com:5000/kv NODE_USER=node:1000',
  'LOG_TO_FILE=false MAX_FILE_SIZE=10mb CLEAN_DATA_DIR=true DIR_MODE=0755 FILE_ENCODING=utf-8 LOG_FILE=stdout',
  'FILE_TYPES=jpg,png FILE_TYPE=image/png LOG_FILE_PATTERN=%DATE%.log FILE_EXTENSION=.wal SORT_DIR=asc DEBUG=raft.log',
  'DB_PATH=:memory: DATABASE_URL=sqlite::memory: DATABASE_URL=file::memory:?cache=shared CACHE_URL=memory://kv',
  'DB_NAME=mine STORAGE_ENGINE=mine KEY_SEPARATOR=. STORE_DELIMITER=/ TZ=Europe/Berlin NODE_VERSION=~22.1',
  'RELEASE=1.2.3.4 BROWSER=120.0.6099.109 SUBNET=10.0.0.0/8 IP_ALLOWLIST=192.0.2.7 WINDOW=[10:30] SERVER_LIMIT=burst:100',
  'BROKER_TOPIC=orders.created NODE_LOG=raft.log CLUSTER_DB=raft.db SERVER_CLASS=kv.Main PEERS_FILE=peers.list',
  "HOST=auto BIND_ADDR=eth0 TRUST_HOST=yes AMQP_VHOST=kv MAIL_HOST=null OFFICE_ADDRESS='1 Main Street'",
  "APP_LINK=myapp://login PEER_URL=http://{host}:{port} BACKUP_CRON='*/5 * * * *' LOG_FORMAT=':method :url'",
  'LOGIN_PATH=/home RUN_PATH=/run NODE_ID=kv.eu CLUSTER_DOMAIN=cluster.local TRUST_PROXY=192.0.2.7 NO_PROXY=192.0.2.7',
])('a resemblance is no evidence: %s', (lines) => {
  expect(stoppedIn(lines)).toEqual([])
})

test.each([
  'DATABASE_URL=postgresql+psycopg2://u:p@db/app BROKER_URL=mqtt://broker SQL=mysql2://u:p@db/app',
  'DB_HOST_RELEASE=192.0.2.7 DB_HOST_BUILD=db.example.com DB_ADDRESS=prod DB_HOSTNAME=prod DB_HOST_1=prod',
])('each of these is evidence: %s', (lines) => {
  expect(stoppedIn(lines)).toEqual(lines.match(/\w+(?==)/g))
})

test('.env loses the line of a folder that the definition moves into {dir}, and keeps the others', () => {
  const directory = project('STORE_API_PATH=/api/kv\nLOG_DIR=logs\nDATA_DIR=@@/mine')
  const [started] = startsIn(directory, 'start: env DATA_DIR={dir} LOG_DIR={dir} node a.js')
  expect(readFileSync(started?.files.get('.env') ?? '', 'utf8').trim()).toBe(
    'PORT=1\nSTORE_API_PATH=/api/kv\nLOG_DIR=logs',
  )
})

test('the names of a compose file get the advice to name the nodes, which is enough', () => {
  const directory = project('PEERS=raft-1:80,raft-2:80')
  const [, line] = /write `(hostname: .*)` in/.exec(refusalOf(directory, start)) ?? []
  expect(refusalOf(directory, `${start}\n${line}`)).toBe('')
})

test.each([
  ['start: python3 a.py', {}, true],
  ['start: etcd', {}, false],
  ["start: sh -c 'DB_HOST=localhost exec node a.js'", {}, false],
  ['start: node --env-file=conf/prod.env a.js\nallowOutside: [DB_HOST]', { 'conf/prod.env': 'OTHER_HOST=db' }, true],
  [`${start}\nallowOutside: [DB_HOST]`, { '.env.local': 'OTHER_HOST=db' }, true],
  [`${start}\nallowOutside: [DB_HOST]`, { '.env.example': 'OTHER_HOST=db' }, false],
])('with %j and the files %j, a start is stopped: %s', (fields, more, isStopped) => {
  expect(refusalOf(project('DB_HOST=db', more), fields).includes('your own data')).toBe(isStopped)
})

test("the tester's own environment overrides .env, and is checked in its place", ({ onTestFinished }) => {
  onTestFinished(() => void vi.unstubAllEnvs())
  const directory = project('DB_HOST=db')
  vi.stubEnv('DB_HOST', 'localhost')
  expect(refusalOf(directory, start)).toBe('')
  vi.stubEnv('DB_HOST', 'other')
  expect(refusalOf(directory, start)).toContain('DB_HOST in your environment')
})

test.for([
  ['is too large', `A=${'x'.repeat(3_000_000)}`],
  ['expands without bounds', `A=${'$A'.repeat(100)}`],
])('a .env that %s is refused', { tags: ['slow'] }, ([, text = '']) => {
  expect(refusalOf(project(text), start)).toMatch(/\.env take more than 2 MB/)
})

const withNpm = test.skipIf(!isInstalled('npm'))

withNpm.for([
  ['DB_HOST=prod-db node a.js', '', 'DB_HOST in the script'],
  ['set -a; . ./.env; node a.js', 'DB_HOST=prod-db', 'DB_HOST in'],
  ['node a.js --db-host "$(echo prod-db)"', '', '--db-host in the script'],
  ['node a.js postgres://prod-db/kv', '', 'kv in the script'],
  ['export DB_HOST=prod-db && echo >migrated && node a.js', '', 'DB_HOST in the script'],
  ['DB_HOST=prod-db node a.js | cat', '', 'DB_HOST in the script'],
  ['node a.js --db-host prod-db 2>&1', '', '--db-host in the script'],
  ['export DB_HOST=prod-db:5432; node a.js $DB_HOST', '', 'DB_HOST in the script'],
  ['DB_HOST=prod-db node a.js; echo stopped', '', 'DB_HOST in the script'],
  ['echo >migrated || exit 1; node a.js', 'DB_HOST=prod-db', 'DB_HOST in'],
  ['mkdir migrated && cd migrated && node ../a.js', 'DB_HOST=prod-db', 'DB_HOST in'],
  ['echo >migrated && node a.js', 'DB_HOST=prod-db', 'DB_HOST in'],
  ['node a.js | cat', 'DB_HOST=prod-db', 'DB_HOST in'],
])(
  'the script %j with %j is stopped, until its advice is followed (needs npm)',
  { tags: ['slow'] },
  ([script, line = '', named]) => {
    const directory = project(line, { 'package.json': JSON.stringify({ scripts: { start: script } }) })
    const refusal = refusalOf(directory, 'start: npm start -- {dir}')
    expect(refusal).toContain(named)
    expect(() => readFileSync(join(directory, 'migrated'))).toThrow('ENOENT')
    expect(refusalOf(directory, `start: npm start\n${/allowOutside: .*/.exec(refusal)}`)).toBe('')
    const [override] = /start: env .*/.exec(refusal) ?? []
    if (refusal.includes('Remove that setting')) return expect(override).toBeUndefined()
    const { env, words } = startsIn(directory, override ?? '')[0]?.commands[''] ?? {}
    expect([env?.DB_HOST, words?.[1]]).toEqual([undefined, 'DB_HOST='])
  },
)

withNpm.for([
  { start: 'DATA_DIR=$PWD/mine node a.js' },
  { start: '. ./env.sh && sh migrate.sh && node a.js' },
  { prestart: '. ./env.sh; sh migrate.sh', start: 'node a.js' },
])('{dir} in `start` wins over the folder that %j sets (needs npm)', { tags: ['slow'] }, (scripts) => {
  const more = { 'env.sh': 'export DATA_DIR=$PWD/mine', 'migrate.sh': 'rm -f "$DATA_DIR/log"' }
  const directory = project('', { ...more, 'package.json': JSON.stringify({ scripts }) })
  const { env, words } = startsIn(directory, 'start: env DATA_DIR={dir} npm start')[0]?.commands[''] ?? {}
  expect([env?.DATA_DIR, words]).toEqual([undefined, expect.arrayContaining(['DATA_DIR=/nodes/n1'])])
  expect(readFileSync(join(directory, 'mine/log'), 'utf8')).toBe('x')
})
