/** Maelstrom's first workload: each node must repeat the strings that it receives. */
import { damageOf, defineWorkload, seconds, steadyOps, uniqueValue } from '../definition/api.ts'
import { stored } from './results.ts'

const probe = { f: 'echo', key: 'echo', value: 'Are you there?' }

export const echo = defineWorkload({
  name: 'echo',
  summary: 'send strings to any node, which must echo them',
  operations: { echo: { takes: String, returns: stored } },
  generator: (options, random) =>
    steadyOps(options, random, (stream, op) => ({
      request: { f: 'echo', key: 'echo', value: `Please echo ${uniqueValue(op)}` },
      destination: { at: 'any', draw: stream.uint32() },
    })),
  guarantee: 'each response echoed its request',
  check(operations) {
    const responses = operations.filter(({ type }) => type === 'ok')
    const allWrong = responses.filter(({ result, value }) => result !== value)
    const [wrong] = allWrong
    if (wrong === undefined) return undefined
    const { client, node, result, startUs, value } = wrong
    const text = `c${client} sent ${JSON.stringify(value)} to ${node} at ${seconds(startUs)}, but the response was ${JSON.stringify(result)}.`
    return {
      kind: 'wrong echo',
      text,
      damage: damageOf(allWrong.length, responses.length, 'responses'),
      operations: [wrong],
      focus: { wrong },
    }
  },
  faults: ['pause'], // The nodes need not talk to each other, so a partition has no effect.
  probe,
  trial: () => [{ request: probe }],
  scratch: () => ({ changes: [], read: probe }),
})
