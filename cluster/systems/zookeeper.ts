import { connect as openSocket, type Socket } from 'node:net'
import { withContact } from '../definitions/clients/client-errors.ts'
import { noteContact } from '../definitions/clients/raw-responses.ts'
import { type DefinedNode, defineSystem, SurelyFailed } from '../definitions/definition.ts'
import { thirdPartySystem } from '../runtimes/third-party/system.ts'

const jars = ['zookeeper', 'slf4j-simple'].map((name) => `/usr/share/java/${name}.jar`)

/** Apache ZooKeeper. Without `sync`, a node answers reads alone, so they may be stale. */
export const zookeeperSystem = thirdPartySystem(
  defineSystem({
    summary: 'Apache ZooKeeper (the package zookeeper of Debian and Ubuntu)',
    options: { sync: { summary: 'sync before each read', default: true } },
    ports: { client: 2181, quorum: 2888, election: 3888 },
    files: ({ all, dir, host, index }) => ({
      myid: `${index + 1}`,
      'zoo.cfg': `
        tickTime=500
        initLimit=10
        syncLimit=4
        dataDir=${dir}
        clientPort=2181
        clientPortAddress=${host}
        admin.enableServer=false
        maxClientCnxns=0
        4lw.commands.whitelist=srvr
        ${all.map((node) => `server.${node.index + 1}=${node.host}:2888:3888`).join('\n')}`,
    }),
    start: () => [
      ...['java', '-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Dzookeeper.jmx.log4j.disable=true'],
      ...['-cp', jars.join(':'), 'org.apache.zookeeper.server.quorum.QuorumPeerMain', 'zoo.cfg'],
    ],
    ready: { say: 'client', send: 'srvr', expect: /Mode:/ },
    connect: async (node) => ({ session: await ZooKeeperSession.open(node), syncs: node.options.sync === true }),
    close: ({ session }) => session.close(),
    operations: {
      async read({ session, syncs }, key) {
        if (syncs) await session.call(calls.sync, text(`/${key}`))
        const found = await session.get(key)
        return found === undefined ? null : found.data === setMark ? session.children(key) : JSON.parse(found.data)
      },
      async write({ session }, key, value) {
        if (await session.set(key, JSON.stringify(value))) return
        if (!(await session.create(key, JSON.stringify(value)))) throw new SurelyFailed('the key was created meanwhile')
      },
      async cas({ session, syncs }, key, from, to) {
        if (from === null) return session.create(key, JSON.stringify(to))
        // A mismatch is reported as the result, so this read must be as fresh as any other.
        if (syncs) await session.call(calls.sync, text(`/${key}`))
        const found = await session.get(key)
        if (found?.data !== JSON.stringify(from)) return false
        if (await session.set(key, JSON.stringify(to), found.version)) return true
        throw new SurelyFailed('the key was changed after it was read')
      },
      /** Each element is a node below that of the set. */
      async add({ session }, key, value) {
        if ((await session.get(key)) === undefined) await session.create(key, setMark)
        if (!(await session.create(`${key}/${value}`, ''))) throw new SurelyFailed('there is no such set')
      },
    },
    // A set shows lost writes that later writes to a register would cover.
    defaults: { workload: 'g-set', faults: ['pause', 'kill'], timeLimitS: 60 },
    vary: { exclude: { register: '`sync` is no quorum operation, so ZooKeeper does not promise linearizable reads' } },
    version: ['sh', '-c', 'dpkg-query -W zookeeper | tr "\\t" " "'],
    needs: jars,
    install: 'apt-get install zookeeper',
  }),
)

const setMark = 'set'
const calls = { create: 1, get: 4, set: 5, children: 8, sync: 9 } as const
/** Answers that say why a request had no effect: no such node, another version, the node exists. */
const refusals = [-101, -103, -110]

const int = (value: number): Buffer => {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}
const text = (value: string): Buffer => Buffer.concat([int(Buffer.byteLength(value)), Buffer.from(value)])
const frame = (...parts: readonly Buffer[]): Buffer => {
  const bytes = Buffer.concat(parts)
  return Buffer.concat([int(bytes.length), bytes])
}

/** A session over one connection. The official client is native code, and repeats requests. */
export class ZooKeeperSession {
  readonly #socket: Socket
  readonly #waiting: { readonly resolve: (answer: Buffer) => void; readonly reject: (error: Error) => void }[] = []
  #received = Buffer.alloc(0)
  #end: Error | undefined

  static async open({ host, port }: DefinedNode): Promise<ZooKeeperSession> {
    const session = new ZooKeeperSession(openSocket({ host, port: port.client ?? 0, noDelay: true }))
    const timeoutMs = 10_000
    // No earlier transaction, a new session, an empty password, and no reads from a node without a leader.
    await session.#send(int(0), Buffer.alloc(8), int(timeoutMs), Buffer.alloc(8), int(16), Buffer.alloc(17))
    return session
  }

  constructor(socket: Socket) {
    this.#socket = socket
    socket.on('error', (error) => this.#fail(error))
    socket.on('close', () => this.#fail(new Error('the connection was closed')))
    socket.on('data', (chunk: Buffer) => this.#receive(chunk))
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Returns the answer without its header; `undefined` if the request was refused. */
  async call(type: number, ...payload: readonly Buffer[]): Promise<Buffer | undefined> {
    const answer = await this.#send(int(1), int(type), ...payload)
    noteContact('responded')
    const code = answer.readInt32BE(12)
    if (refusals.includes(code)) return undefined
    if (code !== 0) throw new Error(`ZooKeeper responded with error ${code}`)
    return answer.subarray(16)
  }

  async get(key: string): Promise<{ readonly data: string; readonly version: number } | undefined> {
    const answer = await this.call(calls.get, text(`/${key}`), Buffer.alloc(1))
    if (answer === undefined) return undefined
    const end = 4 + answer.readInt32BE(0)
    return { data: answer.toString('utf8', 4, end), version: answer.readInt32BE(end + 32) }
  }

  async set(key: string, data: string, version = -1): Promise<boolean> {
    return (await this.call(calls.set, text(`/${key}`), text(data), int(version))) !== undefined
  }

  /** Everyone may do everything with the new node. */
  async create(key: string, data: string): Promise<boolean> {
    const rights = [int(1), int(31), text('world'), text('anyone'), int(0)]
    return (await this.call(calls.create, text(`/${key}`), text(data), ...rights)) !== undefined
  }

  async children(key: string): Promise<number[]> {
    const answer = (await this.call(calls.children, text(`/${key}`), Buffer.alloc(1))) ?? int(0)
    const names: number[] = []
    for (let at = 4; names.length < answer.readInt32BE(0); at += 4 + answer.readInt32BE(at)) {
      names.push(Number(answer.toString('utf8', at + 4, at + 4 + answer.readInt32BE(at))))
    }
    return names
  }

  #send(...parts: readonly Buffer[]): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#end) return reject(this.#end)
      this.#waiting.push({ resolve, reject })
      this.#socket.write(frame(...parts))
    })
  }

  /** Requests are answered in their order. */
  #receive(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk])
    while (this.#received.length >= 4) {
      const end = 4 + this.#received.readInt32BE(0)
      if (this.#received.length < end) return
      this.#waiting.shift()?.resolve(this.#received.subarray(4, end))
      this.#received = this.#received.subarray(end)
    }
  }

  #fail(error: Error): void {
    this.#end ??= withContact(error, 'no-response')
    for (const { reject } of this.#waiting.splice(0)) reject(this.#end)
  }
}
