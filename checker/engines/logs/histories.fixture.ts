/** Histories of logs for tests, written as steps that follow each other. */
import { checkInputOf } from '../../api/check-input.ts'
import { diagnose } from '../../api/diagnose.ts'
import type { Json } from '../../base/data/json.ts'
import type { History, HistoryEvent } from '../../base/history/history.ts'
import type { LogRules } from '../../base/object-model.ts'
import { check } from '../check/check.ts'

export interface Step {
  readonly f: string
  readonly key?: string
  readonly value?: Json
  /** `fail` and `info` stand for those outcomes. */
  readonly result: Json
  readonly node?: string
}

export const send = (value: Json, result: Json): Step => ({ f: 'send', value, result })
export const remove = (result: Json): Step => ({ f: 'delete', result })
export const poll = (from: Json, result: Json, node = 'n1'): Step => ({ f: 'poll', value: from, result, node })

/** Step `n` belongs to client `n`, begins at `n` seconds and takes half a second. */
export function historyOf(steps: readonly Step[]): History {
  const events = steps.flatMap(({ result, key = 'k', node = 'n1', ...call }, process): HistoryEvent[] => {
    const [base, timeUs] = [{ ...call, key, node, process }, process * 1e6]
    const end =
      result === 'fail' || result === 'info'
        ? ({ type: result } as const)
        : ({ type: 'ok', output: { value: result } } as const)
    return [
      { ...base, index: 2 * process, timeUs, type: 'invoke' },
      { ...base, index: 2 * process + 1, timeUs: timeUs + 5e5, ...end },
    ]
  })
  return { events, model: 'log', initial: null, notes: [] }
}

/** The verdict of a history, with the diagnosis of an illegal one and the reason of an unknown one. */
export function judged(history: History, rules?: LogRules) {
  const input = checkInputOf(history, undefined, rules)
  const { verdict, partitions } = check(input.model, input.operations)
  const [partition] = partitions
  const found = partition?.verdict === 'illegal' ? diagnose(input, partition) : undefined
  return {
    verdict,
    kind: found?.kind,
    text: found?.text ?? partition?.reason,
    focus: found?.focus,
    proof: found?.shown.map(({ id }) => id),
  }
}
