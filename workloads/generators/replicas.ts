/** The reads that compare the replicas after the faults. */
import type { NodeId } from '../../cluster/interfaces/system.ts'
import type { Generator } from './generator.ts'

/** Replicas have this time to catch up before the keys that differ are read again. */
const pauseUs = 2_000_000

interface Progress {
  readonly begun: number
  /** Reads without an answer yet. */
  readonly open: number
  /** The first answer for each key, as JSON. */
  readonly answers: readonly (string | undefined)[]
  readonly differing: readonly string[]
  /** Nodes that refused a read or did not answer. They are asked no more. */
  readonly silent: readonly (NodeId | undefined)[]
}

/**
 * Reads each key at every node, and then repeatedly those keys whose values differ. Ends when none differs, or when fewer
 * than two nodes serve reads.
 */
export function readReplicas(
  keys: readonly string[],
  nodes: readonly NodeId[],
  { fromUs = 0, silent = [] }: { readonly fromUs?: number; readonly silent?: Progress['silent'] } = {},
): Generator {
  const numbers = new Map(keys.map((key, number) => [key, number]))
  const after = (progress: Progress): Generator => {
    const { answers, begun, differing, open, silent } = progress
    const self: Generator = {
      next(context) {
        if (context.timeUs < fromUs) return { type: 'pending', untilUs: fromUs, next: self }
        const isCompared = nodes.length - silent.length > 1
        for (let read = begun; isCompared && read < keys.length * nodes.length; read++) {
          const key = keys[Math.floor(read / nodes.length)]
          const draw = read % nodes.length
          if (key === undefined || silent.includes(nodes[draw])) continue
          const op = { request: { f: 'read', key }, destination: { at: 'any', draw } } as const
          return { type: 'op', op, next: after({ ...progress, begun: read + 1, open: open + 1 }) }
        }
        if (open > 0) return { type: 'pending', untilUs: Number.POSITIVE_INFINITY, next: self }
        if (!isCompared || differing.length === 0) return { type: 'done' }
        return readReplicas(differing, nodes, { fromUs: context.timeUs + pauseUs, silent }).next(context)
      },
      update({ type, key = '', node, output }) {
        const number = numbers.get(key)
        if (type === 'invoke' || number === undefined) return self
        const ended = { ...progress, open: open - 1 }
        if (type !== 'ok') return after({ ...ended, silent: silent.includes(node) ? silent : [...silent, node] })
        const answer = JSON.stringify(output)
        if (answers[number] === undefined) return after({ ...ended, answers: answers.with(number, answer) })
        const isNew = answers[number] !== answer && !differing.includes(key)
        return after(isNew ? { ...ended, differing: [...differing, key] } : ended)
      },
    }
    return self
  }
  return after({ begun: 0, open: 0, answers: keys.map(() => undefined), differing: [], silent })
}
