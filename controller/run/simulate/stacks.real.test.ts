/** The places in the user's code that the report of a simulated failure shows. */

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'
import { codeLines } from '../../../results/headline/code.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { headlinePlaces, placesOf } from '../../../results/headline/places.ts'
import { trailLines } from '../../../results/headline/trail.ts'
import { cluesIn } from '../../../results/store/failure.ts'
import { readRun } from '../../../results/store/load.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { explain } from './explain.ts'
import { keptCodeOf } from './kept-code/excerpts.ts'
import { withNeedTests } from './need-tests.ts'
import { runSimulated, type SimulatedRun } from './simulate.ts'
import { storeSimulated } from './store-simulated.ts'

const repository = join(import.meta.dirname, '../../..')
const root = mkdtempSync(join(tmpdir(), 'faultline-stacks-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const yaml = (start: string): string => `ports: { http: both }
start: ${start} {port.http} {others.shown.http}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}', body: { value: '{value}' } }
`

/** Returns the definition. */
function project(files: Record<string, string>, start = 'node store.mjs'): string {
  const dir = mkdtempSync(join(root, 'store-'))
  for (const [name, text] of Object.entries({ ...files, 'store.yaml': yaml(start) })) {
    mkdirSync(join(dir, name, '..'), { recursive: true })
    writeFileSync(join(dir, name), text)
  }
  return join(dir, 'store.yaml')
}

/** Each node keeps its own keys, so reads are stale. `onWrite` may tell a peer, and `onPeer` hears that. */
const store = ({
  onWrite = '',
  onPeer = '',
  respond = 'response.end(JSON.stringify(body))',
  head = '',
} = {}): string => `
import { createServer, request as httpRequest } from 'node:http'
import * as fs from 'node:fs'
import { connect } from 'node:net'
import { json } from 'node:stream/consumers'
${head}
const [port, peers] = process.argv.slice(2)
const [host, peerPort] = peers.split(',')[0].split(':')
const data = new Map()
let writes = 0
function reply(response, body) { ${respond} }
async function onWrite(key, value) { ${onWrite} }
function onPeer() { ${onPeer} }
createServer(async function serve(request, response) {
  if (request.url === '/peer') return response.end(onPeer())
  if (request.method === 'GET') return reply(response, { value: data.get(request.url) ?? null })
  data.set(request.url, (await json(request)).value)
  await onWrite(request.url, data.get(request.url)).catch(() => undefined)
  reply(response, {})
}).listen(port)
`

function planFor(system: string, options: Partial<PlanOptions> = {}) {
  const short = { seed: 'v6-plain-1', clients: 3, durationMs: 3000, workloadOptions: { rate: 10, keys: 1 } }
  return planOf({ ...short, system, isSimulated: true, faults: [], ...options })
}

const withStacks = (system: string, options?: Partial<PlanOptions>): Promise<SimulatedRun> =>
  runSimulated(planFor(system, options), { takesStacks: true })

/** The places in the code, without directories and times. */
function clues({ outcome }: SimulatedRun): string[] {
  return placesOf(cluesIn(outcome)).map(({ text }) =>
    text.replace(/\/[\w/-]*\/store-\w+\//g, '').replace(/ at [\d.]+ s/, ''),
  )
}

const tells = {
  fetch:
    "await fetch('http://' + host + ':' + peerPort + '/peer', { method: 'POST', body: '{}' }).then((r) => r.text())",
  'http.request': "httpRequest({ host, port: peerPort, path: '/peer' }, (r) => r.resume()).on('error', () => {}).end()",
  'a socket that is still connecting':
    "connect(peerPort, host).on('error', () => {}).resume().write('GET /peer HTTP/1.1\\r\\nHost: x\\r\\nConnection: close\\r\\n\\r\\n')",
}

test.each(Object.entries(tells))('a message has the line that sent it with %s', async (_how, onWrite) => {
  const { messages = [] } = await withStacks(project({ 'store.mjs': store({ onWrite }) }))
  const lines = (isReply: boolean) =>
    new Set(messages.filter(({ status }) => (status !== undefined) === isReply).map(({ stack }) => stack?.[0]?.line))
  expect([lines(false), lines(true)]).toEqual([new Set([12]), new Set([15])])
})

test('the repetition of a failure takes the stack of the wrong response, and stays the same run', async () => {
  const plan = planFor(project({ 'store.mjs': store({ onWrite: tells.fetch }) }))
  const plain = await runSimulated(plan)
  const repeated = await explain(plan, plain)
  expect(clues(plain)).toEqual([])
  expect(clues(repeated)[0]).toMatch(
    /response of n\d to the \w+\b.* reply \(store.mjs:11\) ← serve \(store.mjs:1[69]\)$/,
  )
  expect(trailLines(cluesIn(repeated.outcome)!.trail!).join('\n')).toMatch(
    /responds.*sent from reply store.mjs:11 ← serve store.mjs:1[69]/,
  )
  expect([repeated.digest, repeated.history]).toEqual([plain.digest, plain.history])
})

test('a response that a package sends by itself has no frame, and the report says nothing', async () => {
  const later = 'export const later = (response, text) => void setImmediate(() => response.end(text))'
  const code = store({
    head: "import { later } from 'later/index.mjs'",
    respond: 'later(response, JSON.stringify(body))',
  })
  const run = await withStacks(project({ 'store.mjs': code, 'node_modules/later/index.mjs': later }))
  expect([run.outcome.outcome, clues(run)]).toEqual(['illegal', []])
})

test.each(['tsx', 'a built bundle'])(
  'the frames of %s are those of the TypeScript source',
  { tags: ['slow'] },
  async (how) => {
    const source = `type Unused = {\n  a: 1\n}\n${store({ onWrite: tells.fetch })}`
    const system = project({ 'src/store.mts': source }, how === 'tsx' ? 'npx tsx src/store.mts' : 'node dist/store.js')
    const dir = join(system, '..')
    symlinkSync(join(repository, 'node_modules'), join(dir, 'node_modules'))
    const esbuild = createRequire(createRequire(import.meta.url).resolve('tsx/package.json'))('esbuild')
    const build = { bundle: true, minifyWhitespace: true, platform: 'node', sourcemap: true }
    esbuild.buildSync({ ...build, entryPoints: [join(dir, 'src/store.mts')], outfile: join(dir, 'dist/store.js') })
    const run = await withStacks(system)
    expect(clues(run)[0]).toMatch(/ reply \(src\/store.mts:14\) ← serve \(src\/store.mts:(19|22)\)$/)
    expect(run.messages?.[0]?.stack?.[0]).toMatchObject({ name: 'onWrite', line: 15 })
    const stored = storeSimulated(planFor(system), run, { root: join(dir, 'runs') })
    const [place] = placesOf(cluesIn(run.outcome))
    expect(codeLines(place!, keptCodeOf(readRun(stored.dir))!, 20).join('\n')).toMatch(/> 14 │ function reply/)
  },
)

test('the frames of a bundle with `webpack://` sources are those of the source, also for a runaway', {
  tags: ['slow'],
}, async () => {
  const source = store({ onWrite: 'if (++writes > 3) for (;;) setTimeout(onPeer, 1)' })
  const system = project({ 'src/store.mjs': source }, 'node dist/store.js')
  const outfile = join(system, '../dist/store.js')
  const esbuild = createRequire(createRequire(import.meta.url).resolve('tsx/package.json'))('esbuild')
  const build = { bundle: true, minifyWhitespace: true, platform: 'node', sourcemap: true, outfile }
  esbuild.buildSync({ ...build, entryPoints: [join(system, '../src/store.mjs')] })
  writeFileSync(`${outfile}.map`, readFileSync(`${outfile}.map`, 'utf8').replace('"../src/', '"webpack://kv/./src/'))
  const { outcome } = await runSimulated(planFor(system))
  expect(JSON.stringify(outcomeJson(outcome).problems)).toMatch(
    /scheduling callbacks at onWrite \(\S*src\/store.mjs:12\)/,
  )
})

test.each([
  ['at once', "if (++writes > 3) throw new Error('bad')"],
  [
    'after a write to its disk',
    "if (++writes > 3) fs.promises.writeFile('x', '').then(() => { throw new Error('bad') })",
  ],
])('a node that crashes %s shows the message that it was handling', async (_when, onPeer) => {
  const run = await withStacks(project({ 'store.mjs': store({ onWrite: tells.fetch, onPeer }) }), {
    workload: 'register',
  })
  const { origin } = run.outcome.failures!.find(({ type }) => type === 'crash')!
  expect(origin?.clues).toMatchObject({
    handling: { texts: ['/peer'] },
    quoted: [{ text: '/peer {}' }],
    sources: [{ type: 'crash', stack: expect.arrayContaining([expect.objectContaining({ line: 13 })]) }],
  })
})

test('a crash in a timer is not blamed on the message that set the timer', async () => {
  const onPeer = "if (++writes > 3) setTimeout(() => { throw new Error('bad') }, 1)"
  const run = await withStacks(project({ 'store.mjs': store({ onWrite: tells.fetch, onPeer }) }))
  const { origin } = run.outcome.failures!.find(({ type }) => type === 'crash')!
  expect([origin?.clues?.handling, origin?.clues?.sources[0]?.type]).toEqual([undefined, 'crash'])
})

test.each([
  ['a promise', "await fs.promises.writeFile('state', '{}')"],
  ['a callback', "await new Promise((done) => fs.writeFile('state', '{}', done))"],
])('a node that cannot start shows the write with %s that its death interrupted', async (_how, onWrite) => {
  const head = "if (fs.existsSync('state')) JSON.parse(fs.readFileSync('state', 'utf8'))"
  const run = await withStacks(project({ 'store.mjs': store({ head, onWrite }) }), {
    faults: ['crash-point:before-write:n1'],
    durationMs: 8000,
  })
  const { origin } = run.outcome.failures!.find(({ type }) => type === 'crash')!
  expect(origin?.clues?.sources).toMatchObject([{ type: 'crash', stack: [{ line: 6 }] }])
  expect(origin?.clues?.strikes).toMatchObject([
    { type: 'death', crashPoint: 'before-write', stack: [{ line: 12 }, {}] },
  ])
  expect(trailLines(origin!.clues!.trail!).join('\n')).toMatch(
    /n1 (truncates|creates) state.*store.mjs:12.*\n.*n1 dies.*\n.*reads state \(0 bytes\)/,
  )
})

/** The example store, in which the leader serves reads through its log. */
function example(...edits: [from: string, to: string][]): string {
  const dir = mkdtempSync(join(root, 'store-'))
  cpSync(join(repository, 'docs/example'), dir, { recursive: true })
  const code = readFileSync(join(dir, 'raft.mjs'), 'utf8').replace("command.f === 'read' &&", 'false &&')
  writeFileSync(
    join(dir, 'raft.mjs'),
    edits.reduce((text, [from, to]) => text.replace(from, to), code),
  )
  return join(dir, 'raft.yaml')
}

const followerRead = "if (command.f === 'read') return respond(200, { value: data.get(command.key) })"

test.each([
  ['names the handler of a read at a follower', [], ['handler']],
  [
    'does not name a line that sends all responses',
    [
      [
        'else serve(body, respond)',
        'else respond(...(await new Promise((done) => serve(body, (...all) => done(all)))))',
      ],
    ],
    [],
  ],
] as [string, [string, string][], string[]][])('a headline %s', async (_title, edits, roles) => {
  const serve = 'function serve(command, respond) {'
  const { outcome } = await withStacks(example([serve, `${serve} ${followerRead}`], ...edits), { durationMs: 2000 })
  expect(placesOf(cluesIn(outcome))).toHaveLength(1)
  expect(headlinePlaces(cluesIn(outcome)).map(({ role }) => role)).toEqual(roles)
})

test('a failure that does not need its disk fault names no struck call', async () => {
  const head = "setInterval(() => { try { fs.appendFileSync('log', 'x') } catch {} }, 50)"
  const respond = 'response.end(JSON.stringify(body.value && performance.now() > 5000 ? { value: -1 } : body))'
  const code = store({ head, respond }).replace("peers.split(',')[0]", "''")
  const plan = planFor(project({ 'store.mjs': code }), { faults: ['disk:error:n1'], nodes: 1, durationMs: 6000 })
  const { outcome } = await runSimulated(plan, { takesStacks: true })
  // A finding may show another failure of its run than the first.
  const twice = { ...outcome, failures: [outcome.failures[0]!, { ...outcome.failures[0]!, id: 'other' }] }
  const { failures } = await withNeedTests(plan, twice, {})
  expect(cluesIn(outcome)?.strikes).toMatchObject([
    { isThrown: true, caught: { line: 6 }, next: { type: 'operation' } },
  ])
  expect(failures.map(({ diskNeed, origin }) => [diskNeed?.passesWithout, origin?.clues?.strikes])).toEqual([
    [false, undefined],
    [false, undefined],
  ])
})

const faultline = (cwd: string, words: string[], env = {}) =>
  execa(process.execPath, [join(repository, 'controller/launch.js'), ...words], { cwd, env, reject: false })

test.each([
  ['--seed', 'v6-plain-1'],
  ['--runs', '1'],
])('`simulate %s` annotates the line on GitHub', { tags: ['long'] }, async (...flags) => {
  const dir = mkdtempSync(join(root, 'checkout-'))
  cpSync(join(repository, 'docs/example'), join(dir, 'kv'), { recursive: true })
  const code = readFileSync(join(dir, 'kv/raft.mjs'), 'utf8').replace(
    "if (role !== 'leader') return respond",
    "if (role !== 'leader' && command.f !== 'read') return respond",
  )
  writeFileSync(join(dir, 'kv/raft.mjs'), code)
  const lineOf = (text: string): number => code.split('\n').findIndex((each) => each.includes(text)) + 1
  const line = lineOf('{ value: data.get(command.key) }')
  const words = ['simulate', '--system', 'raft.yaml', '--faults', 'none', '--time', '3', ...flags]
  const { stdout } = await faultline(join(dir, 'kv'), words, { GITHUB_ACTIONS: 'true', GITHUB_WORKSPACE: dir })
  expect(stdout).toMatch(new RegExp(`^::error title=[^:]*,file=kv/raft.mjs,line=${line}::`, 'm'))
  expect(stdout).toMatch(new RegExp(`Handler of the wrong response .* ← serve \\(raft.mjs:${line}\\)`))
})

test('a single valid run is stored with its logs and messages', { tags: ['long'] }, async () => {
  const system = join(repository, 'docs/example/raft.yaml')
  await faultline(root, ['simulate', '--system', system, '--seed', 'v6-plain-1', '--faults', 'none', '--time', '3'])
  const { dir, messages = [], outcome } = readRun(join(root, 'results/runs/latest'))
  expect([outcome?.outcome, messages.length > 100, messages.some(({ stack }) => stack)]).toEqual(['valid', true, false])
  expect(['n1', 'n2', 'n3'].map((node) => readFileSync(join(dir, `logs/${node}.log`), 'utf8')).join()).toContain(
    'leads term',
  )
})
