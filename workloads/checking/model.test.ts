import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Json } from '../../cluster/interfaces/operation.ts'
import { caseCount } from '../../scripts/case-count.ts'
import { checkSequential } from './model.ts'
import type { Op, SequentialModel } from './op.ts'

const anything = (given: unknown): unknown => given
const operations = {
  put: { takes: anything },
  take: { returns: anything },
  size: { returns: anything, readOnly: true },
}

/** A bag of at most two items. It changes its state in place, has a choice in `take`, and refuses a third item. */
const bag: SequentialModel<typeof operations, number[]> = {
  init: () => [],
  step(state, request) {
    if (request.f === 'size') return { state, result: state.length }
    if (request.f === 'put') return state.push(Number(request.value)) > 2 ? [] : { state }
    if (state.length === 0) return { state, result: undefined }
    return state.map((item, at) => ({ state: state.toSpliced(at, 1), result: { item } }))
  },
}

function opOf(f: string, fields: Partial<Op> = {}): Op {
  const call = { key: 'k', client: 0, process: 0, node: 'n1', startUs: 0, endUs: 1, index: 0, endIndex: 1 }
  return { ...call, f, value: undefined, type: 'ok', result: undefined, ...fields } as Op
}

const drawnOp = fc.record({
  f: fc.constantFrom('put', 'put', 'take', 'size'),
  key: fc.constantFrom('a', 'a', 'a', 'b'),
  type: fc.constantFrom('ok', 'ok', 'ok', 'info', 'fail'),
  number: fc.nat(2),
  start: fc.nat(6),
  length: fc.nat(6),
})

const histories = fc.array(drawnOp, { maxLength: 7 }).map((drawn) =>
  drawn
    .map(({ f, key, length, number, start, type }, process) => {
      const index = start * 100 + process
      const endIndex = type === 'info' ? Infinity : index + length * 100 + 50
      const results: Record<string, Json> = { size: number, take: number === 0 ? null : { item: number } }
      const [value, result] = [f === 'put' ? number : undefined, type === 'ok' ? results[f] : undefined]
      return opOf(f, { key, type, process, index, endIndex, value, result } as Partial<Op>)
    })
    .sort((a, b) => a.index - b.index),
)

/** Tries every order of the ops of one key. */
function hasOrder(state: number[], open: readonly Op[]): boolean {
  if (open.every(({ type }) => type !== 'ok')) return true
  return open.some((op) => {
    if (op.type === 'fail' || open.some(({ endIndex, type }) => type === 'ok' && endIndex < op.index)) return false
    const fits = (result: unknown): boolean =>
      op.type === 'info' || JSON.stringify(result ?? null) === JSON.stringify(op.result ?? null)
    const others = open.filter((other) => other !== op)
    return [bag.step([...state], op as never, {})]
      .flat()
      .some((next) => fits(next.result) && hasOrder(next.state, others))
  })
}

test('the verdict is that of brute force, also with choices, refusals, and failed and indeterminate ops', {
  tags: ['slow'],
}, async () => {
  const seen = { valid: 0, illegal: 0 }
  const specification = { model: bag as unknown as SequentialModel, operations, options: {} }
  await fc.assert(
    fc.property(histories, (history) => {
      const isValid = [...Map.groupBy(history, ({ key }) => key).values()].every((ops) => hasOrder([], ops))
      expect(typeof checkSequential(specification, history)).toBe(isValid ? 'undefined' : 'object')
      seen[isValid ? 'valid' : 'illegal']++
    }),
    { numRuns: caseCount(8000) },
  )
  expect(Math.min(seen.valid, seen.illegal)).toBeGreaterThan(caseCount(800))
})

function checkOne(op: Op, result: unknown) {
  return checkSequential({ model: { init: () => 0, step: (state) => ({ state, result }) }, operations, options: {} }, [
    op,
  ])
}

test('a result of the model is compared as a history would store it', () => {
  expect(checkOne(opOf('take', { result: 0 }), -0)).toBeUndefined()
  expect(checkOne(opOf('take', { result: { a: 1 } }), { a: 1, b: undefined })).toBeUndefined()
})

test('a result that the workload does not declare is ignored', () => {
  expect(checkOne(opOf('put', { result: true }), undefined)).toBeUndefined()
})

test.each([Number.NaN, 1n, new Set([1]), { sum: Number.NaN }])('the result %o is a mistake of the model', (result) => {
  expect(() => checkOne(opOf('take', { result: 1 }), result)).toThrow('expected JSON')
})

function checkTakes(results: readonly number[], start: object = { count: 0 }) {
  const model: SequentialModel = {
    init: () => start,
    step(state) {
      const count = (state as { count: number }).count + 1
      return { state: { count }, result: count }
    },
  }
  const takes = results.map((result, at) => opOf('take', { result, index: 2 * at, endIndex: 2 * at + 1 }))
  return checkSequential({ model, operations, options: {} }, takes)
}

test('a wrong result names the state before the operations shown, if earlier ones are left out', () => {
  expect(checkTakes([1, 2, 3, 4, 5, 6, 7, 8, 1])).toMatchObject({
    text: expect.stringMatching(/the model returns 9\. The operations shown start from the state \{ count: 2 \}\.$/),
    operations: { length: 7 },
  })
  expect(checkTakes([1, 1])).toMatchObject({ text: expect.stringMatching(/returns 2\.$/) })
})

test('a state with a Map is a mistake of the model', () => {
  expect(() => checkTakes([1], { count: 0, held: [new Map()] })).toThrow('init returned a state with a Map')
})

test.each([
  ['fail', 1, 'failed on n1 at 0.000 s (503). If it took effect anyway'],
  ['info', 2, 'its outcome is unknown (503). If it took effect twice'],
] as const)('an operation with the type %s is named first if it explains a wrong result', (type, size, says) => {
  const put = opOf('put', { type, value: 1, error: '503', endIndex: type === 'info' ? Infinity : 1 })
  const history = [put, opOf('size', { process: 1, index: 2, endIndex: 3, result: size })]
  const found = checkSequential({ model: bag as unknown as SequentialModel, operations, options: {} }, history)
  expect(found).toMatchObject({ kind: 'wrong result of size', operations: history, focus: { source: put } })
  expect(found).toMatchObject({ text: expect.stringContaining(says) })
})
