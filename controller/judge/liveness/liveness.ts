/** Judges what a system did while its faults lasted. A broken promise is a failure, and anything less is a warning. */
import type { Promises, SystemKind } from '../../../cluster/system/system-kind.ts'
import { moment } from '../../../results/report/figures.ts'
import { shownOperation } from '../../../results/store/operations.ts'
import { noticeableLagMs, type Problem, type Warning } from '../../../results/store/outcome.ts'
import { anomalyProblem } from '../../../results/store/problems.ts'
import { type NeedlessElection, needlessElectionsIn } from './needless-elections.ts'
import { type LivenessRun, type Scene, sceneOf } from './scene.ts'
import { type Stall, stallsIn } from './stalls.ts'

export type Promising = Pick<SystemKind, 'protocol' | 'promises' | 'audit'>

export interface Liveness {
  readonly problems: readonly Problem[]
  readonly warnings: readonly Warning[]
}

export function livenessOf(run: LivenessRun, kind: Promising): Liveness {
  const scene = sceneOf(run)
  // Each shard has its own majority and its own terms.
  const isSharded = new Set(scene.reigns.flatMap(({ shard }) => shard ?? [])).size > 1
  const found = isSharded ? [] : [...judgeStalls(scene, kind), ...judgeElections(scene, kind)]
  return { problems: found.filter((each) => 'type' in each), warnings: found.filter((each) => 'kind' in each) }
}

function judgeStalls(scene: Scene, kind: Promising): (Problem | Warning)[] {
  if (kind.promises?.progress === false) return []
  const stalls = stallsIn(scene).map((stall) => ({
    ...stall,
    excuse: stall.excuse ?? whyUnpromised(stall, scene, kind),
  }))
  const proven = stalls.filter(({ excuse }) => excuse === undefined)
  const stall = proven[0] ?? stalls[0]
  if (stall === undefined) return []
  const sentence = stallText(stall, scene)
  if (stall.excuse !== undefined)
    return [{ kind: 'no-progress', sentence, excuse: stall.excuse, isPartial: stall.isPartial }]
  const core = stall.failed.map(shownOperation).sort((a, b) => a.callUs - b.callUs)
  const guarantee = 'a connected majority acknowledges writes'
  const timesUs = proven.map(({ toUs }) => toUs)
  return [anomalyProblem({ key: '', class: 'no progress', sentence, core, guarantee, confirmed: false }, timesUs)]
}

/** Other operations, such as transactions, may wait for a lock of a client at a lost node. */
const plainWrites = ['write', 'cas', 'delete', 'append', 'add', 'put', 'send']

function whyUnpromised({ failed, isPartial }: Stall, scene: Scene, kind: Promising): string | undefined {
  const needed: Promises['progress'] = isPartial ? 'partial-partitions' : 'clean-partitions'
  const { progress } = kind.promises ?? {}
  if (progress === needed || progress === 'partial-partitions') return undefined
  const { durable = true, skip = [] } = kind.audit || {}
  const isPlainRaft = kind.protocol === 'raft' && durable && !skip.some((rule) => rule.endsWith('-majority'))
  const unpromised = `the definition has no \`promises: { progress: ${needed} }\``
  if (isPartial || !isPlainRaft) return unpromised
  if (!failed.every(({ invocation }) => plainWrites.includes(invocation.f)))
    return `these operations may have waited for locks, and ${unpromised}`
  return scene.isFailoverMeasured ? undefined : `no failover of this run shows how long one takes, and ${unpromised}`
}

function stallText({ fromUs, isPartial, nodes, toUs }: Stall, { evidence, reigns }: Scene): string {
  const faults = evidence.flatMap(({ beganUs = Infinity, endedUs = Infinity, planned, resolved }) => {
    const middleUs = (fromUs + toUs) / 2
    return resolved && beganUs < middleUs && middleUs < endedUs ? `${planned.fault} (${resolved.text})` : []
  })
  const leaders = reigns.flatMap((reign) => (reign.fromUs < toUs && toUs <= reign.toUs ? reign.node : []))
  return [
    `No write succeeded from ${moment(fromUs)} to ${moment(toUs)}, although the majority ${nodes.join(', ')} was connected.`,
    ...(faults.length > 0 ? [`This was during ${faults.join(' and ')}.`] : []),
    ...(isPartial ? ['The partition was partial.'] : []),
    ...(leaders.length > 0 ? [`${leaders.join(' and ')} still acted as leader.`] : []),
  ].join(' ')
}

function judgeElections(scene: Scene, { promises = {}, protocol }: Promising): (Problem | Warning)[] {
  const all = (promises.stableLeader ?? protocol === 'raft') ? needlessElectionsIn(scene) : []
  const elections = all.filter(({ isByAbsentNode }) => isByAbsentNode)
  // On real processes, the other elections say more about the machine than about the system.
  const [first] = elections.length > 0 || scene.lagMs !== undefined ? elections : all
  if (first === undefined) return []
  const sentence = electionText(first)
  const warning = (excuse: string): Warning[] => [{ kind: 'needless-election', sentence, excuse }]
  if (!first.isByAbsentNode) return warning('load may have delayed the leader')
  if (!promises.stableLeader) return warning('the definition has no `promises: { stableLeader: true }`')
  if (scene.lagMs !== undefined && (elections.length === 1 || scene.lagMs >= noticeableLagMs))
    return warning('a busy machine may have delayed the leader')
  const guarantee = 'a leader stays while it reaches a majority'
  const timesUs = elections.map(({ elected }) => elected.timeUs)
  return [
    anomalyProblem({ key: '', class: 'needless election', sentence, core: [], guarantee, confirmed: false }, timesUs),
  ]
}

function electionText({ deposed, elected, isByAbsentNode }: NeedlessElection): string {
  const [verb, leader] =
    elected.node === deposed.node ? ['had to be elected again', 'it'] : ['was elected', deposed.node]
  return (
    `${elected.node} ${verb} in term ${elected.term} at ${moment(elected.timeUs)}, although ${leader} led term ${deposed.term} and still reached a majority.` +
    (isByAbsentNode ? ' The usual cause is a node that raises its term without a pre-vote.' : '')
  )
}
