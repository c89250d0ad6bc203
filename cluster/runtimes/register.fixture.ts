/** A small program for tests of systems: one register per key in an append-only log, and messages between peers. */
import type { Done, Env } from '../interfaces/program/env.ts'
import type { NodeProgram, NodeSetup } from '../interfaces/program/program.ts'
import type { ApiAnswer, ApiRequest } from '../interfaces/program/program-api.ts'
import type { NodeId } from '../interfaces/system.ts'
import { frame, parse } from '../machine/disk/records.ts'

const FILE = 'values'

export const register: NodeProgram = {
  start(env, setup, ready) {
    const node = new Register(env, setup)
    if (setup.options.refuse === setup.id) env.clock.after(0, () => ready(new Error('told to refuse')))
    else node.recover(ready)
    return node
  },
}

class Register {
  readonly #env: Env
  readonly #id: NodeId
  readonly #values = new Map<string, unknown>()
  /** The terms of the messages from each peer, e.g. `{ n2: [1, 2, 3] }`, and why other peers were unreachable. */
  readonly #heard: Record<NodeId, number[]> = {}
  readonly #unreachable: Record<NodeId, string> = {}

  constructor(env: Env, setup: NodeSetup) {
    this.#env = env
    this.#id = setup.id
    env.network.listen({
      message: (from, message) => {
        this.#heard[from] = [...(this.#heard[from] ?? []), message.term]
      },
      unreachable: (to, cause) => {
        this.#unreachable[to] = cause
      },
    })
  }

  recover(ready: (error?: Error) => void): void {
    const { disk } = this.#env
    disk.append(FILE, new Uint8Array(), () => {}) // Creates the file.
    disk.sync('directory', () => {})
    disk.size(FILE, (_, bytes) =>
      disk.read(FILE, 0, bytes, (error, content) => {
        for (const record of parse(content, FILE).records) {
          const [key, value] = JSON.parse(record)
          this.#values.set(key, value)
        }
        this.#env.report({ type: 'role', role: 'leader', term: 1 })
        ready(error)
      }),
    )
  }

  #append(entries: readonly unknown[]): void {
    this.#env.disk.append(FILE, frame(entries.map((entry) => JSON.stringify(entry))), orThrow)
  }

  handle({ method, path, body }: ApiRequest, reply: (answer: ApiAnswer) => void): void {
    const [, verb = '', argument = ''] = path.split('/')
    if (verb === 'kv' && method === 'GET') {
      const value = this.#values.get(argument)
      reply({ status: value === undefined ? 404 : 200, body: value === undefined ? { error: 'not_found' } : { value } })
    } else if (verb === 'kv') {
      const value = typeof body === 'object' && body !== null && 'value' in body ? body.value : null
      this.#append([[argument, value]])
      this.#env.crashPoint('before-sync')
      this.#env.disk.sync({ file: FILE }, (error) => {
        orThrow(error)
        this.#values.set(argument, value)
        reply({ status: 200, body: {} })
      })
    } else if (verb === 'status') {
      reply({
        status: 200,
        body: { role: 'leader', term: 1, commit: 0, applied: this.#values.size, counters: { a: 1 } },
      })
    } else if (verb === 'heard') {
      reply({ status: 200, body: { heard: this.#heard, unreachable: this.#unreachable } })
    } else if (verb === 'unsynced') {
      this.#append(Array.from({ length: Number(argument) }, (_, at) => [`unsynced ${at}`, at]))
      this.#env.disk.size(FILE, () => reply({ status: 200, body: {} }))
    } else if (verb === 'wait') {
      this.#env.clock.after(Number(argument) * 1000, () =>
        reply({ status: 200, body: { wallUs: this.#env.clock.wallUs() } }),
      )
    } else if (verb === 'draw') {
      reply({ status: 200, body: { drawn: this.#env.random.uint32() } })
    } else if (verb === 'ping') {
      const [to = '', term = ''] = argument.split('-')
      const message = { type: 'vote-reply', pre: false, granted: true, from: this.#id, to, term: Number(term) } as const
      this.#env.network.send(to, message)
      reply({ status: 200, body: {} })
    } else if (verb === 'break') {
      throw new Error('told to break')
    } else {
      reply({ status: 200, body: { method, path, body } })
    }
  }
}

const orThrow: Done = (error) => {
  if (error) throw new Error('the disk failed', { cause: error })
}
