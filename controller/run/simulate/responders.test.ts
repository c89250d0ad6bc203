import type { Matched } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { matchedOperations, shownOperation } from '../../../results/store/operations.ts'
import { plansOfCommand } from '../../planning/planner/commands.fixture.ts'
import { runSimulated } from './simulate.ts'

test('a simulated black box with retries is judged with the node that responded, and not the paused one that was asked', {
  tags: ['slow'],
}, async () => {
  const run = await runSimulated(
    plansOfCommand(
      'simulate --system raft-kv-blind --sessions 1000 --faults pause:leader --time 8 --seed 1'.split(' '),
    )[0]!,
  )
  const isPaused = (node: string | undefined, fromUs: number, toUs: number): boolean => {
    const pauses = run.events.filter(
      (event) => /^node-(paused|resumed)$/.test(event.type) && 'node' in event && event.node === node,
    )
    // A response may be on its way when its sender is paused.
    return [fromUs, toUs].every((timeUs) => pauses.findLast((event) => event.timeUs < timeUs)?.type === 'node-paused')
  }
  const answered = matchedOperations(run.history).filter(({ completion }) => completion?.type === 'ok')
  const atPausedNodes = (nodeOf: (operation: Matched) => string | undefined) =>
    answered.filter((operation) => {
      const { returnUs = 0 } = shownOperation(operation)
      return isPaused(nodeOf(operation), returnUs - 50_000, returnUs)
    })
  expect(atPausedNodes(({ invocation }) => invocation.node).length).toBeGreaterThan(0)
  expect(atPausedNodes((operation) => shownOperation(operation).node)).toEqual([])
})
