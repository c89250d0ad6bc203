/** The control `members` for nodes that are child processes. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { EventWithoutTime } from '../../system/events.ts'
import type { MembersControl } from '../../system/members.ts'
import type { NodeId } from '../../system/system.ts'
import type { RunnerMembers } from './node-runner.ts'

export interface ChangingSystem {
  readonly runner: RunnerMembers
  /** Contains the directory of each node. */
  readonly directory: string
  /** The nodes that must not be started. */
  readonly wiped: Set<NodeId>
  /** The nodes with files that are damaged for good. */
  readonly damaged: Set<NodeId>
  /** Kills a node, and calls `done` when its files can be deleted. */
  retire(node: NodeId, done: () => void): void
  emit(event: EventWithoutTime): void
}

export function processMembers({ damaged, directory, emit, retire, runner, wiped }: ChangingSystem): MembersControl {
  return {
    list: (via, done) => runner.list(via, done),
    add: (via, node, done) => runner.add(via, node, done),
    remove: (via, member, done) => runner.remove(via, member, done),
    ...(runner.promote && { promote: runner.promote.bind(runner) }),
    wipe(node, done) {
      wiped.add(node)
      retire(node, () => {
        try {
          emptyDirectory(join(directory, node))
          runner.wiped?.(node)
        } catch (error) {
          return emit({ type: 'harness', what: `the data of ${node} could not be deleted: ${String(error)}` })
        }
        damaged.delete(node)
        setImmediate(done)
      })
    },
    join(node, members) {
      runner.joins(node, members)
      wiped.delete(node)
    },
    damagedNodes: () => [...damaged],
    mark: (node, state, why) => emit({ type: 'member', node, state, why }),
    report: (list) => emit({ type: 'member-list', ...list }),
  }
}

/** The directory itself stays, because tracers refer to it. */
function emptyDirectory(directory: string): void {
  for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true, force: true })
}
