/** Long histories of a log with ten keys. A consumer follows the sends, and final polls read every entry again. */
import { appendFileSync, writeFileSync } from 'node:fs'
import { encodeEvent, encodeHeader } from 'porcupine-ts/formats'

const keys = 10
const batchSize = 50

type Pair = readonly [position: number, value: number]
type Step =
  | { readonly f: 'send'; readonly key: number; readonly pair: Pair }
  | { readonly f: 'poll'; readonly key: number; readonly from: number; readonly pairs: readonly Pair[] }
  | { readonly f: 'rewind' }

/** In faultline's format. With `lostEvery`, the final polls lack one of so many entries. */
export function writeLog(path: string, entries: number, lostEvery = 0): void {
  let index = 0
  write(
    path,
    encodeHeader({ 'faultline-history': 1, workload: 'log', model: 'log' }),
    steps(entries, lostEvery),
    (step) => {
      if (step.f === 'rewind') return ''
      const [value, result] = step.f === 'send' ? [step.pair[1], step.pair[0]] : [step.from, step.pairs]
      const call = { process: 0, f: step.f, key: `k${step.key}`, value }
      const invocation = encodeEvent({ ...call, index, timeUs: 100 * index++, type: 'invoke' })
      return invocation + encodeEvent({ ...call, index, timeUs: 100 * index++, type: 'ok', output: { value: result } })
    },
  )
}

/** As `jepsen.tests.kafka` records it. */
export function writeKafkaLog(path: string, entries: number): void {
  let index = 0
  const event = (type: string, rest: string) =>
    `{:index ${index}, :time ${100_000 * index++}, :type :${type}, :process 0, ${rest}}\n`
  const op = (f: string, value: string, result = value) =>
    event('invoke', `:f :${f}, :value ${value}`) + event('ok', `:f :${f}, :value ${result}`)
  const rewind = () =>
    op('assign', `[${Array.from({ length: keys }, (_, key) => key).join(' ')}], :seek-to-beginning? true`)
  const edn = (pair: Pair) => `[${pair.join(' ')}]`
  write(path, rewind(), steps(entries, 0), (step) => {
    if (step.f === 'rewind') return rewind()
    if (step.f === 'poll') return op('poll', '[[:poll]]', `[[:poll {${step.key} [${step.pairs.map(edn).join(' ')}]}]]`)
    return op('send', `[[:send ${step.key} ${step.pair[1]}]]`, `[[:send ${step.key} ${edn(step.pair)}]]`)
  })
}

/** Positions count the entries of all keys, so each key has gaps. */
function* steps(entries: number, lostEvery: number): Generator<Step> {
  const logs = Array.from({ length: keys }, (): Pair[] => [])
  const poll = (key: number, log: readonly Pair[], start: number): Step => {
    return { f: 'poll', key, from: (log[start - 1]?.[0] ?? -1) + 1, pairs: log.slice(start, start + batchSize) }
  }
  for (let position = 0; position < entries; position++) {
    const key = position % keys
    const [log = [], pair] = [logs[key], [position, entries + position] as const]
    log.push(pair)
    yield { f: 'send', key, pair }
    if (log.length % batchSize === 0) yield poll(key, log, log.length - batchSize)
  }
  yield { f: 'rewind' }
  for (const [key, log] of logs.entries()) {
    const kept = lostEvery === 0 ? log : log.filter((_, place) => place % lostEvery !== 0)
    for (let start = 0; start < kept.length; start += batchSize) yield poll(key, kept, start)
  }
}

function write(path: string, head: string, all: Iterable<Step>, textOf: (step: Step) => string): void {
  writeFileSync(path, head)
  const texts: string[] = []
  for (const step of all) if (texts.push(textOf(step)) === 10_000) appendFileSync(path, texts.splice(0).join(''))
  appendFileSync(path, texts.join(''))
}
