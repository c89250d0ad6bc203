/**
 * A program as a user of the library writes it: `own-models.ts LIBRARY MODEL FILE…`. The models are plain step
 * functions without hints, so the general search decides. A peer of the benchmark has the same models.
 */
import { readFileSync } from 'node:fs'
import type { Model, Operation } from 'porcupine-ts'

interface Input<V> {
  readonly f: string
  readonly key?: string
  readonly value: V
}

type Value = number | null

const register: Model<Value, Input<Value | readonly [Value, Value]>, { value?: Value; swapped?: boolean }> = {
  init: () => null,
  key: ({ key }) => key,
  step(state, { f, value }, output) {
    if (f === 'read') return output === undefined || output.value === state ? [state] : []
    if (value === null || typeof value === 'number') return [value]
    const isExpected = value[0] === state
    return output === undefined || output.swapped === isExpected ? [isExpected ? value[1] : state] : []
  },
}

const kv: Model<string, Input<string>, { value: string }> = {
  init: () => '',
  key: ({ key }) => key,
  step(state, { f, value }, output) {
    if (f === 'get') return output === undefined || output.value === state ? [state] : []
    return [f === 'put' ? value : state + value]
  },
}

const bank: Model<readonly number[], Input<readonly [number, number, number]>, { value: number[]; ok: boolean }> = {
  init: () => [100, 100, 100, 100, 100],
  step(state, { f, value }, output) {
    if (f === 'read') return output === undefined || state.every((sum, i) => sum === output.value[i]) ? [state] : []
    const [from, to, amount] = value
    const ok = (state[from] ?? 0) >= amount
    if (output !== undefined && output.ok !== ok) return []
    if (!ok) return [state]
    const next = [...state]
    next[from] = (state[from] ?? 0) - amount
    next[to] = (state[to] ?? 0) + amount
    return [next]
  },
}

const queue: Model<readonly number[], Input<number>, { value: Value }> = {
  init: () => [],
  step(state, { f, value }, output) {
    if (f === 'enqueue') return [[...state, value]]
    return output === undefined || output.value === (state[0] ?? null) ? [state.slice(1)] : []
  },
}

type Recorded = Operation<unknown, unknown>

/** Reads one operation from each line. */
function operationsOf(lines: readonly string[]): readonly Recorded[] {
  return lines.map((line, id) => {
    const { process, input, output, call, return: end = Number.POSITIVE_INFINITY } = JSON.parse(line)
    return { id, process, input, output, call, return: end }
  })
}

/** Reads one event from each line. The pattern captures the process, type, function, key and value. */
function eventsOf(lines: readonly string[], pattern: RegExp): readonly Recorded[] {
  const operations: Recorded[] = []
  const running = new Map<string, Recorded>()
  for (const [at, line] of lines.entries()) {
    const [, process = '', type, f, key, text = ''] = pattern.exec(line) ?? []
    if (type === undefined || type === 'info' || text === ':timed-out') continue
    const value: unknown = text === 'nil' ? null : JSON.parse(f === 'cas' ? text.replace(' ', ',') : text)
    const invoked = running.get(process)
    if (type === 'invoke') {
      const [id, input, end] = [operations.length, { f, key, value }, Number.POSITIVE_INFINITY]
      const operation = { id, process: Number(process), input, output: undefined, call: at, return: end }
      operations.push(operation)
      running.set(process, operation)
    } else if (invoked !== undefined) {
      operations[invoked.id] = { ...invoked, output: f === 'cas' ? { swapped: type === 'ok' } : { value }, return: at }
    }
  }
  return operations
}

const models: Readonly<Record<string, Model<unknown, unknown, unknown>>> = { register, etcd: register, kv, bank, queue }
const patterns: Readonly<Record<string, RegExp>> = {
  etcd: /- +(\d+)\s+:(\w+)\s+:(\w+)\s+()(.*)/,
  kv: /:process (\d+), :type :(\w+), :f :(\w+), :key "(.*)", :value (.*)\}/,
}

const [library = '', name = '', ...files] = process.argv.slice(2)
const { check }: typeof import('porcupine-ts') = await import(library)
const [model, pattern] = [models[name], patterns[name]]
if (model === undefined) throw new Error(`there is no model ${name}`)
for (const file of files) {
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean)
  const { verdict, explored } = check(model, pattern === undefined ? operationsOf(lines) : eventsOf(lines, pattern))
  console.log(`${file}: ${verdict} (${explored} configurations)`)
}
