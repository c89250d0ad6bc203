/** The view of a storm of messages: the most frequent ones, and their last rounds at the node that sent the requests. */
import { after, compare, isReceipt, isReply, type RunData, sortOf } from './evidence/messages.ts'
import { type Draft, receivedRow, sentRow } from './evidence/rows.ts'
import { repetitionRow } from './stall.ts'

/** A storm has ended the run, so it makes up most of the last messages. */
const sampleSize = 200
const lastRows = 8
/** A kind of message that ended this long before the stop is no part of the storm. */
const quietUs = 1_000_000

export function stormView(stopped: string, data: RunData): Draft {
  const { lastUs, messages } = data
  const to = after(lastUs)
  const own = messages.sent({ to }).filter((each) => !isReceipt(each) && [each.from, each.to].includes(stopped))
  const frequent = [...Map.groupBy(own.slice(-sampleSize), sortOf).values()]
    .filter((same) => same.length >= sampleSize / 10 && same.some(({ sent }) => lastUs - sent.timeUs < quietUs))
    .sort((a, b) => b.length - a.length)
  const main = frequent.flat().find((each) => !isReply(each)) ?? frequent[0]?.[0]
  const ends = main ? [main.from, main.to] : [stopped]
  const rounds = own
    .filter((each) => ends.includes(each.from) && ends.includes(each.to))
    .slice(-sampleSize)
    .flatMap((each) => (each.from === main?.from ? sentRow : receivedRow)(data, each) ?? [])
    .sort((a, b) => compare(b.at, a.at))
  // The end of the run cuts off the last messages, which would look lost.
  const delivered = rounds.slice(rounds.findLastIndex(({ row }) => !('peerUs' in row)) + 1)
  const rows = [
    ...frequent.slice(0, 4).map(([first, ...others]) => first && repetitionRow([first, ...others], data)),
    ...(delivered.length >= lastRows ? delivered : rounds).slice(0, lastRows),
  ]
  return { subject: { type: 'storm', node: stopped }, rows }
}
