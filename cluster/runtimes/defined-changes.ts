/** Changes a cluster through the fields `members` and `moveLeader` of its definition, on real processes and in simulation. */
import type { Clock } from '../base/clock.ts'
import { memberRequests, type RequestOptions, sendChange } from '../definitions/clients/change-requests.ts'
import type { DefinedNode, Members, SystemDefinition } from '../definitions/definition.ts'
import { type NodeViews, nodeNamed, type Roster } from '../definitions/nodes.ts'
import type { LeadershipControl } from '../interfaces/controls.ts'
import type { EventWithoutTime } from '../interfaces/events.ts'
import type { NodeId } from '../interfaces/system.ts'
import type { Changes, MemberChanges } from './change-controls.ts'

export interface DefinedCluster extends Pick<RequestOptions, 'definition' | 'signal' | 'guard'> {
  readonly views: NodeViews
  /** The views follow it. */
  readonly roster: Roster
  readonly clock: Clock
  leader(): NodeId | undefined
  emit(event: EventWithoutTime): void
}

const leaderPollUs = 20_000

export function definedChanges(cluster: DefinedCluster): Changes {
  const { members, moveLeader } = cluster.definition
  return {
    members: members && memberChanges(members, cluster),
    leadership: moveLeader && leadership(moveLeader.bind(cluster.definition), cluster),
  }
}

/** Sends the requests, and keeps what `start` and `files` see of the members up to date. */
function memberChanges(given: Members<unknown>, cluster: DefinedCluster): MemberChanges {
  const { roster, views } = cluster
  // These requests tell one node how to reach another, so they need the ports that the nodes use.
  const inside = ({ id }: DefinedNode): DefinedNode => nodeNamed(id, views.inside)
  const members: Members<unknown> = {
    list: (client, node) => given.list(client, node),
    ...(given.add && { add: (client, other) => given.add?.(client, inside(other)) }),
    remove: (client, id, other) => given.remove(client, id, inside(other)),
    ...(given.promote && { promote: (client, id, other) => given.promote?.(client, id, inside(other)) }),
  }
  const requests = memberRequests({ ...requestOptions(cluster), members })
  let updates = 0
  const update = (nodes: readonly NodeId[]): void => {
    roster.members = nodes
    updates++
  }
  return {
    ...requests,
    list(via, done) {
      const before = updates
      requests.list(via, (listed, error) => {
        // A list that overlaps an update may be the older of the two.
        if (listed && updates === before) update(listed.map(({ node }) => node))
        done(listed, error)
      })
    },
    wiped(id) {
      const { all, generation = 0, members: before = all } = nodeNamed(id, views.outside)
      roster.generations.set(id, generation + 1)
      update(before.map((member) => member.id).filter((member) => member !== id))
    },
    joins: (_id, listed) => update(listed.map(({ node }) => node)),
  }
}

/** A store may respond before the election, or choose the successor itself. So only a new leader proves a transfer. */
function leadership(
  moveLeader: NonNullable<SystemDefinition['moveLeader']>,
  cluster: DefinedCluster,
): LeadershipControl {
  const { clock, emit, leader, signal, views } = cluster
  return {
    transfer(via, to, done) {
      const request = (client: unknown): unknown => moveLeader(client, nodeNamed(to, views.inside))
      const awaitSuccessor = (leftUs: number, error: string): void => {
        const successor = leader()
        if (successor !== undefined && successor !== via.node) {
          emit({ type: 'leadership-transferred', node: via.node, to: successor })
          done({ type: 'ok' }, successor)
        } else if (leftUs <= 0 || signal.aborted) done({ type: 'info', error })
        else clock.after(leaderPollUs, () => awaitSuccessor(leftUs - leaderPollUs, error))
      }
      void sendChange(requestOptions(cluster), 'moveLeader', via, request).then((response) => {
        if (response.type === 'ok') awaitSuccessor(via.timeoutMs * 1000, 'it accepted, but no other node became leader')
        else if (response.type === 'info') awaitSuccessor(via.timeoutMs * 100, response.error)
        else done(response)
      })
    },
  }
}

function requestOptions(cluster: DefinedCluster): RequestOptions {
  return {
    ...cluster,
    nodes: cluster.views.outside,
    onMistake: (what) =>
      cluster.emit({ type: 'harness', what: `the system definition is wrong: ${what}`, isInDefinition: true }),
  }
}
