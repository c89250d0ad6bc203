/** Simulates definitions whose nodes are Node.js programs, as the commands and the library do. */

import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, afterEach, describe, expect, test, vi } from 'vitest'
import { summaryText } from '../../../results/headline/words.ts'
import { hintsOf } from '../../../results/text/campaign/hints.ts'
import { tryPlans } from '../../investigate/try-plans.ts'
import { run } from '../../library/run.ts'
import type { PlanOptions } from '../../planning/inputs/options.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { explain, simulateToStore } from './explain.ts'
import { runSimulated } from './simulate.ts'
import { trialOf } from './trial.ts'

const stores = join(import.meta.dirname, '../../tests/fixtures/stores')
const root = mkdtempSync(join(tmpdir(), 'faultline-nodejs-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))
afterEach(() => void vi.unstubAllEnvs())

const short = { seed: 'v6-plain-3', clients: 3, durationMs: 10_000, workloadOptions: { rate: 10 } }

function simulate(system: string, options: Partial<PlanOptions>, isRepeated = false) {
  const plan = planOf({ ...short, system, isSimulated: true, ...options })
  return isRepeated ? simulateToStore(plan) : runSimulated(plan, { isStored: true })
}

/** Returns the definition of a copy of the store `primary`, whose code is changed. */
function primaryWith(change: (code: string) => string): string {
  const directory = mkdtempSync(join(root, 'store-'))
  cpSync(join(stores, 'primary.yaml'), join(directory, 'primary.yaml'))
  writeFileSync(join(directory, 'primary.mjs'), change(readFileSync(join(stores, 'primary.mjs'), 'utf8')))
  return join(directory, 'primary.yaml')
}

const onRequest = (line: string) => (code: string) => code.replace(/^ {2}const answer/m, `${line}\n$&`)

const faultline = (...words: string[]) =>
  execa(process.execPath, [join(import.meta.dirname, '../../launch.js'), ...words, '--root', root], {
    all: true,
    reject: false,
  })

describe('the verdict', () => {
  for (const [store, systemOptions, faults, expected] of [
    ['primary', {}, ['power:all', 'kill', 'pause', 'clock'], 'valid'],
    ['primary', { quirk: 'unsynced' }, ['power:all'], 'illegal'],
    ['primary', { quirk: 'unsynced' }, ['kill:n1'], 'valid'],
    ['primary', { quirk: 'early-crash' }, [], 'node-crash'],
    ['raft', {}, ['partition', 'pause', 'weather:slow'], 'valid'],
    ['raft', { bugs: 'local-read' }, ['partition'], 'illegal'],
  ] as const) {
    const title = `of ${store} with ${JSON.stringify(systemOptions)} and the faults [${faults}] is ${expected}`
    test(title, { tags: store === 'raft' ? ['slow'] : [] }, async () => {
      const { outcome } = await simulate(join(stores, `${store}.yaml`), { systemOptions, faults, faultLengthMs: 1200 })
      expect(outcome.outcome, summaryText(outcome)).toBe(expected)
      expect(outcome.faults.tookEffect > 0).toBe(faults.length > 0)
    })
  }

  test.each([
    'disk:slow:n1',
    'disk:full:n1',
    'disk:error:n1',
    'crash-point:before-sync:n1',
    'crash-point:before-write:n1',
  ])('of a correct store is valid after %s has taken effect', { tags: ['slow'] }, async (fault) => {
    const { outcome } = await simulate(join(stores, 'primary.yaml'), { faults: [fault], faultLengthMs: 1200 })
    expect([outcome.outcome, outcome.faults.tookEffect > 0], summaryText(outcome)).toEqual(['valid', true])
  })
})

describe('the disk work of a store', { tags: ['long'] }, () => {
  // A lost write may be overwritten before a read, so each step is hit in three rounds.
  const rounds = { durationMs: 80_000, faultLengthMs: 77_000, workloadOptions: { rate: 3 } }
  const steps = (target: string) => ({ faults: [`disk-step:${target}`], ...rounds })
  const errors = { scenarios: ['hiccup'] }

  test.each([
    ['none', steps('names'), 'valid'],
    ['none', errors, 'valid'],
    ['in-place', steps('kill'), 'node-crash'],
    ['keeps-torn-record', steps('kill'), 'valid'],
    ['keeps-torn-record', steps('power'), 'node-crash'],
    ['no-directory-sync', steps('power'), 'valid'],
    ['no-directory-sync', steps('names'), 'illegal'],
    ['ignores-errors', errors, 'illegal'],
  ])('with the bug %s under %j is %s', async (bug, options, expected) => {
    const { outcome } = await simulate(join(stores, 'compacting.yaml'), { ...options, systemOptions: { bug } })
    expect(outcome.outcome, summaryText(outcome)).toBe(expected)
    expect(outcome.faults.tookEffect).toBeGreaterThan(0)
    expect(outcome.notes.join().includes('POSIX')).toBe(bug === 'no-directory-sync' && expected !== 'valid')
  })
})

test('a definition in YAML names a file that decodes its messages, and an exception there is only a note', {
  tags: ['long'],
}, async () => {
  const directory = mkdtempSync(join(root, 'store-'))
  const definition = join(directory, 'raft.yaml')
  cpSync(join(stores, 'raft.mjs'), join(directory, 'raft.mjs'))
  writeFileSync(definition, `${readFileSync(join(stores, 'raft.yaml'), 'utf8')}messages: { decode: decode.ts }\n`)
  const code = `let calls = 0
    export default (bytes: Buffer) => {
      if (++calls === 20) throw new Error('no idea')
      return { body: { ...JSON.parse(String(bytes)), size: bytes.length } }
    }`
  writeFileSync(join(directory, 'decode.ts'), code)
  const options = { systemOptions: { bugs: 'local-read' }, faults: ['partition'], faultLengthMs: 1200 }
  const { outcome, messages } = await simulate(definition, options)
  expect(outcome.outcome).toBe('illegal')
  expect(outcome.notes.join()).toContain('were not decoded, because `decode` threw an exception: no idea')
  expect(messages?.[0]).toMatchObject({ type: 'vote-request', body: { size: expect.any(Number) } })
})

test.each([
  ['grpc.ts', 'none', 'valid'],
  ['grpc.yaml', 'none', 'valid'],
  ['grpc.yaml', 'cached-reads', 'illegal'],
])('the gRPC store of %s with the bug %s is %s, and repeats', { tags: ['long'] }, async (file, bug, expected) => {
  const options = { ...short, system: join(stores, file), isSimulated: true, durationMs: 5000 }
  const plan = planOf({ ...options, faults: ['partition'], systemOptions: { bug } })
  expect((await explain(plan, await runSimulated(plan))).outcome.outcome).toBe(expected)
})

// Not in a guest test: HTTP/2 turns the real event loop, whose callbacks would then belong to the program.
test('an HTTP/2 session does not connect to a closed port', async () => {
  const system = primaryWith(
    (code) => `${code}const session = process.getBuiltinModule('http2').connect('http://127.0.0.1:7000')
      session.on('connect', () => console.log('connected')).on('error', ({ code }) => console.log(code))`,
  )
  const { logs } = await simulate(system, { faults: [], durationMs: 500 })
  expect(logs?.n1?.match(/connected|ECONNREFUSED/g)).toEqual(['ECONNREFUSED'])
})

test('a start that runs out of time after all nodes are ready blames no node', { tags: ['slow'] }, async () => {
  const system = join(root, 'slow-steps.yaml')
  const definition = readFileSync(join(stores, 'slow.yaml'), 'utf8').replace('slow.mjs', join(stores, 'slow.mjs'))
  const steps = [...'abcdefghij'].map((name) => `${name}: { request: POST /write }`)
  writeFileSync(system, `${definition}steps: { ${steps.join(', ')} }`)
  const { outcome } = await simulate(system, { faults: [], systemOptions: { delay: 19_000 } })
  expect(summaryText(outcome)).toMatch(
    /ran out of time. The nodes needed [\d.]+ s of the 150 s .*`startTimeoutMs: 60000`/s,
  )
})

test.for(['tsx', 'ts-node'])('a missing %s gets the advice to install it', { tags: ['slow'] }, async (launcher) => {
  const system = join(root, `${launcher}.yaml`)
  writeFileSync(join(root, 'store.ts'), '')
  writeFileSync(
    system,
    readFileSync(join(stores, 'slow.yaml'), 'utf8').replace('node slow.mjs', `npx ${launcher} store.ts`),
  )
  await expect(simulate(system, { faults: [] })).rejects.toThrow(`npm install --save-dev ${launcher}`)
})

test('a file that all nodes write is a note in a valid run, and takes the place of a finding', {
  tags: ['long'],
}, async () => {
  const system = primaryWith(
    (code) =>
      `process.chdir('..')\n${code}if (!leads) setInterval(process.getBuiltinModule('fs').writeFileSync, 50, 'log', '')`,
  )
  const what = 'n1, n2 and n3 write the same file, /faultline/log'
  const { outcome } = await simulate(system, { faults: [], durationMs: 4000 })
  expect([outcome.outcome, outcome.notes.join()]).toEqual(['valid', expect.stringContaining(what)])
  expect(hintsOf(outcome)).toContainEqual({ name: 'shared-file', text: expect.stringContaining(what) })
  await expect(simulate(system, { faults: ['kill:n1'], faultLengthMs: 1200 })).rejects.toThrow(what)
})

test('nodes can destroy their HTTP/2 sessions while these write', { tags: ['long'] }, async () => {
  const system = primaryWith(
    (code) => `${code}const http2 = process.getBuiltinModule('http2'), ignore = () => 0
      http2.createServer().listen(7000 + Number(index)).on('stream', (stream) => {
        stream.on('error', ignore)
        setImmediate(() => stream.destroyed || (stream.respond(), stream.end('ok')))
      })
      let round = 0
      setInterval(() => {
        const session = http2.connect('http://127.0.0.1:' + (leads ? 7001 : 7000)).on('error', ignore)
        const burst = (left) => {
          if (session.destroyed) return
          session.request({ ':method': 'POST' }).on('error', ignore).resume().end('ping')
          if (left === 0) session.destroy()
          else setImmediate(burst, left - 1)
        }
        session.on('connect', () => burst(round++ % 6))
      }, 50)`,
  )
  const plan = planOf({ ...short, system, isSimulated: true, faults: [], durationMs: 3000 })
  const { outcome } = await runSimulated({ ...plan, world: { mergesSegments: true } })
  expect(outcome.outcome, summaryText(outcome)).toBe('valid')
})

test('earlier runs in the same process do not change a run', { tags: ['slow'] }, async () => {
  const digest = async () => (await simulate(join(stores, 'raft.yaml'), { faults: [], durationMs: 2000 })).digest
  expect(await digest()).toBe(await digest())
})

test('a store that takes each chunk for one message fails only if segments are split, and a note says so', {
  tags: ['long'],
}, async () => {
  const system = primaryWith(
    (code) => `${code}const net = process.getBuiltinModule('net')
      if (leads) net.createServer((socket) => socket.on('data', (chunk) => JSON.parse(chunk))).listen(7000)
      else setTimeout(() => setInterval((peer) => peer.write('{"term":1}'), 50, net.connect(7000).on('error', () => 0)), 1000)`,
  )
  const plan = planOf({ ...short, system, isSimulated: true, faults: [], durationMs: 4000 })
  expect((await runSimulated(plan)).outcome.outcome).toBe('valid')
  const { outcome } = await runSimulated({ ...plan, world: { splitsSegments: true } })
  expect([outcome.outcome, outcome.notes]).toEqual([
    'node-crash',
    expect.arrayContaining([expect.stringContaining('split TCP segments')]),
  ])
})

test('a failure replays byte for byte in a new process, also with more log lines', { tags: ['long'] }, async () => {
  const system = primaryWith((code) => code)
  const options = {
    ...short,
    system,
    root,
    faults: ['power:all'],
    faultLengthMs: 1200,
    systemOptions: { quirk: 'unsynced' },
  }
  const { dir, outcome } = await run({ ...options, isSimulated: true })
  expect(outcome).toBe('illegal')
  const file = system.replace(/yaml$/, 'mjs')
  writeFileSync(file, onRequest('console.log(new Date(), request.method)')(readFileSync(file, 'utf8')))
  const replayed = await faultline('replay', dir)
  expect([replayed.exitCode, replayed.all]).toEqual([1, expect.stringContaining('identical')])
  expect(readFileSync(join(dir, 'replay/n1.log'), 'utf8')).toMatch(/^ +1\.\d{6} 2023-\S+ PUT$/m)

  writeFileSync(file, onRequest("response.setHeader('x', 'y')")(readFileSync(file, 'utf8')))
  const withHeader = await faultline('replay', dir)
  expect([withHeader.exitCode, withHeader.all]).toEqual([1, expect.stringContaining('The nodes sent other bytes')])
})

test('the time limit ends a simulation that would take hours, and its run does not count', async () => {
  const plan = planOf({ ...short, system: join(stores, 'primary.yaml'), isSimulated: true, faults: [] })
  const trials = { mode: 'sim', root, signal: new AbortController().signal } as const
  const tried = await tryPlans([{ ...plan, durationMs: 86_400_000 }], trials, { isHit: () => true, forMs: 100 })
  expect(tried).toEqual({ hits: [], interrupted: [], tries: 0 })
})

test('the trial of check-system names what stands in the way', { tags: ['long'] }, async () => {
  const why = async (system: string) => (await trialOf(planOf({ ...short, system }))).why
  expect(await why(join(stores, 'primary.yaml'))).toBeUndefined()
  expect(await why(primaryWith((code) => `import 'node:wasi'\n${code}`))).toMatch(/loads node:wasi/)
})

describe('a simulation is refused', () => {
  test('for a program that is not Node.js', async () => {
    const system = join(import.meta.dirname, '../../../calibration/systems/disk-store.yaml')
    await expect(simulate(system, {})).rejects.toThrow(/the command `python3 .*` is not a Node.js program/)
  })

  test('before the campaign begins', { tags: ['long'] }, async () => {
    const system = join(import.meta.dirname, '../../../calibration/systems/disk-store.yaml')
    const { exitCode, stderr, stdout } = await faultline('simulate', '--system', system, '--jobs', '1')
    expect([exitCode, stdout, stderr]).toEqual([254, '', expect.stringContaining('is not a Node.js program')])
  })

  test('for a definition that is an object', async () => {
    const system = {
      ports: { http: 'both' as const },
      start: () => ['node'],
      connect: () => 0,
      operations: { read: () => 0 },
    }
    await expect(run({ system, isSimulated: true, root })).rejects.toThrow('a name or a file')
  })

  test('with the line that leaves it, and without a finding', { tags: ['long'] }, async () => {
    const system = primaryWith((code) => `${code}setTimeout(() => process.getBuiltinModule('fs').watch('.'), 2000)\n`)
    const line = readFileSync(system.replace(/yaml$/, 'mjs'), 'utf8').split('\n').length - 1
    const { all, exitCode } = await faultline('simulate', '--system', system, '--runs', '1', '--jobs', '1')
    expect([exitCode, all]).toEqual([254, expect.stringMatching(`watches a file at .*primary.mjs:${line}\n`)])
    expect(all).not.toMatch(/^new /m)
  })

  test('for a program that breaks the tester, which then cannot end the run', { tags: ['long'] }, async () => {
    const system = primaryWith((code) => `setTimeout(() => { Array.prototype.flatMap = undefined }, 2000)\n${code}`)
    await expect(simulate(system, { faults: [], durationMs: 3000 })).rejects.toMatchObject({
      // The process ends at once if the tester meets the damage while it handles an uncaught error of a node.
      refusal: {
        why: expect.stringMatching(/the simulating process (crashed|ended with exit 7).*TypeError: .*flatMap/s),
      },
    })
  })

  test.each(['', 'await 0'])(
    "for the loop `for (;;) %s` in the definition's client",
    { tags: ['long'] },
    async (body) => {
      vi.stubEnv('FAULTLINE_LOOP_LIMIT', '2')
      const system = primaryWith((code) => code).replace(/yaml$/, 'mjs.ts')
      const definition = `export default { ports: { http: 'both' }, connect: async () => { for (;;) ${body}; }, operations: { read: () => 0, write: () => 0 },
      start: ({ index, port, host }) => ['node', import.meta.dirname + '/primary.mjs', 'none', index, port.http, host] }`
      writeFileSync(system, definition)
      await expect(simulate(system, {})).rejects.toThrow(
        /the client of the definition has run for 2 s .* at .*primary.mjs.ts:1;/,
      )
    },
  )

  test('for a failure that does not repeat, with the first difference', { tags: ['long'] }, async () => {
    const leak = "response.setHeader('x-clock', process.getBuiltinModule('vm').runInNewContext('Date.now()'))"
    const failing = { faults: ['power:all'], systemOptions: { quirk: 'unsynced' } }
    await expect(simulate(primaryWith(onRequest(leak)), failing, true)).rejects.toThrow(
      /gives another run each time.*\n +first run: +at [\d.]+ s, clients received .*x-clock/,
    )
  })
})
