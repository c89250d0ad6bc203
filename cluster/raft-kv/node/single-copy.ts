/**
 * A single copy of the data, trivially correct: one node that writes each change to a log and syncs it before it
 * answers. It is the positive control of the tester: no workload may find an anomaly, under any faults.
 */
import type { Done, Env } from '../../interfaces/program/env.ts'
import type { NodeProgram, RunningNode } from '../../interfaces/program/program.ts'
import type { Answer, ApiAnswer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { frame, parse } from '../../machine/disk/records.ts'
import { readAnswer, route } from '../kv/routes.ts'
import { type Command, decodeCommand, encodeCommand, KvStore } from '../kv/store.ts'
import { notDone } from './pending.ts'
import { ProgressReporter } from './progress.ts'

export const singleCopy: NodeProgram = {
  start(env, _setup, ready) {
    const node = new SingleCopy(env)
    node.open(ready)
    return node
  },
}

const file = 'log'

class SingleCopy implements RunningNode {
  #env: Env
  #store = new KvStore()
  #progress: ProgressReporter
  /** Changes that are not written yet, in the order of their arrival. */
  #queue: { command: Command; answer: Answer }[] = []
  #isOpen = false
  #isWriting = false
  #applied = 0

  constructor(env: Env) {
    this.#env = env
    this.#progress = new ProgressReporter(env, () => ({ commit: this.#applied, applied: this.#applied }))
  }

  open(ready: (error?: Error) => void): void {
    this.#env.disk.size(file, (sizeError, length) => {
      if (sizeError) return ready(sizeError)
      this.#env.disk.read(file, 0, length, (error, bytes) => {
        if (error) return ready(error)
        const { records, validBytes } = parse(bytes, file)
        for (const record of records) this.#apply(decodeCommand(record))
        this.#makeDurable(validBytes, (syncError) => {
          this.#isOpen = !syncError
          ready(syncError)
          if (!syncError) this.#env.report({ type: 'role', role: 'leader', term: 1 })
        })
      })
    })
  }

  /**
   * Removes a torn record and syncs the log. The node may have been killed before its last sync, so the records that it
   * has just read must become durable before a client sees them.
   */
  #makeDurable(validBytes: number, done: Done): void {
    const { disk } = this.#env
    // Appending nothing creates the file if it is missing, so that its name can be synced here once.
    disk.append(file, new Uint8Array(), (appendError) => {
      if (appendError) return done(appendError)
      disk.truncate(file, validBytes, (truncateError) => {
        if (truncateError) return done(truncateError)
        disk.sync({ file }, (syncError) => {
          if (syncError) return done(syncError)
          disk.sync('directory', done)
        })
      })
    })
  }

  handle(request: ApiRequest, answer: Answer): void {
    if (!this.#isOpen) return answer(notDone('starting'))
    const target = route(request)
    switch (target.to) {
      case 'refused':
        return answer(target.answer)
      case 'status':
        return answer(this.#status())
      case 'kv': {
        if (target.request.f !== 'read') {
          this.#queue.push({ command: target.request, answer })
          return this.#writeNext()
        }
        // Changes are applied only after their sync, so a read returns durable values.
        return answer(readAnswer(this.#store, target.request.key))
      }
      default:
        return target satisfies never
    }
  }

  #status(): ApiAnswer {
    const body = { role: 'leader', term: 1, leader: null, commit: this.#applied, applied: this.#applied, counters: {} }
    return { status: 200, body }
  }

  #apply(command: Command): ReturnType<KvStore['apply']> {
    this.#applied++
    return this.#store.apply(command)
  }

  #writeNext(): void {
    if (this.#isWriting || this.#queue.length === 0) return
    this.#isWriting = true
    const batch = this.#queue
    this.#queue = []
    this.#env.disk.append(file, frame(batch.map(({ command }) => encodeCommand(command))), (appendError) => {
      if (appendError) throw new Error('the disk failed', { cause: appendError })
      this.#env.crashPoint('before-sync')
      this.#env.disk.sync({ file }, (error) => {
        if (error) throw new Error('the disk failed', { cause: error })
        this.#env.crashPoint('after-sync')
        for (const { command, answer } of batch) {
          this.#env.crashPoint('before-send')
          answer({ status: 200, body: { ...this.#apply(command) } })
          this.#env.crashPoint('after-send')
        }
        this.#progress.changed()
        this.#isWriting = false
        this.#writeNext()
      })
    })
  }
}
