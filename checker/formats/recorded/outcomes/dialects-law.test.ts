/**
 * A history with a known verdict, written in a random dialect, gets that verdict or a refusal. The options of a refusal,
 * after a shell has read them, lead to that verdict. Operations do not overlap, so the verdict needs no checker.
 * @module-tag slow
 */
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import type { Fields, Json } from '../../../base/data/json.ts'
import { readArguments } from '../../../cli/arguments.ts'
import { chances } from '../../../tests/chances.fixture.ts'
import { outcomeOf } from '../records.fixture.ts'

// biome-ignore format: A table of spellings.
const spellings = {
  success: [{}, { ok: true }, { success: true }, { status: 'ok' }, { status: 200 }],
  absence: [
    {}, { value: null }, { value: '' }, { found: false }, { value: 'NotFound' }, { value: '<empty>' }, { value: 'nada' },
    { value: -1 }, { ok: false }, { ok: false, value: '' }, { error: 'key not found' }, { error: "it's gone, $USER" },
    { status: 'error', error: 'key not found' }, { success: false, error: 'ENOENT' }, { status: 404 }, { status: 'vacant' },
  ],
  failure: [
    { error: 'timeout' }, { ok: false, error: 'boom' }, { status: 503 }, { status: 'timeout' }, { status: 'busy' },
    { status: 200, error: 'connection reset' }, { ok: true, error: 'EOF' }, { found: false, error: 'no leader' },
  ],
  refusal: [{ swapped: false }, { swapped: false, ok: true }, { swapped: false, ok: false }, { status: 412 }, {}],
} satisfies Record<string, readonly object[]>

const values: readonly ((count: number) => Json)[] = [
  (n) => n,
  (n) => `v${n}`,
  (n) => ({ n }),
  (n) => `1.1${'0'.repeat(n)}`,
]

function generated(seed: number): { text: string; verdict: string } {
  const chance = chances(seed)
  const pick = <T>(all: readonly T[]) => all[chance(all.length)] as T
  const [success = {}, absence = {}, failure = {}, refusal = {}] = Object.values(spellings).map((all) =>
    pick<object>(all),
  )
  const isNegative = (fields: object) => ['ok', 'success', 'status', 'error'].some((name) => name in fields)
  const complete = (fields: object) => (isNegative(fields) ? fields : { ...success, ...fields })
  const valueAt = pick(values)
  const records: [request: Fields, response: object][] = []
  let [state, count]: [Json, number] = [null, 0]
  const next = () => valueAt(++count)
  const get = (value: Json) => records.push([{ op: 'get' }, complete(value === null ? absence : { value })])
  const change = (request: Fields, response: object) => {
    state = request.value ?? null
    records.push([request, response])
  }
  const put = () => change({ op: 'put', value: next() }, success)
  const swap = () => change({ op: 'cas', expected: state, value: next() }, { ...success, swapped: true })
  const remove = () => change({ op: 'delete' }, success)
  const steps = [
    put,
    remove,
    () => get(state),
    () => get(state),
    () => records.push([{ op: 'get' }, failure]),
    () => records.push([{ op: 'put', value: next() }, failure]),
    () => change({ op: 'put', value: next() }, failure),
    () => records.push([{ op: 'cas', expected: next(), value: next() }, complete(refusal)]),
  ]
  for (const step of [put, swap, () => get(state), remove, ...Array.from({ length: 8 }, () => pick(steps)), put]) step()
  const bug = pick(['none', 'none', 'lost', 'stale', 'refused'])
  if (bug === 'refused') records.push([{ op: 'cas', expected: state, value: next() }, complete(refusal)])
  get(bug === 'lost' ? null : valueAt(bug === 'stale' ? 1 : count))
  return { text: pick(notations)(records), verdict: bug === 'none' ? 'valid' : 'illegal' }
}

type Records = readonly (readonly [request: object, response: object])[]
const timesAt = (place: number) => ({ client: place, key: 'k', start: 2 * place + 1, end: 2 * place + 2 })
const flat = (all: Records) => all.map((each, place): Fields => Object.assign(timesAt(place), ...each))
const jsonLines = (all: readonly object[]) => all.map((each) => JSON.stringify(each)).join('\n')

const notations: readonly ((all: Records) => string)[] = [
  (all) => jsonLines(flat(all)),
  (all) => jsonLines(all.map(([input, output], place) => ({ ...timesAt(place), input, output }))),
  (all) =>
    jsonLines(
      all.flatMap(([request, response], client) => [
        { client, event: 'call', key: 'k', ...request },
        { client, event: 'return', ...response },
      ]),
    ),
  (all) => {
    const names = [...new Set(flat(all).flatMap(Object.keys))]
    const cell = (value: Json) =>
      `"${(typeof value === 'string' ? value : JSON.stringify(value)).replaceAll('"', '""')}"`
    return [names, ...flat(all).map((each) => names.map((name) => cell(each[name] ?? '')))].join('\n')
  },
]

const pasted = new Map<string, readonly string[]>()

function wordsOf(option: string): readonly string[] {
  const words =
    pasted.get(option) ??
    execFileSync('sh', ['-c', `printf '%s\\n' ${option}`], { encoding: 'utf8' })
      .trimEnd()
      .split('\n')
  pasted.set(option, words)
  return words
}

test('a file in any dialect gets its true verdict, or an option that gives it', () => {
  const wrong: string[] = []
  let refusals = 0
  const seeds = 400
  for (let seed = 1; seed <= seeds; seed++) {
    const { text, verdict } = generated(seed)
    const first = outcomeOf(text)
    const helps = (option: string) => {
      const args = readArguments(['file', ...wordsOf(option)])
      return typeof args === 'object' && outcomeOf(text, args.reading).verdict === verdict
    }
    if (first.verdict === 'refused') refusals++
    const options = first.verdict === 'refused' ? first.says.match(/--fields (?:'[^']*'|\S+)(?= if | gives )/g) : []
    if (first.verdict !== verdict && !options?.some(helps))
      wrong.push(`seed ${seed} is ${verdict}, not ${first.verdict}: ${first.says}\n${text}`)
  }
  expect(wrong.slice(0, 6), `${wrong.length} files`).toEqual([])
  expect(refusals).toBeLessThan(seeds / 2)
})
