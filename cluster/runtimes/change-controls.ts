/** The controls that change a cluster, for nodes that the tester starts. In a simulation, they run as the tester. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Controls, LeadershipControl } from '../interfaces/controls.ts'
import type { EventWithoutTime } from '../interfaces/events.ts'
import type { Member, MemberRequests, MembersControl } from '../interfaces/members.ts'
import type { NodeId } from '../interfaces/system.ts'

/** The requests that change a cluster. Each exists if the system has it. */
export interface Changes {
  readonly leadership?: LeadershipControl | undefined
  readonly members?: MemberChanges | undefined
}

/** The part of `MembersControl` that depends on the program of the nodes. */
export interface MemberChanges extends MemberRequests {
  /** The node's processes are gone and its directory is empty. Called before the node is added again. */
  wiped?(node: NodeId): void
  /** Called before the first start of a wiped node. Its later restarts keep their data. */
  joins(node: NodeId, members: readonly Member[]): void
}

export interface ChangingSystem {
  /** Contains the directory of each node. */
  readonly directory: string
  /** The nodes that must not be started. */
  readonly wiped: Set<NodeId>
  /** The nodes with files that are damaged for good. */
  readonly damaged: Set<NodeId>
  /** Kills a node, and calls `done` when its files can be deleted. */
  retire(node: NodeId, done: () => void): void
  /** The directory of the node is empty now. */
  emptied?(node: NodeId): void
  emit(event: EventWithoutTime): void
}

export function changeControls({ leadership, members }: Changes, system: ChangingSystem): Partial<Controls> {
  return {
    ...(leadership && { leadership }),
    ...(members && { members: membersControl(members, system) }),
    wipe: {
      erase: (node, done) => erase(node, system, { onEmpty: () => system.emit({ type: 'node-wiped', node }), done }),
    },
  }
}

function membersControl(members: MemberChanges, system: ChangingSystem): MembersControl {
  const { damaged, emit, wiped } = system
  const retire = (node: NodeId, done: () => void): void => {
    wiped.add(node)
    system.retire(node, done)
  }
  return {
    list: (via, done) => members.list(via, done),
    ...(members.add ? { add: members.add.bind(members) } : { retire }),
    remove: (via, member, done) => members.remove(via, member, done),
    ...(members.promote && { promote: members.promote.bind(members) }),
    wipe(node, done) {
      wiped.add(node)
      erase(node, system, { onEmpty: () => members.wiped?.(node), done })
    },
    join(node, listed) {
      members.joins(node, listed)
      wiped.delete(node)
    },
    damagedNodes: () => [...damaged],
    mark: (node, state, why) =>
      emit({ type: 'member', node, state, why, ...(!members.add && { joinsByItself: true }) }),
    report: (list) => emit({ type: 'member-list', ...list }),
  }
}

/** The directory itself stays, because tracers refer to it. */
function erase(node: NodeId, system: ChangingSystem, { done, onEmpty }: Record<'onEmpty' | 'done', () => void>): void {
  const directory = join(system.directory, node)
  system.retire(node, () => {
    try {
      for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true, force: true })
      system.emptied?.(node)
      onEmpty()
    } catch (error) {
      return system.emit({ type: 'harness', what: `the data of ${node} could not be deleted: ${String(error)}` })
    }
    system.damaged.delete(node)
    setImmediate(done)
  })
}
