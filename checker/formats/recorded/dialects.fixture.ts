/** Short histories with a known verdict, written in random dialects. No reader and no checker takes part in that verdict. */

import type { Fields, Json } from '../../base/data/json.ts'
import type { Chance } from '../../tests/chances.fixture.ts'

/** Steps do not overlap. `value` is what a write stores or a read returns, and `met` what a compare-and-set found. */
export interface Step {
  readonly f: 'read' | 'write' | 'cas' | 'delete'
  readonly key: string
  readonly outcome: 'ok' | 'mismatch' | 'info' | 'fail'
  readonly value: number | null
  readonly from?: number | null
  readonly met?: number | null
}

/** A legal history on two keys, with each outcome. */
export function legalSteps(chance: Chance): readonly Step[] {
  const state: Record<string, number | null> = { a: null, b: null }
  const steps: Step[] = []
  let count = 0
  const add = (step: Step, isApplied = false) => {
    steps.push(step)
    if (isApplied) state[step.key] = step.value
  }
  const makers: readonly ((key: string, met: number | null) => void)[] = [
    (key) => add({ f: 'write', key, outcome: 'ok', value: ++count }, true),
    (key, met) => add({ f: 'read', key, outcome: 'ok', value: met }),
    (key, met) => met !== null && add({ f: 'cas', key, outcome: 'ok', from: met, value: ++count, met }, true),
    (key, met) => add({ f: 'cas', key, outcome: 'mismatch', from: ++count, value: ++count, met }),
    (key) => add({ f: 'delete', key, outcome: 'ok', value: null }, true),
    (key) => add({ f: 'read', key, outcome: 'info', value: null }),
    (key) => add({ f: 'write', key, outcome: 'info', value: ++count }, chance(2) === 0),
    (key) => add({ f: 'write', key, outcome: 'fail', value: ++count }),
  ]
  const make = (kind: number, key: string) => makers[kind]?.(key, state[key] ?? null)
  for (const kind of [1, 0, 2, 3, 1]) make(kind, 'a')
  for (let step = 0; step < 8; step++) make(chance(makers.length), chance(2) ? 'a' : 'b')
  for (const key of ['a', 'b']) make(1, key)
  return steps
}

/** Tries each moment for each write that timed out. */
export function isLegal(steps: readonly Step[], { showsMet }: Pick<Dialect, 'showsMet'>): boolean {
  const goesOn = (left: readonly Step[], state: number | null, pending: readonly Step[]): boolean => {
    const [step, ...rest] = left
    if (step === undefined) return true
    if (
      pending.some((each) =>
        goesOn(
          left,
          each.value,
          pending.filter((other) => other !== each),
        ),
      )
    )
      return true
    const { f, outcome, value, from, met } = step
    if (outcome === 'fail' || outcome === 'info')
      return goesOn(rest, state, outcome === 'info' && f !== 'read' ? [...pending, step] : pending)
    if (f === 'read') return value === state && goesOn(rest, state, pending)
    if (f === 'cas' && ((from === state) !== (outcome === 'ok') || (showsMet && outcome !== 'ok' && met !== state)))
      return false
    return goesOn(rest, outcome === 'ok' ? value : state, pending)
  }
  return ['a', 'b'].every((key) =>
    goesOn(
      steps.filter((step) => step.key === key),
      null,
      [],
    ),
  )
}

/** The step with one other fact. Values stay among those that the history writes. */
export function variantsOf(step: Step): readonly Step[] {
  const { f, key, outcome } = step
  const others = [1, 2]
  return [
    { ...step, key: key === 'a' ? 'b' : 'a' },
    ...(f === 'read' && outcome === 'ok' ? [null, ...others].map((value) => ({ ...step, value })) : []),
    ...(f === 'write' || f === 'cas' ? others.map((value) => ({ ...step, value })) : []),
    ...(f === 'cas'
      ? others.map((from) => ({ ...step, from, met: outcome === 'ok' ? from : (step.met ?? null) }))
      : []),
    ...(outcome === 'mismatch' ? others.filter((met) => met !== step.value).map((met) => ({ ...step, met })) : []),
    ...(f === 'cas'
      ? [{ ...step, outcome: outcome === 'ok' ? 'mismatch' : 'ok', met: step.from ?? null } as const]
      : []),
    ...(f === 'write' ? (['ok', 'fail'] as const).map((each) => ({ ...step, outcome: each })) : []),
    ...(f === 'read' && outcome === 'info' ? [{ ...step, outcome: 'ok' } as const] : []),
  ]
}

// biome-ignore format: A table of spellings.
const spellings = {
  success: [{}, { ok: true }, { success: true }, { status: 'ok' }, { status: 200 }, { status: 202 }, { status: 'acked' }],
  absence: [
    {}, { value: null }, { value: '' }, { found: false }, { value: 'NotFound' }, { value: '<empty>' }, { value: 'nada' },
    { value: -1 }, { ok: false }, { ok: false, value: '' }, { error: 'key not found' }, { error: "it's gone, $USER" },
    { status: 'error', error: 'key not found' }, { success: false, error: 'ENOENT' }, { status: 404 }, { status: 'vacant' },
    { status: 400, error: 'NoSuchKey' },
  ],
  timeout: [
    { error: 'timeout' }, { ok: false, error: 'boom' }, { status: 503 }, { status: 'timeout' }, { status: 'busy' },
    { status: 200, error: 'connection reset' }, { ok: true, error: 'EOF' }, { found: false, error: 'no leader' },
  ],
  failure: [{ status: 'rejected' }, { failed: true }, { status: 429 }],
  refusal: [
    { swapped: false }, { swapped: false, ok: true }, { swapped: false, ok: false }, { status: 412 }, {}, { status: 'fail' },
    { status: 409 }, { error: 'expected another value' },
  ],
} satisfies Record<string, readonly Fields[]>

// biome-ignore format: A table of spellings.
const plainSpellings: Record<keyof typeof spellings, readonly Fields[]> = {
  success: [{}, { status: 'ok' }, { status: 200 }],
  absence: [{ value: null }, { value: '' }, { found: false }, { status: 404 }],
  timeout: [{ error: 'timeout' }, { status: 503 }, { status: 'timeout' }],
  failure: [{ status: 'fail' }, { status: 429 }],
  refusal: [{ swapped: false }, { status: 412 }, { status: 'mismatch' }],
}

/** Other names for a field, with the meaning that states each. */
// biome-ignore format: A table of spellings.
const names: Readonly<Record<string, readonly [other: string, meaning: string]>> = {
  key: ['id', 'key'], op: ['verb', 'f'], start: ['sent_ts', 'begin'], end: ['done_ts', 'end'], expected: ['cas_from', 'from'],
  swapped: ['cas_ok', 'done'], error: ['reason', 'error'], client: ['who', 'client'],
}

export interface Dialect {
  /** Whether a compare-and-set returns the value that it has met. */
  readonly showsMet: boolean
  /** The text of a history, and for each of its lines the step. */
  write(steps: readonly Step[]): { readonly text: string; readonly stepOf: ReadonlyMap<string, Step> }
  /** The true meanings of the fields, functions and types of events. */
  readonly truth: Readonly<Record<string, string>>
}

export function randomDialect(chance: Chance): Dialect {
  const pick = <T>(all: readonly T[]) => all[chance(all.length)] as T
  // Almost any other dialect gets a draft, so a third of them stay close to the vocabulary.
  const isPlain = chance(3) === 0
  const [success = {}, absence = {}, timeout = {}, failure = {}, refusal = {}] = Object.values(
    isPlain ? plainSpellings : spellings,
  ).map((all) => pick<Fields>(all))
  // Most files with unknown names are refused at once, so half of the dialects have none.
  const isOdd = (one: number) => hasOddNames && chance(one) === 0
  const hasOddNames = !isPlain && chance(2) === 0
  const notation = isOdd(4) ? 'payloads' : pick(['flat', 'nested', 'events', 'table'] as const)
  const showsMet = (notation === 'nested' || notation === 'events') && chance(3) === 0
  const spell = pick<(count: number) => Json>([
    (n) => n,
    (n) => `v${n}`,
    (n) => `1.1${'0'.repeat(n)}`,
    ...(showsMet ? [] : [(n: number) => ({ n })]),
  ])
  const renamed = Object.entries(names).filter(([name]) => isOdd(4) && (notation !== 'table' || name !== 'op'))
  const functions = !isOdd(4)
    ? { read: 'get', write: 'put', cas: 'cas', delete: 'delete' }
    : { read: 'fetch', write: 'store', cas: 'cas', delete: 'delete' }
  const [call, reply] = isOdd(2) ? ['req', 'resp'] : ['call', 'return']
  const extra = isOdd(3) ? (place: number) => ({ replica: place % 3 }) : () => ({})
  const named = (fields: Fields): Fields =>
    Object.fromEntries(
      Object.entries(fields).map(([name, value]) => [renamed.find(([each]) => each === name)?.[1][0] ?? name, value]),
    )

  const isNegative = (fields: Fields) => ['ok', 'success', 'status', 'error'].some((name) => name in fields)
  const complete = (fields: Fields) => (isNegative(fields) ? fields : { ...success, ...fields })
  function responseOf({ f, outcome, value, met = null }: Step): Fields {
    const shown = showsMet && met !== null ? { value: spell(met) } : {}
    if (outcome === 'info' || outcome === 'fail') return outcome === 'info' ? timeout : failure
    if (f === 'read') return complete(value === null ? absence : { value: spell(value) })
    if (f !== 'cas') return success
    return outcome === 'ok' ? { ...success, swapped: true, ...shown } : complete({ ...refusal, ...shown })
  }
  function recordsOf(step: Step, place: number): readonly Fields[] {
    const { f, key, value, from = null } = step
    const stored = f !== 'read' && value !== null ? { value: spell(value) } : {}
    const pair = { value: [spell(from ?? 0), spell(value ?? 0)] }
    const argument = from === null ? stored : isPlain ? pair : { ...stored, expected: spell(from) }
    const [request, response] = [named({ op: functions[f], key, ...argument }), named(responseOf(step))]
    const client = named({ client: place, ...extra(place) })
    const times = named({ start: 2 * place + 1, end: 2 * place + 2 })
    if (notation === 'nested') return [{ ...client, ...times, input: request, output: response }]
    if (notation === 'flat' || notation === 'table') return [{ ...client, ...times, ...request, ...response }]
    const inside = (detail: Fields) => (notation === 'payloads' ? { detail } : detail)
    return [
      { ...client, event: call, ...inside(request) },
      { ...client, event: reply, ...inside(response) },
    ]
  }

  const inner = {
    op: 'f',
    key: 'key',
    value: 'value',
    expected: 'from',
    swapped: 'done',
    status: 'status',
    error: 'error',
    ok: 'done',
    success: 'done',
    found: 'found',
    failed: 'failed',
  }
  const fields = [
    ...renamed.map(([, entry]) => entry),
    ...Object.entries(inner),
    ['replica', 'unused'],
    ['event', 'type'],
  ]
  return {
    showsMet,
    truth: {
      ...Object.fromEntries(
        fields.flatMap(([name, meaning]) => [
          [`field:${name}`, meaning],
          [`field:detail.${name}`, meaning],
        ]),
      ),
      ...Object.fromEntries(Object.entries(functions).map(([f, name]) => [`f:${name}`, f])),
      ...{
        'status:req': 'invoke',
        'status:resp': 'ok',
        'status:202': 'ok',
        'status:acked': 'ok',
        'read:empty': 'absent',
        'cell:spellings': 'different',
      },
      'result:cas': showsMet ? 'previous' : 'done',
      'result:delete': 'done',
    },
    write(steps) {
      const records = steps.flatMap((step, place) => recordsOf(step, place).map((record) => ({ step, record })))
      const header = [...new Set(records.flatMap(({ record }) => Object.keys(record)))]
      const cell = (value: Json = '') =>
        `"${(typeof value === 'string' ? value : JSON.stringify(value)).replaceAll('"', '""')}"`
      const lineOf = (record: Fields) =>
        notation === 'table' ? header.map((name) => cell(record[name] ?? '')).join() : JSON.stringify(record)
      const stepOf = new Map(records.map(({ step, record }) => [lineOf(record), step]))
      return { text: [...(notation === 'table' ? [header.join()] : []), ...stepOf.keys()].join('\n'), stepOf }
    },
  }
}
