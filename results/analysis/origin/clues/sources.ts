/**
 * Chooses the places in the user's code that a report shows. Each is the stack of one event of the failure. A ranking of
 * lines by their coverage would mislead, because a wrong line also runs in all harmless cases.
 */
import type { NodeMessage } from '../../../../cluster/interfaces/system.ts'
import { isKind, lostWrites } from '../../../store/anomaly-kinds.ts'
import type { Source } from '../../../store/clues.ts'
import { decisiveDeaths, type Fact, isAtWrongNode, type NodeIncidents } from '../../../store/origin.ts'
import { brokenBefore, type Records, type Suspect } from '../../records/records.ts'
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
  const { facts, seen, suspects } = explained
  if (stacks === undefined) return []
  const stack = node === undefined ? undefined : stacks.ofDeath(node, timeUs)?.crash
  const crash: Source[] = node === undefined || stack === undefined ? [] : [{ type: 'crash', node, timeUs, stack }]
  const looping = seen.standstill?.type === 'loop' ? seen.messages.flatMap(ofMessage) : []
  // Any node would have shown a write that was wrongly refused.
  const direct = suspects.some(({ act }) => act === 'refused') ? [] : facts.filter(isAtWrongNode)
  const [rule, responses] = [ofRule(records), ofResponse(suspects, direct, records)]
  const writes = seen.standstill || direct.length > 0 ? [] : ofWrites(explained, records)
  const all = [...crash, ...looping, ...(direct.length > 0 ? responses : []), ...rule, ...responses, ...writes]
  return [...new Set(all)].slice(0, sourcesAtMost)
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
function ofResponse(suspects: readonly Suspect[], direct: readonly Fact[], { kind, stacks }: Records): Source[] {
  const blamedUs = direct.flatMap((fact) => ('response' in fact ? fact.response.timeUs : []))
  const rankOf = ({ act }: Suspect): number => Number((act === 'served') === isKind(kind, ...lostWrites))
  const [first] = suspects
    .filter(({ act }) => act === 'served' || act === 'acknowledged' || act === 'refused')
    .filter(({ timeUs }) => blamedUs.length === 0 || blamedUs.includes(timeUs))
    .sort((a, b) => rankOf(a) - rankOf(b) || b.timeUs - a.timeUs)
  const stack = first && stacks?.ofResponse(first.node, first.timeUs)
  return stack ? [{ type: 'response', node: first.node, timeUs: first.timeUs, f: first.f ?? '', stack }] : []
}

/**
 * The writes at the deaths that the cause names. Under disk faults nearly each death interrupts some write, so it is shown only
 * if the failure began at the node's next start, or if a power cut may have removed the missing value.
 */
function ofWrites({ facts, stories }: Explained, records: Records): Source[] {
  const [story] = stories.filter(({ act }) => act === 'crashed' || act === 'broke-rule')
  const ofStory = (story?.incidents ?? []).flatMap((each) => (each.type === 'died' && !each.isMinor ? each.deaths : []))
  const ofLoss = facts.flatMap((fact) => (fact.type === 'loss' && decisiveDeaths(fact)) || [])
  const deaths = story || brokenBefore(records) ? ofStory : ofLoss.filter(({ hadUnsyncedData }) => hadUnsyncedData)
  return deaths.flatMap(({ nodes, timeUs, hadUnsyncedData, undoneNames }) =>
    nodes
      .flatMap((node): Source[] => {
        const { write } = records.stacks?.ofDeath(node, timeUs) ?? {}
        // A sync changes nothing that a node sees, unless the power fails.
        const isHarmless = write?.isInterrupted
          ? write.call === 'sync' && !hadUnsyncedData && !undoneNames
          : !hadUnsyncedData
        return write && !isHarmless ? [{ type: 'write', node, timeUs, ...write }] : []
      })
      .slice(0, 1),
  )
}
