import type { HistoryEvent, Json } from 'porcupine-ts/formats'
import { expect, test } from 'vitest'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { workloads } from '../../../workloads/index.ts'
import { planOf } from '../../planning/planner/planner.ts'
import { watcherIfAny } from '../session/watcher.ts'
import { judge } from './judge.ts'

type Step = readonly [f: string, value: Json, result: Json]

const plan = planOf({ seed: '1', nodes: 3, faults: [] })
const pairs = Array.from({ length: 60 }, (_, position) => [position, 100 + position] as const)
const sends = pairs.map(([position, value]): Step => ['send', value, position])
const withHole = pairs.toSpliced(7, 1)

function historyOf(steps: readonly Step[]): HistoryEvent[] {
  return steps.flatMap(([f, value, result], step): HistoryEvent[] => {
    const call = { process: 0, client: 0, node: 'n1', f, key: 'k', value }
    return [
      { ...call, index: 2 * step, timeUs: 2000 * step, type: 'invoke' },
      { ...call, index: 2 * step + 1, timeUs: 2000 * step + 1000, type: 'ok', output: { value: result } },
    ]
  })
}

function judged(polled: Json, isInterrupted = false) {
  const history = historyOf([...sends, ['poll', 0, polled]])
  const nothing = { events: [], evidence: [], nodes: [], crashes: [], unread: [], harness: [], recovery: undefined }
  return judge(plan, workloads.log, { ...nothing, history, isInterrupted })
}

test.each<[string, Json, boolean, string, string]>([
  ['polled every entry', pairs, false, 'valid', 'the polls agreed'],
  ['polled nothing', [], false, 'vacuous', 'no poll returned an entry'],
  ['did not wait for its tail', pairs.slice(0, 50), false, 'unknown', '10 entries were acknowledged and never polled'],
  ['was interrupted', pairs.slice(0, 50), true, 'vacuous', 'interrupted'],
  ['has a hole in its final poll', withHole, false, 'illegal', 'lost write, 1 of 60 entries (2 %): n1 ack'],
  ['has a hole, but no final polls', withHole, true, 'illegal', 'skipped entry, 1 of 60'],
  ['has a malformed result', [[0.5, 100]], false, 'harness', 'poll needs entries of a position'],
])('a run of a log that %s has its outcome', (_, polled, isInterrupted, outcome, cause) => {
  expect(outcomeJson(judged(polled, isInterrupted))).toMatchObject({ outcome, cause: expect.stringContaining(cause) })
})

test('the outcome has the two operations of its anomaly, and a problem for each further kind', () => {
  const { anomaly, problems: failures } = outcomeJson(judged(withHole.toReversed()))
  expect(anomaly).toMatchObject({ class: 'lost write', key: 'k' })
  expect(anomaly?.core.map(({ text }) => text)).toEqual([
    'send k 107 -> position 7',
    'poll k from 0 -> [59,159] [58,158] [57,157] … [1,101] [0,100] (59 entries)',
  ])
  expect(failures?.map(({ name }) => name)).toEqual(['lost write', 'reordered entries'])
})

test.each<[string, Json, unknown]>([
  ['raises an alarm at a hole', withHole, { key: 'k', time: 121_000 }],
  ['accepts a short poll', pairs.slice(0, 5), undefined],
  ['leaves a malformed result to the check after the run', 'x', undefined],
])('the monitor of --fail-fast %s', (_, polled, alarm) => {
  const watcher = watcherIfAny(workloads.log, plan)!
  for (const event of historyOf([...sends, ['poll', 0, polled]])) watcher.observe(event)
  expect(watcher.advance(1e6)).toEqual(alarm)
})
