/**
 * Sends operations on cue, at a chosen node. Extra clients send them, because the ordinary ones may all be waiting for an
 * isolated leader at that moment. Uses callbacks, never promises.
 */
import type { HistoryEvent } from 'porcupine-ts/formats'
import { isEmpty } from '../../cluster/interfaces/members.ts'
import type { Request } from '../../cluster/interfaces/operation.ts'
import { type Connection, type NodeId, type System, servingNodesOf } from '../../cluster/interfaces/system.ts'
import { probeValue, scratchRequests, type WorkloadOptions } from '../../cluster/interfaces/workload-spec.ts'
import type { Workload } from '../definition/workload.ts'
import type { History } from './history.ts'

export interface Cues {
  /** The ordinary clients begin no op until the returned function is called, or the main phase ends. */
  silence(): () => void
  /** Sends concurrent writes, by default one. They follow no hint to the leader. */
  write(node: NodeId, options?: WriteOptions): Cued
  /** Reads the keys of the newest acknowledged writes, by default one. It follows no hint to the leader. */
  read(node: NodeId, options?: ReadOptions): Cued
  /** Why `write` and `read` send nothing with this workload. */
  readonly whyNot: string | undefined
}

interface WriteOptions {
  readonly count?: number
  readonly timeoutMs?: number
  /** Thousands of such writes follow. They share fewer keys, as the final reads take each key many times. */
  readonly isBulk?: boolean
}

interface ReadOptions {
  readonly keys?: number
  /** This key is read instead. */
  readonly key?: string
  readonly timeoutMs?: number
}

/** Counts the ops of one cue. The numbers change as the ops end. */
export interface Cued {
  readonly sent: number
  readonly open: number
  readonly ok: number
}

export interface CuedClientsOptions {
  readonly system: System
  /** Default: that of the system. */
  readonly connect?: System['connect'] | undefined
  readonly history: History
  readonly workload: Workload
  readonly options: WorkloadOptions
  /** Ops beyond this number of open ones are not sent. */
  readonly mostOpen: number
  /** The limit also holds for bulk writes. */
  readonly writesPerKey?: number
  silence(): () => void
}

/** Requests that can be added to a workload, on any key. Each number gives another value. */
export interface KeyRequests {
  write(key: string, number: number): Request
  read(key: string): Request
}

const defaultTimeoutMs = 5000
const rememberedKeys = 8
/** Many indeterminate writes on one key would be slow to check. */
const usualWritesPerKey = 8
const bulkKeys = 40
/** The probes of the recovery use the values below this one. */
const firstValue = 100_000

/**
 * A model judges any ops on independent keys, but a `check` may rely on what the workload's own clients send. A workload
 * with a `probe` may have a single object, which a write to another key would change. The option `anyReads` shows
 * that a workload has independent keys, and expects fresh reads at every node.
 */
export function keyRequestsOf(workload: Workload, options: WorkloadOptions): KeyRequests | undefined {
  const { check, finalRead, model, operations, probe } = workload
  const enabled = Object.entries(operations).flatMap(([f, { weight = '' }]) => (options[weight] === 0 ? [] : f))
  const change = (key: string, number: number): Request | undefined =>
    scratchRequests(workload, enabled, { key, number: probeValue(firstValue + number) }).change
  if (check || probe || !model || finalRead === undefined) return undefined
  const isKeyed = 'anyReads' in (workload.options ?? {}) && change('cue0', 0)?.key === 'cue0'
  if (!isKeyed || !operations[finalRead]?.readOnly) return undefined
  const read = (key: string): Request => ({ f: finalRead, key })
  return { write: (key, number) => change(key, number) ?? read(key), read }
}

export class CuedClients implements Cues {
  readonly whyNot: string | undefined
  readonly #options: CuedClientsOptions
  readonly #requests: KeyRequests | undefined
  readonly #idleClients: number[] = []
  readonly #idleConnections = new Map<NodeId, Connection>()
  #writes = 0
  /** Each open op, as the function that lets it time out. */
  readonly #open = new Set<() => void>()
  /** The keys of the last acknowledged writes, each once and the newest first. */
  #newestKeys: readonly string[] = []
  #isStopped = false
  #onIdle: (() => void) | undefined

  constructor(options: CuedClientsOptions) {
    this.#options = options
    this.#requests = keyRequestsOf(options.workload, options.options)
    this.whyNot = this.#requests ? undefined : `the workload ${options.workload.name} cannot write and read on cue`
  }

  silence(): () => void {
    return this.#options.silence()
  }

  write(node: NodeId, { count = 1, isBulk, timeoutMs = defaultTimeoutMs }: WriteOptions = {}): Cued {
    const { writesPerKey } = this.#options
    // The writes that are open together get different keys.
    const keyOf = (number: number): string =>
      isBulk && writesPerKey === undefined
        ? `bulk${number % bulkKeys}`
        : `cue${Math.floor(number / (writesPerKey ?? usualWritesPerKey))}`
    const writes = Array.from({ length: Math.min(count, this.#options.mostOpen) }, () => this.#writes++).flatMap(
      (number) => this.#requests?.write(keyOf(number), number) ?? [],
    )
    return this.#sendAll(node, writes, timeoutMs)
  }

  read(node: NodeId, { key, keys = 1, timeoutMs = defaultTimeoutMs }: ReadOptions = {}): Cued {
    const { anyReads, previousReads } = this.#options.options
    // With these options, the user has asked for reads at the leader only.
    const isLeaderOnly = anyReads === 0 && previousReads === 0
    const wanted = key === undefined ? this.#newestKeys.slice(0, keys) : [key]
    const reads = (isLeaderOnly ? [] : wanted).flatMap((each) => this.#requests?.read(each) ?? [])
    return this.#sendAll(node, reads, timeoutMs)
  }

  /** Must be called for every acknowledged write. */
  acknowledged({ key }: HistoryEvent): void {
    if (key === undefined || key === this.#newestKeys[0]) return
    this.#newestKeys = [key, ...this.#newestKeys.filter((each) => each !== key)].slice(0, rememberedKeys)
  }

  /** Ignores all further cues. */
  stop(): void {
    this.#isStopped = true
    for (const connection of this.#idleConnections.values()) connection.close()
    this.#idleConnections.clear()
  }

  /** Stops, and lets the open ops time out now. */
  abandon(): void {
    this.stop()
    for (const timeOut of this.#open) timeOut()
  }

  /** Stops, and calls `done` as soon as no op is open. */
  finish(done: () => void): void {
    this.stop()
    if (this.#open.size === 0) done()
    else this.#onIdle = done
  }

  #sendAll(node: NodeId, requests: readonly Request[], timeoutMs: number): Cued {
    const { mostOpen, system } = this.#options
    const maySend = !this.#isStopped && servingNodesOf(system).includes(node) && !isEmpty(system.memberState?.(node))
    const sent = maySend ? requests.slice(0, mostOpen - this.#open.size) : []
    const cued = { sent: sent.length, open: sent.length, ok: 0 }
    for (const request of sent) {
      this.#send(node, request, timeoutMs, (isOk) => {
        cued.open--
        if (isOk) cued.ok++
      })
    }
    return cued
  }

  #send(node: NodeId, request: Request, timeoutMs: number, done: (isOk: boolean) => void): void {
    const { history, system } = this.#options
    const client = this.#idleClients.pop() ?? history.addClient()
    const connection = this.#idleConnections.get(node) ?? this.#options.connect?.(node) ?? system.connect(node)
    this.#idleConnections.delete(node)
    const timeOut = (): void => ended({ type: 'info', error: 'time-out', contact: 'timed-out' })
    let hasEnded = false
    this.#open.add(timeOut)
    history.invoke(client, { ...request, node })
    const ended: Parameters<Connection['call']>[2] = (reply, response) => {
      if (hasEnded) return
      hasEnded = true
      // After `info`, a late response must not be taken for that to a later op.
      if (reply.type === 'info' || this.#isStopped || this.#idleConnections.has(node)) connection.close()
      else this.#idleConnections.set(node, connection)
      done(reply.type === 'ok')
      history.complete(client, reply, response)
      this.#idleClients.push(client)
      this.#open.delete(timeOut)
      if (this.#open.size === 0) this.#onIdle?.()
    }
    connection.call(request, timeoutMs, ended, { isDirect: true })
  }
}
