/**
 * The behaviour that the tester needs from every System. The suite runs on the real and the simulated one, so that they
 * cannot drift apart. The nodes run the program in `fixtures/register.ts`.
 */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { Link, LinkWeather } from '../controls.ts'
import type { Reply, Request } from '../operation.ts'
import type { Connection, NodeId, NodeStatus, System } from '../system.ts'
import type { SystemEvent } from '../system-event.ts'

export interface SystemWorldOptions {
  readonly nodes: readonly NodeId[]
  readonly links: 'peers' | 'clients'
  /** The program's own. */
  readonly options: Readonly<Record<string, unknown>>
}

/** A system with empty disks that was not started yet. */
export interface SystemWorld {
  readonly system: System
  /** Lets `ms` milliseconds pass, in real or simulated time. */
  run(ms: number): Promise<void>
  /** Sends a GET request for any path of a node's API over a new connection, and returns the answer. */
  get(node: NodeId, path: string): Promise<unknown>
  /** Stops the system and removes its files. */
  close(): Promise<void>
}

const write = (value: number): Request => ({ f: 'write', key: 'a', value })
const read: Request = { f: 'read', key: 'a' }
const refused: Reply = { type: 'fail', error: 'connection refused', contact: 'not-sent' }
const reset: Reply = { type: 'info', error: 'connection reset', contact: 'no-response' }
const timeout: Reply = { type: 'info', error: 'time-out', contact: 'timed-out' }
const link: Link = { from: 'n1', to: 'n2' }

export function systemSuite(name: string, makeWorld: (options: SystemWorldOptions) => SystemWorld): void {
  let world: SystemWorld
  let system: System
  let events: SystemEvent[]

  /** Creates the system of a test. */
  async function make(options: Partial<SystemWorldOptions> = {}): Promise<void> {
    world = makeWorld({ nodes: ['n1', 'n2'], links: 'peers', options: {}, ...options })
    system = world.system
    events = []
    system.subscribe((event) => events.push(event))
  }

  /** Returns what `operation` passes to its callback, which must be called once, later, and within ten seconds. */
  async function result<T>(operation: (done: (value: T) => void) => void): Promise<T> {
    const got: T[] = []
    operation((value) => got.push(value))
    expect(got, 'answered synchronously').toEqual([])
    for (let waited = 0; got.length === 0 && waited < 10_000; waited += 2) await world.run(2)
    const [first, ...more] = got
    expect(more, 'answered twice').toEqual([])
    if (first === undefined && got.length === 0) throw new Error('no answer')
    return first as T // The callback was called, perhaps with `undefined`.
  }

  const start = (): Promise<Error | undefined> => result((done) => system.start(done))
  const stop = (): Promise<void> => result((done) => system.stop(() => done()))
  const status = (node: NodeId, timeoutMs = 1000): Promise<NodeStatus | undefined> =>
    result((done) => system.status?.(node, timeoutMs, done))
  const call = (connection: Connection, request: Request, timeoutMs = 3000): Promise<Reply> =>
    result((done) => connection.call(request, timeoutMs, done))
  const typesSince = (since: number): string[] =>
    events
      .slice(since)
      .map(({ type }) => type)
      .filter((type) => type !== 'trace')

  async function event<T extends SystemEvent['type']>(type: T, since = 0): Promise<SystemEvent & { type: T }> {
    const isOfType = (each: SystemEvent): each is SystemEvent & { type: T } => each.type === type
    for (let waited = 0; waited < 10_000; waited += 2) {
      const found = events.slice(since).find(isOfType)
      if (found) return found
      await world.run(2)
    }
    throw new Error(`no ${type} among ${JSON.stringify(events.slice(since))}`)
  }

  async function heard(node: NodeId, expected: unknown): Promise<void> {
    let seen: unknown
    for (let waited = 0; waited < 5_000; waited += 10) {
      seen = await world.get(node, '/heard')
      if (JSON.stringify(seen) === JSON.stringify(expected)) return
      await world.run(10)
    }
    expect(seen).toEqual(expected)
  }

  describe(`${name}: a system that has just started`, () => {
    beforeAll(async () => {
      await make()
      expect(await start()).toBeUndefined()
    })
    afterAll(() => world.close())

    test('has reported the start of each node in order, with times that never decrease', () => {
      for (const node of system.nodes) {
        const types = events.flatMap((each) => ('node' in each && each.node === node ? [each.type] : []))
        expect(types).toEqual(['node-started', 'trace', 'node-ready'])
      }
      const times = events.map(({ timeUs }) => timeUs)
      expect(times).toEqual(times.toSorted((a, b) => a - b))
    })

    test('knows its links, a leader and the status of each node', async () => {
      expect(system.links).toEqual([link, { from: 'n2', to: 'n1' }])
      expect(system.leader?.()).toMatch(/^n[12]$/)
      expect(await status('n1')).toEqual({
        node: 'n1',
        role: 'leader',
        term: 1,
        leader: undefined,
        commit: 0,
        applied: 0,
        counters: { a: 1 },
      })
    })

    test('has addresses and logs of all nodes or of no node', () => {
      for (const known of [system.addresses(), system.logs()])
        expect([[], system.nodes]).toContainEqual(Object.keys(known))
    })
  })

  describe(`${name}: a running system`, () => {
    beforeEach(async () => {
      await make()
      expect(await start()).toBeUndefined()
    })
    afterEach(() => world.close())

    test('reports no events to a listener that has unsubscribed', async () => {
      const seen: SystemEvent[] = []
      const unsubscribe = system.subscribe((each) => seen.push(each))
      unsubscribe()
      system.controls.crash?.kill('n1')
      await event('node-dead')
      expect(seen).toEqual([])
    })

    test('refuses calls to a killed node, which has the same data and address after its restart', async () => {
      const { crash } = system.controls
      const connection = system.connect('n1')
      const addresses = system.addresses()
      expect(await call(connection, write(7))).toEqual({ type: 'ok', output: {} })
      crash?.kill('n1')
      crash?.kill('n1')
      expect(await call(connection, read)).toEqual(refused)
      expect(await event('node-dead')).toMatchObject({ node: 'n1', wanted: true, how: 'SIGKILL', cause: 'kill' })
      expect(await status('n1')).toBeUndefined()
      const since = events.length
      crash?.restart('n1')
      crash?.restart('n1')
      await event('node-ready', since)
      expect(await call(connection, read)).toEqual({ type: 'ok', output: { value: 7 } })
      expect(system.addresses()).toEqual(addresses)
      expect(typesSince(since)).toEqual(['node-started', 'node-ready'])
    })

    test('restarts a node right after a kill, unless another kill follows', async () => {
      const { crash } = system.controls
      let since = events.length
      crash?.kill('n1')
      crash?.restart('n1')
      await event('node-ready', since)
      expect(typesSince(since)).toEqual(['node-dead', 'node-started', 'node-ready'])

      since = events.length
      crash?.kill('n1')
      crash?.restart('n1')
      crash?.kill('n1')
      await event('node-dead', since)
      await world.run(200)
      expect(typesSince(since)).not.toContain('node-ready')
      expect(typesSince(since).at(-1)).toBe('node-dead')
      expect(await call(system.connect('n1'), read)).toEqual(refused)
    })

    test('reports the death of a node that was killed before it was ready', async () => {
      const { crash } = system.controls
      crash?.kill('n1')
      await event('node-dead')
      const since = events.length
      crash?.restart('n1')
      await event('node-started', since)
      crash?.kill('n1')
      expect(await event('node-dead', since)).toMatchObject({ node: 'n1', wanted: true, how: 'SIGKILL', cause: 'kill' })
      await world.run(200)
      expect(typesSince(since)).toEqual(['node-started', 'node-dead'])
    })

    test('ends a call as indeterminate if its node dies before it answers', async () => {
      const connection = system.connect('n1')
      system.controls.pause?.pause('n1')
      await event('node-paused')
      const reply = call(connection, write(1))
      await world.run(20)
      system.controls.crash?.kill('n1') // A paused node can be killed, too.
      expect(await reply).toEqual(reset)
    })

    test('lets calls to a paused node time out, and serves clients again once it is resumed', async () => {
      const { pause } = system.controls
      const connection = system.connect('n1')
      await call(connection, write(1))
      pause?.pause('n1')
      pause?.pause('n1')
      await event('node-paused')
      expect(await call(connection, write(2), 100)).toEqual(timeout)
      expect(await status('n1', 100)).toBeUndefined()
      pause?.resume('n1')
      pause?.resume('n1')
      await event('node-resumed')
      expect(await call(system.connect('n1'), read)).toMatchObject({ type: 'ok' })
      expect(typesSince(0).filter((type) => type === 'node-paused' || type === 'node-resumed')).toHaveLength(2)
    })

    test('cuts one direction between peers; healing delivers the messages held on older connections', async () => {
      const { links } = system.controls
      await world.get('n1', '/ping/n2-1')
      await world.get('n2', '/ping/n1-1')
      await heard('n2', { heard: { n1: [1] }, unreachable: {} })
      links?.cut([link])
      links?.cut([link])
      expect(await event('link-cut')).toMatchObject({ link })
      await world.get('n1', '/ping/n2-2')
      await world.get('n2', '/ping/n1-2')
      await heard('n1', { heard: { n2: [1, 2] }, unreachable: {} })
      await world.run(50)
      await heard('n2', { heard: { n1: [1] }, unreachable: {} })
      links?.heal([link])
      links?.heal([link])
      expect(await event('link-healed')).toMatchObject({ link, held: 1, destroyed: 0 })
      await heard('n2', { heard: { n1: [1, 2] }, unreachable: {} })
      expect(typesSince(0).filter((type) => type.startsWith('link-'))).toEqual(['link-cut', 'link-healed'])
    })

    test('healing resets connections made during the cut, and the sender learns of it', async () => {
      const { links } = system.controls
      links?.cut([link])
      await event('link-cut')
      await world.get('n1', '/ping/n2-1')
      await world.run(50)
      links?.heal([link])
      expect(await event('link-healed')).toMatchObject({ link, held: 1, destroyed: 1 })
      await heard('n1', { heard: {}, unreachable: { n2: 'reset' } })
      await world.get('n1', '/ping/n2-2')
      await heard('n2', { heard: { n1: [2] }, unreachable: {} })
    })

    test('the weather loses, duplicates and reorders whole messages, until it is cleared', async () => {
      const { weather } = system.controls
      const calm: LinkWeather = { lossPercent: 0, duplicatePercent: 0, reorderPercent: 0, delayMs: [0, 0] }
      const send = async (terms: readonly number[]): Promise<void> => {
        for (const term of terms) await world.get('n1', `/ping/n2-${term}`)
        await world.run(20)
      }
      const clear = async (): Promise<SystemEvent> => {
        const since = events.length
        weather?.clear([link])
        return event('link-weather', since)
      }
      await send([0]) // Later messages need no new connection, so they reach the link at once.
      await heard('n2', { heard: { n1: [0] }, unreachable: {} })
      weather?.set([link], { ...calm, lossPercent: 100 })
      await send([1, 2])
      expect(await clear()).toMatchObject({ link, dropped: 2, duplicated: 0, delayed: 0 })
      weather?.set([link], { ...calm, duplicatePercent: 100 })
      await send([3])
      await heard('n2', { heard: { n1: [0, 3, 3] }, unreachable: {} })
      expect(await clear()).toMatchObject({ link, dropped: 0, duplicated: 1, delayed: 0 })
      weather?.set([link], { ...calm, reorderPercent: 50, delayMs: [0, 500] })
      const terms = Array.from({ length: 20 }, (_, at) => at + 4)
      await send(terms)
      expect(await clear()).toMatchObject({ link, dropped: 0, duplicated: 0, delayed: expect.any(Number) })
      let arrived: number[] = []
      for (let waited = 0; arrived.length < terms.length && waited < 10_000; waited += 100) {
        await world.run(100)
        const seen = JSON.stringify(await world.get('n2', '/heard'))
        arrived = (/"n1":\[([\d,]+)\]/.exec(seen)?.[1] ?? '').split(',').map(Number).slice(3)
      }
      expect(arrived).not.toEqual(terms)
      expect(arrived.toSorted((a, b) => a - b)).toEqual(terms)
    })

    test('reports a dead peer to the sender of a message as unreachable', async () => {
      system.controls.crash?.kill('n2')
      await event('node-dead')
      await world.get('n1', '/ping/n2-1')
      let seen = ''
      for (let waited = 0; !seen.includes('n2') && waited < 5_000; waited += 10) {
        await world.run(10)
        seen = JSON.stringify(await world.get('n1', '/heard'))
      }
      // With proxies in between, a connection to a dead peer is reset rather than refused.
      expect(seen).toMatch(/^\{"heard":\{\},"unreachable":\{"n2":"(refused|reset)"\}\}$/)
    })

    test('reports that a node died by itself', async () => {
      world.get('n1', '/break').catch(() => {}) // The node dies before it answers.
      expect(await event('node-dead')).toMatchObject({
        node: 'n1',
        wanted: false,
        cause: 'itself',
        how: expect.stringMatching(/./),
      })
      expect(await call(system.connect('n1'), read)).toEqual(refused)
      const since = events.length
      system.controls.crash?.restart('n1')
      await event('node-ready', since)
    })

    test('gives every start of every node other random numbers, and the same ones for the same seed', async () => {
      const first = [await world.get('n1', '/draw'), await world.get('n2', '/draw')]
      const since = events.length
      system.controls.crash?.kill('n1')
      system.controls.crash?.restart('n1')
      await event('node-ready', since)
      const all = [...first, await world.get('n1', '/draw')].map((answer) => JSON.stringify(answer))
      expect(new Set(all).size).toBe(3)

      await world.close()
      await make()
      await start()
      expect([await world.get('n1', '/draw'), await world.get('n2', '/draw')]).toEqual(first)
    })

    test('ends open calls once when their connection is closed, and refuses new calls there', async () => {
      const connection = system.connect('n1')
      system.controls.pause?.pause('n1')
      await event('node-paused')
      const replies: Reply[] = []
      connection.call(write(1), 200, (reply) => replies.push(reply))
      connection.close()
      connection.close()
      expect(await call(connection, write(2))).toEqual(refused)
      await world.run(300)
      expect(replies).toEqual([reset])
    })
  })

  describe(`${name}: a broken machine`, () => {
    beforeEach(async () => {
      await make()
      expect(await start()).toBeUndefined()
    })
    afterEach(() => world.close())

    /** Restarts `n1` and returns how many keys it has. */
    async function keysAfterRestart(): Promise<number | undefined> {
      await event('node-dead')
      const since = events.length
      system.controls.crash?.restart('n1')
      await event('node-ready', since)
      return (await status('n1'))?.applied
    }

    test('a kill keeps what the node has written; a power cut loses a part of what was not synced', async () => {
      const { crash, power } = system.controls
      await call(system.connect('n1'), write(7))
      await world.get('n1', '/unsynced/100')
      crash?.kill('n1')
      expect(await keysAfterRestart()).toBe(101)
      events.length = 0
      power?.cut('n1')
      expect(await event('node-dead')).toMatchObject({ node: 'n1', wanted: true, how: 'power cut', cause: 'power-cut' })
      const keys = await keysAfterRestart()
      expect(keys).toBeLessThan(101)
      expect(await call(system.connect('n1'), read)).toEqual({ type: 'ok', output: { value: 7 } })

      // What the power cut has left is synced.
      events.length = 0
      crash?.kill('n1')
      power?.cut('n1')
      expect(await keysAfterRestart()).toBe(keys)
    })

    test('an armed node dies at its crash point, once; a restart disarms it', async () => {
      const { crash } = system.controls
      crash?.arm?.('n1', 'after-snapshot')
      crash?.restart('n1')
      crash?.arm?.('n1', 'before-sync')
      await world.run(50)
      expect(await call(system.connect('n1'), write(1))).toEqual(reset)
      expect(await event('node-dead')).toMatchObject({
        node: 'n1',
        wanted: true,
        how: 'crash point before-sync',
        cause: 'crash-point',
        crashPoint: 'before-sync',
      })
      await keysAfterRestart()
      expect(await call(system.connect('n1'), write(2))).toMatchObject({ type: 'ok' })
      expect(typesSince(0).filter((type) => type === 'node-dead')).toHaveLength(1)
    })

    test('a slow disk delays its node until it is healed', async () => {
      const { disk } = system.controls
      disk?.slow('n1', 100_000)
      expect(await event('disk-broken')).toMatchObject({ node: 'n1', how: 'slow' })
      await world.run(50)
      expect(await call(system.connect('n1'), write(1), 100)).toEqual(timeout)
      disk?.heal('n1')
      expect(await event('disk-healed')).toMatchObject({ node: 'n1', slowed: expect.any(Number), failed: 0 })
      expect(await call(system.connect('n1'), write(1))).toMatchObject({ type: 'ok' })
    })

    test.each(['eio', 'enospc'] as const)('a node dies of %s, and runs again once its disk is healed', async (kind) => {
      const { crash, disk } = system.controls
      disk?.fail('n1', kind)
      await world.run(50)
      expect(await call(system.connect('n1'), write(1))).toEqual(reset)
      expect(await event('node-dead')).toMatchObject({
        node: 'n1',
        wanted: true,
        how: expect.stringMatching(/^disk: /),
        cause: 'disk',
      })
      disk?.heal('n1')
      expect(await event('disk-healed')).toMatchObject({
        node: 'n1',
        slowed: 0,
        failed: expect.toSatisfy((count) => count > 0),
      })
      crash?.restart('n1')
      await keysAfterRestart()
      expect(await call(system.connect('n1'), write(1))).toMatchObject({ type: 'ok' })
    })

    test('a node refuses to start with a flipped bit, until its disk is healed', async () => {
      const { crash, disk } = system.controls
      for (const value of [1, 2, 3]) await call(system.connect('n1'), write(value))
      crash?.kill('n1')
      disk?.flip?.('n1')
      expect(await event('disk-broken')).toMatchObject({
        how: 'flip',
        where: expect.stringMatching(/^values byte \d+$/),
      })
      await event('node-dead')
      const since = events.length
      crash?.restart('n1')
      expect(await event('node-dead', since)).toMatchObject({
        wanted: true,
        how: expect.stringMatching(/^disk: /),
        cause: 'disk',
      })
      disk?.heal('n1')
      await keysAfterRestart()
      expect(await call(system.connect('n1'), read)).toEqual({ type: 'ok', output: { value: 3 } })
    })

    test('a wrong clock changes wall time and timers, also after a restart, until it is reset', async () => {
      const { clock, crash } = system.controls
      const hourUs = 3_600_000_000
      const wallUs = async (path: string): Promise<number> => {
        const answer = await world.get('n1', path)
        return typeof answer === 'object' && answer !== null && 'wallUs' in answer ? Number(answer.wallUs) : 0
      }
      const beforeUs = await wallUs('/wait/0')
      const error = { offsetUs: hourUs, ratePpm: 999_000_000 }
      clock?.set('n1', error)
      expect(await event('clock-set')).toMatchObject({ node: 'n1', ...error })
      await world.run(50)
      expect(await wallUs('/wait/10000')).toBeGreaterThan(beforeUs + hourUs)
      crash?.kill('n1')
      await keysAfterRestart()
      expect(await wallUs('/wait/10000')).toBeGreaterThan(beforeUs + hourUs)
      clock?.reset('n1')
      expect((await event('clock-reset')).jumpedUs).toBeLessThan(-hourUs)
      await world.run(50)
      expect(await wallUs('/wait/0')).toBeLessThan(beforeUs + hourUs)
    })
  })

  describe(`${name}: links to clients`, () => {
    afterEach(() => world.close())

    test.each([
      ['requests', { from: 'clients', to: 'n1' }, 1],
      ['answers', { from: 'n1', to: 'clients' }, 2],
    ] as const)(
      'calls time out while the %s are cut, and held requests may take effect after the heal',
      async (_, cut, effect) => {
        await make({ nodes: ['n1'], links: 'clients' })
        expect(await start()).toBeUndefined()
        expect(system.links).toContainEqual(cut)
        const connection = system.connect('n1')
        await call(connection, write(0))
        system.controls.links?.cut([cut])
        await event('link-cut')
        // The node must have responded when each call times out, also on a busy machine.
        expect(await call(connection, write(1), 1500)).toEqual(timeout)
        expect(await call(system.connect('n1'), write(2), 1500)).toEqual(timeout)
        system.controls.links?.heal([cut])
        expect(await event('link-healed')).toMatchObject({ link: cut, held: 2 })
        await world.run(50)
        const { type, ...rest } = await call(system.connect('n1'), read)
        expect(type).toBe('ok')
        // Which of the held requests arrive depends on their connections. Held answers mean that both took effect.
        expect(effect === 2 ? [2] : [0, 1, 2]).toContain(
          'output' in rest && 'value' in rest.output && rest.output.value,
        )
      },
    )
  })

  describe(`${name}: start and stop`, () => {
    afterEach(() => world.close())

    test('a node that refuses to run fails the start, and the error says why', async () => {
      await make({ options: { refuse: 'n2' } })
      expect((await start())?.message).toContain('told to refuse')
    })

    test('a stop during the start ends the start with an error', async () => {
      await make()
      const started = start()
      const stops = Promise.all([stop(), stop()])
      expect((await started)?.message).toBe('the system was stopped')
      await stops
      const count = events.length
      await world.run(200)
      expect(events.length).toBe(count)
    })

    test('a stopped system stays stopped', async () => {
      await make({ nodes: ['n1'] })
      await start()
      const connection = system.connect('n1')
      await stop()
      expect(events.at(-1)).toMatchObject({ type: 'node-dead', wanted: true })
      const count = events.length
      system.controls.crash?.restart('n1')
      system.controls.pause?.pause('n1')
      expect(await call(connection, read)).toEqual(refused)
      await world.run(100)
      expect(events).toHaveLength(count)
      await stop()
    })
  })
}
