/**
 * Asks the nodes of a third-party system about themselves. Polls them for the leader, and reports changes as trace events,
 * as built-in nodes do.
 */

import { closeSync, openSync, readSync, statSync } from 'node:fs'
import type { Clock } from '../../base/clock.ts'
import type { NodeStatus } from '../../interfaces/system.ts'
import type { ReportedEvent } from '../../interfaces/system-event.ts'
import { lineSplitter } from '../../machine/processes/program-output.ts'
import type { DefinedNode, Leadership, LogEventName, SystemDefinition } from '../definition.ts'
import { servingNodes } from '../nodes.ts'
import { closeClient } from './client-connection.ts'

const pollUs = 200_000

interface Followed {
  readonly trace: (event: ReportedEvent) => void
  client: Promise<unknown> | undefined
  isOpen: boolean
  /** The number of polls that were due since its last response. */
  polls: number
  /** `undefined` until the node has answered. */
  leads: boolean | undefined
  /** `undefined` if the definition has no groups, or the node has named none. */
  group: string | undefined
}

export class NodeMonitor {
  readonly #definition: SystemDefinition
  readonly #serving: readonly DefinedNode[]
  readonly #clock: Clock
  readonly #nodes = new Map<DefinedNode, Followed>()
  /**
   * The term of each node that led when it last answered. It is kept when the node restarts, because the node may not
   * know yet that it was replaced.
   */
  readonly #terms = new Map<DefinedNode, number>()
  /** The groups that have had a leader. Others, such as that of the routers, need none. */
  readonly #ledGroups = new Set<string | undefined>()
  /** Numbers the leaders of systems without terms. */
  #count = 0
  #cancel = (): void => undefined

  constructor(definition: SystemDefinition, nodes: readonly DefinedNode[], clock: Clock) {
    this.#definition = definition
    this.#serving = servingNodes(definition, nodes)
    this.#clock = clock
    if (definition.leads) this.#cancel = clock.after(pollUs, () => this.#poll())
  }

  follow(node: DefinedNode, trace: Followed['trace']): void {
    this.forget(node)
    this.#nodes.set(node, { trace, client: undefined, isOpen: false, polls: 0, leads: undefined, group: undefined })
  }

  forget(node: DefinedNode): void {
    closeClient(this.#definition, this.#nodes.get(node)?.client)
    this.#nodes.delete(node)
  }

  close(): void {
    this.#cancel()
    for (const node of [...this.#nodes.keys()]) this.forget(node)
  }

  /**
   * Whether all members that serve clients have answered since their last start, and each group has exactly one leader.
   * A removed node does not count, even if it still acts as leader.
   */
  hasOneLeader(): boolean {
    const isMember = (node: DefinedNode): boolean => node.members?.includes(node) ?? true
    if (this.#serving.filter(isMember).some((node) => this.#nodes.get(node)?.leads === undefined)) return false
    const all = [...this.#nodes].filter(([node]) => isMember(node)).map(([, followed]) => followed)
    const counts = all
      .filter(({ group }) => this.#ledGroups.has(group))
      .map(({ group }) => all.filter((other) => other.leads && other.group === group).length)
    return counts.length > 0 && counts.every((count) => count === 1)
  }

  /** Calls `done` with `undefined` if the node does not answer in time. */
  status(node: DefinedNode, timeoutMs: number, done: (status: NodeStatus | undefined) => void): void {
    let isOver = false
    const end = (status?: NodeStatus): void => {
      if (isOver) return
      isOver = true
      cancel()
      done(status)
    }
    const cancel = this.#clock.after(timeoutMs * 1000, () => end())
    this.#statusOf(node).then(end, () => end())
  }

  async #statusOf(node: DefinedNode): Promise<NodeStatus | undefined> {
    const followed = this.#nodes.get(node)
    if (followed === undefined) return undefined
    const [applied, group] = await this.#ask(node, followed, async (client) => {
      return [await this.#definition.applied?.(client, node), await this.#groupOf(client, node)] as const
    })
    if (applied === undefined) return undefined
    const { leads } = followed
    const role = leads === undefined ? 'unknown' : leads ? 'leader' : 'follower'
    const term = this.#terms.get(node) ?? 0
    const known = {
      node: node.id,
      role,
      term,
      leader: undefined,
      counters: {},
      commit: applied,
      applied,
      isPartial: true,
    }
    return group === undefined ? known : { ...known, group }
  }

  async #groupOf(client: unknown, node: DefinedNode): Promise<string | undefined> {
    return (await this.#definition.group?.(client, node))?.toString()
  }

  /** After an error, the next question connects again. */
  async #ask<Answer>(
    node: DefinedNode,
    followed: Followed,
    question: (client: unknown) => Answer | Promise<Answer>,
  ): Promise<Answer> {
    followed.client ??= Promise.resolve(this.#definition.connect(node))
    const { client } = followed
    try {
      return await question(await client)
    } catch (error) {
      if (followed.client === client) {
        closeClient(this.#definition, client)
        followed.client = undefined
      }
      throw error
    }
  }

  #poll(): void {
    this.#cancel = this.#clock.after(pollUs, () => this.#poll())
    for (const [node, followed] of this.#nodes) {
      if (followed.polls++ === 1) followed.trace({ type: 'polls', areAnswered: false })
      // A node that does not answer, because it is paused or dead, is not asked again until it does.
      if (!followed.isOpen) void this.#askForLeader(node, followed)
    }
  }

  async #askForLeader(node: DefinedNode, followed: Followed): Promise<void> {
    followed.isOpen = true
    try {
      const [answer, group] = await this.#ask(node, followed, async (client) => {
        return [await this.#definition.leads?.(client, node), await this.#groupOf(client, node)] as const
      })
      followed.group = group
      if (this.#nodes.get(node) !== followed) return
      this.#learn(node, followed, answer)
      if (followed.polls > 1) followed.trace({ type: 'polls', areAnswered: true })
      followed.polls = 0
    } catch {
      // The node is asked again at the next poll.
    } finally {
      followed.isOpen = false
    }
  }

  #learn(node: DefinedNode, followed: Followed, answer: Leadership): void {
    const { group, leads } = followed
    const isAmbiguous = answer === true || (this.#definition.group !== undefined && group === undefined)
    const report = (role: 'leader' | 'follower', term: number): void =>
      followed.trace({
        type: 'role',
        role,
        term,
        ...(group !== undefined && { group }),
        ...(isAmbiguous && { isAmbiguous }),
      })
    const term = this.#terms.get(node)
    followed.leads = answer !== undefined && answer !== false
    if (answer === undefined || answer === false) {
      if (term !== undefined) report('follower', term)
      this.#terms.delete(node)
      return
    }
    this.#ledGroups.add(group)
    const newTerm = answer === true ? (term ?? ++this.#count) : answer.term
    if (leads && newTerm === term) return
    this.#terms.set(node, newTerm)
    report('leader', newTerm)
  }
}

interface FollowedLog {
  readonly path: string
  readonly clock: Clock
  readonly logEvents: NonNullable<SystemDefinition['logEvents']>
  /** Whether the system has shards. A log line does not name its shard. Default: false. */
  readonly hasGroups?: boolean
  trace(event: ReportedEvent): void
}

const logPollUs = 50_000
/** The patterns are searched for in the beginning of each line only. */
const lineLength = 65_536

/** Reports each new line from now on, until the returned function is called. That function reports the last lines. */
export function followLog({ path, clock, logEvents, hasGroups = false, trace }: FollowedLog): () => void {
  const file = openSync(path, 'a+')
  let at = statSync(path).size
  const chunk = Buffer.alloc(65_536)
  const split = lineSplitter((line) => {
    for (const event of eventsInLine(line, logEvents, hasGroups)) trace(event)
  }, lineLength)
  const read = (): void => {
    for (let bytes = -1; bytes !== 0; at += bytes) {
      bytes = readSync(file, chunk, 0, chunk.length, at)
      split(chunk.subarray(0, bytes))
    }
  }
  const poll = (): void => {
    read()
    cancel = clock.after(logPollUs, poll)
  }
  let cancel = clock.after(logPollUs, poll)
  return () => {
    cancel()
    read()
    closeSync(file)
  }
}

/** The events that one line of a log names. */
export function eventsInLine(line: string, logEvents: FollowedLog['logEvents'], hasGroups: boolean): ReportedEvent[] {
  return (Object.entries(logEvents) as [LogEventName, RegExp][]).flatMap(([name, pattern]) => {
    const found = pattern.exec(line)
    if (!found) return []
    const { index, term } = found.groups ?? {}
    const plain = eventOf(name, Number(term ?? index ?? 0), hasGroups)
    const event = plain.type === 'role' && term && plain.term === 0 ? { ...plain, isTermZero: true as const } : plain
    return name === 'leader-elected' && logEvents['leader-deposed'] ? { ...event, logsStepDown: true as const } : event
  })
}

function eventOf(name: LogEventName, position: number, isAmbiguous: boolean): ReportedEvent {
  const logged = { type: 'role', term: position, isLogged: true, ...(isAmbiguous && { isAmbiguous }) } as const
  switch (name) {
    case 'leader-elected':
      return { ...logged, role: 'leader' }
    case 'leader-deposed':
      return { ...logged, role: 'follower' }
    case 'snapshot-taken':
    case 'snapshot-installed':
      return { type: name, index: position }
    default:
      return name satisfies never
  }
}
