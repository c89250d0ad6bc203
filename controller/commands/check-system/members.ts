/** The part of `check-system` that removes one member, wipes it, and adds it again. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { ChangeReply, Member, MembersControl, Via } from '../../../cluster/interfaces/members.ts'
import type { NodeId, System } from '../../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { tailOf } from '../../../cluster/machine/processes/children.ts'
import type { Checklist } from './checklist.ts'

const requestMs = 5_000
const retryMs = 200
/** Longer than the leases of most leaders. */
const isolationMs = 2_000

/** Some systems look for new nodes only once a minute. */
const selfJoinMs = 75_000

class StepFailed extends Error {}

/** Each step may take `limitMs`: etcd refuses changes in its first seconds. */
export async function tryMembers(checklist: Checklist, system: System, limitMs: number): Promise<void> {
  const control = system.controls.members
  if (control === undefined) return
  const node = system.nodes.findLast((each) => each !== system.leader?.())
  if (node === undefined || system.nodes.length < 3)
    return checklist.advise('cannot remove a member: that needs at least 3 nodes')
  const trial = new Trial(system, control, limitMs)
  try {
    const member = await trial.find(node)
    checklist.pass(`${node} was removed after ${await secondsOf(trial.remove(member))}`)
    checklist.pass(`${node} was wiped, added again, and was ready after ${await secondsOf(trial.add(node))}`)
    if (trial.isLearner)
      checklist.pass(`${node} joined as a learner, and was a voter after ${await secondsOf(trial.promote(node))}`)
    if ((await trial.find(node)).id === member.id)
      checklist.advise(`${node} reuses the id ${member.id}, so a delayed removal request can remove the new member`)
    const stale = await trial.listsWithoutQuorum()
    const advice = 'A stale list can make a run wipe a member. Make a linearizable read first (in YAML: beforeList)'
    if (stale.length > 0) checklist.advise(`${stale.join(', ')} listed the members while isolated. ${advice}`)
  } catch (error) {
    if (!(error instanceof StepFailed)) throw error
    checklist.fail(error.message)
  } finally {
    trial.close()
  }
}

/**
 * Waits until all nodes are listed as voters. In some systems, the nodes first join as learners, and cannot replace the
 * leader until then. If the list does not work, `tryMembers` reports that.
 */
export async function awaitVoters(system: System, limitMs: number): Promise<void> {
  const control = system.controls.members
  if (control === undefined) return
  const trial = new Trial(system, control, limitMs)
  try {
    await trial.find(system.nodes[0] ?? '')
  } catch (error) {
    if (!(error instanceof StepFailed)) throw error
  } finally {
    trial.close()
  }
}

async function secondsOf(step: Promise<void>): Promise<string> {
  const startMs = performance.now()
  await step
  return `${((performance.now() - startMs) / 1000).toFixed(1)} s`
}

class Trial {
  /** Whether the node that was added is listed as a learner. */
  isLearner = false
  readonly #system: System
  readonly #control: MembersControl
  readonly #limitMs: number
  readonly #events: SystemEvent[] = []
  /** What each node last responded in the present step. */
  readonly #responses = new Map<string, string>()
  readonly close: () => void

  constructor(system: System, control: MembersControl, limitMs: number) {
    this.#system = system
    this.#control = control
    this.#limitMs = limitMs
    this.close = system.subscribe((event) => this.#events.push(event))
  }

  /** Waits until all nodes are voters, and returns the entry of one. */
  find(node: NodeId): Promise<Member> {
    const { nodes } = this.#system
    return this.#repeat(`members.list did not show ${nodes.join(', ')} as voters`, nodes, async (via) => {
      const voters = (await this.#list(via))?.filter(({ isLearner }) => !isLearner) ?? []
      const isComplete = nodes.every((each) => voters.some((voter) => voter.node === each))
      return isComplete ? voters.find((voter) => voter.node === node) : undefined
    })
  }

  async remove(member: Member): Promise<void> {
    const { node } = member
    this.#control.mark(node, 'leaving', 'check-system')
    await this.#change('remove', node, (via, done) => this.#control.remove(via, member, done))
    this.#control.mark(node, 'removed', 'check-system')
  }

  async add(node: NodeId): Promise<void> {
    const control = this.#control
    await new Promise<void>((resolve) => control.wipe(node, resolve))
    control.mark(node, 'wiped', 'check-system')
    control.mark(node, 'joining', 'check-system')
    const others = this.#system.nodes.filter((each) => each !== node)
    let members = control.add
      ? await this.#change('add', node, (via, done) => control.add?.(via, node, done))
      : await this.#repeat('members.list failed', others, (via) => this.#list(via))
    control.join(node, members)
    const seen = this.#events.length
    const isReady = () => this.#events.slice(seen).find((event) => event.type === 'node-ready' && event.node === node)
    this.#system.controls.crash?.restart(node)
    await this.#repeat(`${node} was added, but did not become ready`, [node], async () => isReady()).catch(
      (error: Error) => {
        const log = tailOf(this.#system.logs()[node] ?? '')
        throw new StepFailed(`${error.message}. Check that \`start\` makes it join. Its log ends with:\n${log}`)
      },
    )
    if (!control.add) {
      const failure = `the definition has no members.add, and ${node} did not join by itself`
      const listWithNode = async (via: Via) => {
        const listed = await this.#list(via)
        return listed?.some((member) => member.node === node) ? listed : undefined
      }
      members = await this.#repeat(failure, others, listWithNode, Math.max(this.#limitMs, selfJoinMs))
    }
    this.isLearner = members.some((member) => member.node === node && member.isLearner)
    control.mark(node, this.isLearner ? 'learner' : 'member', 'check-system')
  }

  /** Waits until the learner is a voter. Without `members.promote`, the system has to promote it. */
  async promote(node: NodeId): Promise<void> {
    const control = this.#control
    const others = this.#system.nodes.filter((each) => each !== node)
    const failure = control.promote
      ? `members.promote did not make ${node} a voter`
      : `the definition has no members.promote, and the system did not make ${node} a voter`
    await this.#repeat(failure, others, async (via) => {
      const member = (await this.#list(via))?.find((each) => each.node === node)
      if (!member?.isLearner) return member
      const reply = control.promote && (await new Promise<ChangeReply>((done) => control.promote?.(via, member, done)))
      if (reply) this.#responses.set(`promote at ${via.node}`, reply.type === 'ok' ? 'ok' : reply.error)
      return undefined
    })
    control.mark(node, 'member', 'check-system')
  }

  /** Isolates all nodes, and returns those that still list the members. */
  async listsWithoutQuorum(): Promise<NodeId[]> {
    const { controls, links, nodes } = this.#system
    if (controls.links === undefined) return []
    controls.links.cut(links)
    await sleep(isolationMs)
    const lists = await Promise.all(nodes.map((node) => this.#list({ node, timeoutMs: 1000 })))
    controls.links.heal(links)
    return nodes.filter((_node, at) => lists[at] !== undefined)
  }

  /** Sends the change to the other nodes until a list shows it, and returns that list. */
  #change(
    name: 'add' | 'remove',
    node: NodeId,
    send: (via: Via, done: (reply: ChangeReply) => void) => void,
  ): Promise<readonly Member[]> {
    const others = this.#system.nodes.filter((each) => each !== node)
    let isAccepted = false
    return this.#repeat(`members.${name} did not ${name} ${node}`, others, async (via) => {
      const listed = await this.#list(via)
      if (listed?.some((member) => member.node === node) === (name === 'add')) return listed
      if (isAccepted) return undefined
      const reply = await new Promise<ChangeReply>((resolve) => send(via, resolve))
      isAccepted = reply.type === 'ok'
      this.#responses.set(`${name} at ${via.node}`, reply.type === 'ok' ? 'ok' : reply.error)
      return undefined
    })
  }

  #list(via: Via): Promise<readonly Member[] | undefined> {
    return new Promise((resolve) =>
      this.#control.list(via, (listed, error = 'failed') => {
        const names = listed?.map(({ isLearner, node }) => (isLearner ? `${node} (learner)` : node))
        this.#responses.set(`list at ${via.node}`, names?.join(', ') ?? error)
        resolve(listed)
      }),
    )
  }

  /** Tries one node after the other until `attempt` has a result. Throws a `StepFailed` that begins with `failure`. */
  async #repeat<Result>(
    failure: string,
    nodes: readonly NodeId[],
    attempt: (via: Via) => Promise<Result | undefined>,
    limitMs = this.#limitMs,
  ): Promise<Result> {
    this.#responses.clear()
    const endMs = performance.now() + limitMs
    do {
      for (const node of nodes) {
        const result = await attempt({ node, timeoutMs: requestMs })
        const mistake = this.#events.find((event) => event.type === 'harness')
        if (mistake) throw new StepFailed(mistake.what)
        if (result !== undefined) return result
      }
      await sleep(retryMs)
    } while (performance.now() < endMs)
    const responses = Array.from(this.#responses, ([request, response]) => `\n  ${request}: ${response}`)
    throw new StepFailed(`${failure} within ${limitMs / 1000} s${responses.join('')}`)
  }
}
