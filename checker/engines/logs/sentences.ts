/** Describes the operations of a log, and says in a sentence how two of them break a rule. */
import type { Focus } from '../../base/focus.ts'
import { type Entry, type Read, witnessOf } from './entries.ts'
import type { Batch, LogInput, LogOperation, LogOutput, LogValue, Pair } from './operations.ts'
import type { Violation } from './violation.ts'

/** Formats a time, such as "at 2.5 s". */
export type At = (time: number) => string

/** The one or two operations that prove a violation, in the order of their calls. */
export function proofOf(violation: Violation): readonly LogOperation[] {
  // An entry without a valid write is proven by the poll that returned it.
  const proofOfEntry = (entry: Entry) => ('write' in violation ? entry.poll : sourceOf(entry))
  const operations = [
    'entry' in violation ? proofOfEntry(violation.entry) : undefined,
    'other' in violation ? sourceOf(violation.other) : undefined,
    'write' in violation ? violation.write : undefined,
    'read' in violation ? violation.read.poll : undefined,
  ]
  return [...new Set(operations.flatMap((each) => each ?? []))].sort((a, b) => a.call - b.call)
}

/** The wrong one of these operations, and the entry that the sentence is about. */
export function focusOf(violation: Violation): Focus<LogOperation> {
  if ('pair' in violation) {
    const flaws = {
      'duplicate entry': 'repeated',
      'reordered entries': 'misplaced',
      'unrequested key': 'unexpected',
    } as const
    return { wrong: violation.read.poll, flaw: flaws[violation.kind], value: violation.pair[1] }
  }
  const { entry, kind } = violation
  const { value } = entry
  if ('read' in violation) return { wrong: violation.read.poll, flaw: 'missing', value, source: sourceOf(entry) }
  if ('write' in violation) {
    const { write } = violation
    return { wrong: entry.poll ?? sourceOf(entry), flaw: 'unexpected', value, ...(write && { source: write }) }
  }
  if (kind !== 'divergence' && kind !== 'duplicate entry') return { wrong: sourceOf(entry), flaw: 'misplaced', value }
  const [first, second] = inOrderOfResponses(violation)
  const flaw = kind === 'divergence' ? 'outdated' : 'repeated'
  return { wrong: sourceOf(second), flaw, value: first.value, source: sourceOf(first) }
}

export function sentenceOf(violation: Violation, key: string, at: At): string {
  const ofKey = key === '' ? '' : ` of key ${key}`
  const shown = (entry: Entry, source = sourceOf(entry)) => {
    const what = `${valueText(entry.value)} at position ${entry.position}${ofKey}`
    const { node } = source.input
    const [client, when] = [`c${source.process}`, at(source.return)]
    if (source.input.kind === 'poll') return `${client} received ${what}${node ? ` from ${node}` : ''} ${when}`
    return node
      ? `${node} acknowledged ${what} to ${client} ${when}`
      : `${client} got the acknowledgement of ${what} ${when}`
  }
  if ('pair' in violation) {
    const { kind, read, pair, previous } = violation
    if (kind === 'unrequested key')
      return `${readText(read, '')} did not ask for key ${key}, but returned its position ${pair[0]} ${at(read.poll.return)}.`
    const start = `${readText(read, ofKey)} returned position ${pair[0]}`
    if (kind === 'duplicate entry') return `${start} twice ${at(read.poll.return)}.`
    const fault = previous === undefined ? ', which lies before its start,' : ` after position ${previous[0]}`
    return `${start}${fault} ${at(read.poll.return)}.`
  }
  const { entry } = violation
  switch (violation.kind) {
    case 'phantom entry': {
      const { write } = violation
      const never =
        entry.value === null ? 'no delete that had begun can have made it' : 'no client wrote that value there'
      const why = write === undefined ? never : `c${write.process} began that ${write.input.f} only ${at(write.call)}`
      return `${shown(entry, entry.poll)}. But ${why}.`
    }
    case 'aborted read': {
      const { input, process, return: end } = violation.write
      return `${shown(entry)}. But the ${input.f} by c${process} failed ${at(end)}.`
    }
    case 'lost write':
    case 'skipped entry': {
      const { kind, read } = violation
      const end = kind === 'lost write' ? ' No final read returned it.' : ''
      return `${shown(entry)}. ${readText(read, '')} ${insteadOf(entry, read)} ${at(read.poll.return)}.${end}`
    }
    case 'divergence':
    case 'duplicate entry': {
      const [first, second] = inOrderOfResponses(violation)
      return `${shown(first)}. ${shown(second)}.`
    }
    case 'reordered writes':
    case 'order against real time': {
      const { input, process, call } = sourceOf(entry)
      const later = `the ${input.f} that c${process} began ${at(call)}`
      return `${shown(violation.other)}. But ${later} got the lower position ${entry.position}.`
    }
    case 'unseen tail': {
      const { read, since } = violation
      const waited = `The final reads had waited for it since the one that began ${at(since.poll.call)}`
      const still = `${readText(read, '')} still returned nothing ${at(read.poll.return)}`
      return `${shown(entry)}. ${still}. ${waited}, so it is lost or very late.`
    }
  }
}

function inOrderOfResponses({ entry, other }: { readonly entry: Entry; readonly other: Entry }): [Entry, Entry] {
  return sourceOf(other).return < sourceOf(entry).return ? [other, entry] : [entry, other]
}

/** An acknowledgement is the better proof that an entry exists. */
function sourceOf(entry: Entry): LogOperation {
  return entry.write ?? witnessOf(entry)
}

function readText({ poll, from }: Read, ofKey: string): string {
  const { f, node } = poll.input
  return `c${poll.process}'s ${f}${ofKey}${from === null ? '' : ` from position ${from}`}${node ? ` on ${node}` : ''}`
}

/** What a read returned in place of an entry. */
function insteadOf({ position }: Entry, { pairs, removedBefore = position }: Read): string {
  if (position < removedBefore) return `had already reported all entries before position ${removedBefore} as removed`
  const sorted = pairs.toSorted((a, b) => a[0] - b[0])
  const [before, next] = [sorted.findLast((pair) => pair[0] < position), sorted.find((pair) => pair[0] >= position)]
  if (next?.[0] === position) return `returned ${valueText(next[1])} at that position`
  return before === undefined
    ? `began with position ${next?.[0]}`
    : `returned positions ${before[0]} and ${next?.[0]} without it`
}

function valueText(value: LogValue): string {
  return value === null ? 'a delete' : `the value ${JSON.stringify(value)}`
}

export function describeOperation(input: LogInput, output: LogOutput | undefined): string {
  if (input.kind === 'unchecked') return input.f
  const words =
    input.kind === 'write'
      ? [input.key, input.value === null ? '' : JSON.stringify(input.value)]
      : [input.from.map(([key, from]) => (from === null ? key : `${key} from ${from}`.trim())).join(', ')]
  const call = [input.f, ...words].filter((word) => word !== '').join(' ')
  if (output === undefined || output === 'failed') return `${call} -> ${output ?? '?'}`
  if (output === null) return `${call} -> nothing removed`
  if (typeof output === 'number') return `${call} -> position ${output}`
  const filled = output.filter(({ pairs, removedBefore }) => pairs.length > 0 || removedBefore !== undefined)
  const batches = filled.map((batch) => (output.length > 1 ? `${batch.key} ${batchText(batch)}` : batchText(batch)))
  return `${call} -> ${batches.join('; ') || 'nothing'}`
}

const maxPairsShown = 6

function batchText({ pairs, removedBefore }: Batch): string {
  const list = (some: readonly Pair[]) => some.map((pair) => JSON.stringify(pair)).join(' ')
  const entries =
    pairs.length <= maxPairsShown
      ? list(pairs)
      : `${list(pairs.slice(0, 3))} … ${list(pairs.slice(-2))} (${pairs.length} entries)`
  return removedBefore === undefined ? entries : `removed before ${removedBefore} ${entries}`.trim()
}
