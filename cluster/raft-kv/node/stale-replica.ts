/**
 * Asynchronous replication with reads from every node, which is wrong on purpose: the first node accepts all changes
 * and sends them to the others a little later, and all nodes answer reads from their own copy. It is the negative
 * control of the tester: every workload that reads must find an anomaly, even without faults.
 */

import { readOptions } from '../../base/settings.ts'
import type { Env } from '../../interfaces/program/env.ts'
import type { NodeProgram, NodeSetup, RunningNode } from '../../interfaces/program/program.ts'
import type { Answer, ApiRequest } from '../../interfaces/program/program-api.ts'
import { readAnswer, route } from '../kv/routes.ts'
import { type Command, decodeCommand, encodeCommand, KvStore } from '../kv/store.ts'
import type { Message, NodeId } from '../raft/message.ts'
import { staleReplicaOptions } from './options.ts'
import { ProgressReporter } from './progress.ts'

export const staleReplica: NodeProgram = {
  start(env, setup, ready) {
    const node = new StaleReplica(env, setup, Number(readOptions(staleReplicaOptions, setup.options).lagMs))
    env.clock.after(0, ready)
    return node
  },
}

class StaleReplica implements RunningNode {
  #env: Env
  #setup: NodeSetup
  #lagUs: number
  #primary: NodeId
  #store = new KvStore()
  #progress: ProgressReporter
  #applied = 0

  constructor(env: Env, setup: NodeSetup, lagMs: number) {
    this.#env = env
    this.#progress = new ProgressReporter(env, () => ({ commit: this.#applied, applied: this.#applied }))
    this.#setup = setup
    this.#lagUs = lagMs * 1000
    this.#primary = setup.nodes[0] ?? setup.id
    env.network.listen({ message: (_from, message: Message) => this.#receive(message), unreachable: () => undefined })
    if (setup.id === this.#primary) env.report({ type: 'role', role: 'leader', term: 1 })
  }

  handle(request: ApiRequest, answer: Answer): void {
    const target = route(request)
    if (target.to === 'refused') return answer(target.answer)
    const isPrimary = this.#setup.id === this.#primary
    if (target.to === 'status') {
      const role = isPrimary ? 'leader' : 'follower'
      const body = { role, term: 1, leader: this.#primary, commit: this.#applied, applied: this.#applied, counters: {} }
      return answer({ status: 200, body })
    }
    if (target.request.f === 'read') return answer(readAnswer(this.#store, target.request.key))
    if (target.request.f === 'txn' && target.request.value.every(([f]) => f === 'r')) {
      return answer({ status: 200, body: { ...this.#store.apply(target.request) } })
    }
    if (!isPrimary) {
      const address = this.#setup.addresses[this.#primary] ?? null
      return answer({ status: 409, body: { error: 'not_leader', leader: this.#primary, address } })
    }
    const command: Command = target.request
    const result = this.#store.apply(command)
    this.#applied++
    this.#progress.changed()
    answer({ status: 200, body: { ...result } })
    this.#replicate(this.#applied, encodeCommand(command))
  }

  #replicate(index: number, payload: string): void {
    this.#env.clock.after(this.#lagUs, () => {
      for (const to of this.#setup.nodes) {
        if (to === this.#setup.id) continue
        const message: Message = {
          type: 'append-request',
          from: this.#setup.id,
          to,
          term: 1,
          prev: { index: index - 1, term: 1 },
          entries: [{ index, term: 1, kind: 'command', payload }],
          commit: index,
          round: index,
        }
        this.#env.network.send(to, message)
      }
    })
  }

  #receive(message: Message): void {
    if (message.type !== 'append-request') return
    for (const entry of message.entries) {
      this.#store.apply(decodeCommand(entry.payload))
      this.#applied = entry.index
    }
    this.#progress.changed()
  }
}
