/**
 * Chooses the places in the user's code that a report shows. Each is the stack of one event of the failure. A ranking of
 * lines by their coverage would mislead, because a wrong line also runs in all harmless cases.
 */
import type { NodeMessage } from '../../../cluster/system/system.ts'
import { isKind, lostWrites } from '../../store/anomaly-kinds.ts'
import type { Source } from '../../store/clues.ts'
import { decisiveDeaths, type Fact, isReadAtWrongNode, type NodeIncidents } from '../../store/origin.ts'
import type { Suspect } from '../node-incidents.ts'
import { brokenBefore, type Records } from '../records.ts'
import type { Seen } from './clues.ts'

interface Explained {
  readonly facts: readonly Fact[]
  readonly suspects: readonly Suspect[]
  readonly stories: readonly NodeIncidents[]
  readonly seen: Seen
}

const sourcesAtMost = 3

/** In the order in which the cause names their events. */
export function sourcesOf(explained: Explained, records: Records): Source[] {
  const { crashed: node, lastUs: timeUs, stacks } = records
  const { facts, seen } = explained
  if (stacks === undefined) return []
  const stack = node === undefined ? undefined : stacks.ofDeath(node, timeUs)?.crash
  const crash: Source[] = node === undefined || stack === undefined ? [] : [{ type: 'crash', node, timeUs, stack }]
  const looping = seen.standstill?.type === 'loop' ? ofMessage(seen.messages.at(-1)) : []
  const [rule, responses] = [ofRule(records), ofResponses(explained, records)]
  const direct = facts.some(isReadAtWrongNode) ? responses : []
  const writes = seen.standstill || facts.some(isReadAtWrongNode) ? [] : ofWrites(explained, records)
  return [...new Set([...crash, ...looping, ...direct, ...rule, ...writes, ...responses])].slice(0, sourcesAtMost)
}

function ofMessage(message: NodeMessage | undefined): Source[] {
  if (message?.stack === undefined) return []
  const { from: node, to, sentUs: timeUs, stack } = message
  return [{ type: 'message', node, to, timeUs, stack }]
}

function ofRule(records: Records): Source[] {
  const { lines = [], node } = brokenBefore(records) ?? {}
  const { messageId } = lines.findLast((line) => line.node === node) ?? {}
  return messageId === undefined ? [] : ofMessage(records.traffic?.find(({ id }) => id === messageId)[0])
}

/** If a write was lost, its acknowledgement was the wrong response, and not the read that shows the loss. */
function ofResponses({ facts, suspects }: Explained, { kind, stacks }: Records): Source[] {
  const isLost = isKind(kind, ...lostWrites) && !facts.some(isReadAtWrongNode)
  const direct = facts.flatMap((fact) => (isReadAtWrongNode(fact) && 'response' in fact ? fact.response.timeUs : []))
  const responses = suspects
    .filter(({ timeUs }) => direct.length === 0 || direct.includes(timeUs))
    .sort((a, b) => b.timeUs - a.timeUs)
    .filter(({ act }) => act === 'served' || act === 'acknowledged' || act === 'refused')
    .sort((a, b) => Number((a.act === 'served') === isLost) - Number((b.act === 'served') === isLost))
  return responses
    .flatMap(({ node, timeUs, f = '' }): Source[] => {
      const stack = stacks?.ofResponse(node, timeUs)
      return stack ? [{ type: 'response', node, timeUs, f, stack }] : []
    })
    .slice(0, 1)
}

/** The write at the last of the deaths that the cause names. */
function ofWrites({ facts, stories }: Explained, { stacks }: Records): Source[] {
  const ofStory = (stories[0]?.incidents ?? []).flatMap((each) =>
    each.type === 'died' && !each.isMinor ? each.deaths : [],
  )
  const ofLoss = facts.flatMap((fact) => (fact.type === 'loss' && decisiveDeaths(fact)) || [])
  return [...ofStory.toReversed(), ...ofLoss]
    .flatMap(({ nodes, timeUs, hadUnsyncedData }) =>
      nodes.flatMap((node): Source[] => {
        const { write } = stacks?.ofDeath(node, timeUs) ?? {}
        return write && (write.isInterrupted || hadUnsyncedData) ? [{ type: 'write', node, timeUs, ...write }] : []
      }),
    )
    .slice(0, 1)
}
