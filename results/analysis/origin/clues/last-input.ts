/**
 * Finds the messages that a node had just received when it gave a wrong response, or when it died before a failed restart.
 * They often released that response, such as a refusal that a leader took for a confirmation.
 */
import type { NodeMessage } from '../../../../cluster/interfaces/system.ts'
import type { LastInput } from '../../../store/clues.ts'
import { decisiveDeaths, type Fact, type NodeIncidents } from '../../../store/origin.ts'
import { brokenBefore, type Records } from '../../records/records.ts'

/** A node needs about this long from a message to the response that follows from it. */
const justBeforeUs = 5_000
const quotedAtMost = 2

interface Explained {
  readonly facts: readonly Fact[]
  readonly stories: readonly NodeIncidents[]
}

export function lastInputOf(
  explained: Explained,
  records: Records,
): { lastInput: LastInput; messages: NodeMessage[] } | undefined {
  const moment = brokenBefore(records)
    ? undefined
    : (beforeRestart(explained, records) ?? wrongResponse(explained, records))
  if (moment === undefined) return undefined
  const { sinceUs, ...lastInput } = moment
  const fromUs = Math.max(sinceUs, moment.timeUs - justBeforeUs)
  const messages = (
    records.traffic?.find(
      ({ to, receivedUs = Infinity }) => to === moment.node && fromUs < receivedUs && receivedUs <= moment.timeUs,
    ) ?? []
  )
    .sort((a, b) => (a.receivedUs ?? 0) - (b.receivedUs ?? 0))
    .slice(-quotedAtMost)
  return messages.length === 0 ? undefined : { lastInput, messages }
}

type Moment = LastInput & { readonly sinceUs: number }

/** The work that a crash point has interrupted decides what the node finds on its disk. */
function beforeRestart({ stories }: Explained, { crashed, dead }: Records): Moment | undefined {
  const { incidents = [] } = stories.find(({ node, act }) => node === crashed && act === 'crashed') ?? {}
  const death = incidents.findLast((each) => each.type === 'died' && !each.isMinor && !each.wasStarting)
  if (!dead.some(({ cause, timeUs }) => cause === 'crash-point' && timeUs === death?.timeUs)) return undefined
  return crashed === undefined || death === undefined
    ? undefined
    : { node: crashed, timeUs: death.timeUs, act: 'died', sinceUs: 0 }
}

/** The response that a fact blames, or else the last read. A loss by a death or an election had no wrong response. */
function wrongResponse({ facts }: Explained, { responses }: Records): Moment | undefined {
  const blamed = facts.flatMap((fact) =>
    ['deposed', 'outdated', 'follower'].includes(fact.type) && 'response' in fact ? fact.response : [],
  )
  const isLoss = facts.some((fact) => fact.type === 'loss' && (decisiveDeaths(fact) || fact.elections.length > 0))
  const [response] = [...blamed, ...(isLoss ? [] : responses.filter(({ isRead }) => isRead).slice(-1))]
  if (response === undefined) return undefined
  const { node, timeUs, callUs, isRead } = response
  return { node, timeUs, act: isRead ? 'served' : 'acknowledged', sinceUs: callUs }
}
