/** The fault `disk`. `docs/disks.md` says what each of its targets does. */

import { seededRandom } from '../../cluster/base/random.ts'
import { defineFault } from '../../cluster/definitions/define-fault.ts'
import type { DiskAim, DiskCounts } from '../../cluster/interfaces/disk.ts'
import { knownPick, resolveAt } from '../../cluster/interfaces/fault.ts'
import type { Place, Target } from '../../cluster/interfaces/fault-target.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { deathsIn } from './node-faults.ts'

/**
 * `truncate` is never drawn, because our own nodes take it for a crash during a write. `sync` and `stall` show little
 * without the steps that their scenarios add.
 */
const diskPicks = { slow: 35, error: 25, full: 20, flip: 20, truncate: 0, sync: 0, stall: 0 }

const diskPlaces: readonly Place[] = ['leader', 'one', 'leader', 'minority']

/** A node may die of a broken disk. At the end, the disk is repaired, flipped bits included, and the node restarts. */
export const disk = defineFault({
  name: 'disk',
  tests: {
    'disk:slow': 'single',
    'disk:full': 'single',
    'disk:error': 'single',
    'disk:sync': 'single',
    'disk:stall': 'single',
  },
  summary: 'make disks slow, stalled, full or failing, or flip a bit, then repair them and restart the nodes that died',
  noun: 'a disk fault',
  title: 'disk faults',
  pickTitles: {
    full: 'full disks',
    error: 'disk errors',
    flip: 'corrupt files',
    sync: 'failed syncs',
    stall: 'disk stalls',
  },
  // `verify` adds only slow disks to its search.
  harm: 'delay',
  followsDiskWork: true,
  picks: diskPicks,
  places: diskPlaces,
  takesNodes: true,
  resolve(target, view) {
    const { nodes, links, text } = resolveAt(target, view, diskPlaces)
    const what = {
      slow: slowText(target),
      stall: `${callText(target, target.call ?? 'sync')} stalls`,
      full: target.sparesLog || target.nth ? `no space left from ${callText(target, 'write')} on` : 'no space left',
      error: target.call ? `${callText(target, target.call)} fails` : 'operations fail',
      sync: `${callText(target, 'sync')} fails`,
      flip: 'one bit flipped',
      truncate: 'one file truncated',
    }[knownPick(diskPicks, target.pick)]
    return { nodes, links, text: `the ${nodes.length === 1 ? 'disk' : 'disks'} of ${text}: ${what}` }
  },
  action(target) {
    const damage = {
      slow: { slowUs: latencyUs(target), ...(target.isOfSyncs && { syncs: { otherFilesUs: otherFilesUs(target) } }) },
      stall: { stalls: aimOf(target, target.call ?? 'sync') },
      full: { fails: 'enospc', aim: { ...aimOf(target, 'write'), keptShare: keptShare(target) } },
      error: { fails: 'eio', aim: target.call && aimOf(target, target.call) },
      sync: { fails: 'eio', aim: aimOf(target, 'sync') },
      flip: 'flip',
      truncate: 'truncate',
    } as const
    return { control: 'disk', damage: damage[knownPick(diskPicks, target.pick)] }
  },
  effect({ nodes }, events, target) {
    const pick = knownPick(diskPicks, target.pick)
    const proofs = nodes.flatMap((node) => {
      const own = events.filter((event) => 'node' in event && event.node === node)
      return (
        (pick === 'flip' || pick === 'truncate'
          ? proofOfDamage(node, own, pick)
          : proofOfUse(node, own, pick === 'slow' || pick === 'stall' ? 'slowed' : 'failed')) ?? []
      )
    })
    return proofs.length === 0 ? undefined : proofs.join('; ')
  },
})

function aimOf({ nth = 1, sparesLog }: Target, call: DiskAim['call']): DiskAim {
  return { call, nth, sparesLog: sparesLog === true }
}

function callText({ nth = 1, sparesLog }: Target, call: DiskAim['call']): string {
  return `${nth === 1 ? `the next ${call}` : `${call} number ${nth}`}${sparesLog ? ' outside the log' : ''}`
}

function keptShare({ draw }: Target): number {
  return seededRandom(draw).fork('kept share').between(1, 99) / 100
}

function latencyUs({ draw }: Target): number {
  return seededRandom(draw).fork('disk').between(2, 120) * 1000
}

/** The longest ones outlast an election. */
function otherFilesUs(target: Target): number {
  return seededRandom(target.draw)
    .fork('other files')
    .pick([latencyUs(target), 1_000_000, 8_000_000])
}

function slowText(target: Target): string {
  const [ms, otherMs] = [latencyUs(target) / 1000, otherFilesUs(target) / 1000]
  if (!target.isOfSyncs) return `each operation takes ${ms} ms longer`
  return `each sync takes up to ${ms} ms longer${otherMs > ms ? `, and up to ${otherMs} ms outside the log` : ''}`
}

/** The proof that a node used its disk while that was broken. `events` are those of this node. */
function proofOfUse(node: NodeId, events: readonly SystemEvent[], how: 'slowed' | 'failed'): string | undefined {
  const countOf = (kind: keyof DiskCounts): number =>
    events.reduce((sum, event) => (event.type === 'disk-healed' ? sum + (event[kind] ?? 0) : sum), 0)
  const count = countOf(how)
  // A store that has allocated its space in advance is meant to go on.
  if (count === 0) return countOf('fitted') > 0 ? `${node} wrote to its full disk, but needed no space` : undefined
  const operations = `${count} disk ${count === 1 ? 'operation' : 'operations'} of ${node}`
  if (how === 'slowed') return `${operations} ${count === 1 ? 'was' : 'were'} slow`
  return `${operations} failed${hasDiedOfDisk(events) ? ', and it died' : ''}`
}

function proofOfDamage(node: NodeId, events: readonly SystemEvent[], pick: 'flip' | 'truncate'): string | undefined {
  const at = events.findIndex((event) => event.type === 'disk-broken' && event.how === pick)
  const damage = events[at]
  if (damage?.type !== 'disk-broken') return undefined
  const what = `${pick === 'flip' ? 'a flipped bit at' : 'a file truncated at'} ${damage.where ?? 'an unknown position'}`
  if (hasDiedOfDisk(events)) return `${node} refused to start because of ${what}`
  return events.slice(at).some(({ type }) => type === 'node-ready') ? `${node} started with ${what}` : undefined
}

function hasDiedOfDisk(events: readonly SystemEvent[]): boolean {
  return deathsIn(events).some(({ cause }) => cause === 'disk')
}
