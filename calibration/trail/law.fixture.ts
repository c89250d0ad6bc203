/** Compares each cell and row of a trail with what the witness has seen. A `?` claims nothing, and is always right. */
import { isDeepStrictEqual } from 'node:util'
import { simulatedLines } from '../../controller/run/judge/log-errors.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import type { Clues } from '../../results/store/clues.ts'
import type {
  Cell,
  Copy,
  ListedFault,
  MessageRow,
  RequestSubject,
  Row,
  ValueSubject,
  View,
} from '../../results/store/trail.ts'
import { acceptedBy, appendOf, bodyOf, countIn, logsIn, type Sought } from './formats.fixture.ts'
import type { Seen, Step, Witnessed } from './witness.fixture.ts'

/** Returns the false statements of a view. `sought` is the value of its trail. */
export function falsehoodsIn(view: View, sought: Sought, seen: Witnessed): string[] {
  const rows = view.rows.filter((row) => !isTrueRow(row, sought, seen))
  const isOrdered = view.rows.every(({ timeUs }, at) => timeUs >= (view.rows[at - 1]?.timeUs ?? timeUs))
  const isTrueHeading =
    view.type === 'request' ? isTrueRequest(view, seen) : view.type !== 'value' || isTrueWrite(view, sought, seen)
  return [
    ...rows.map((row) => JSON.stringify({ ...row, stack: undefined })),
    ...(isOrdered ? [] : ['the rows are out of order']),
    ...(isTrueHeading ? [] : [JSON.stringify({ ...view, rows: undefined, copies: undefined })]),
    ...(view.type === 'value' ? view.copies.flatMap((copy) => falseCells(copy, view, sought, seen)) : []),
  ]
}

/** Returns the deaths, restarts, disk hits and changes of members between the rows that the trail neither shows nor counts. */
export function gapsIn({ trail = [] }: Clues, { run }: Witnessed): string[] {
  const rows = trail.flatMap((view) => view.rows)
  const [first] = trail
  const timesUs = rows.map(({ timeUs }) => timeUs)
  const events = run.events
    .filter(({ timeUs }) => Math.min(...timesUs) < timeUs && timeUs < Math.max(...timesUs))
    .flatMap((event) => {
      const hasLostNothing =
        event.type === 'disk-hit' &&
        event.effect === 'power-cut' &&
        (event.keptBytes ?? 0) >= (event.askedBytes ?? Infinity)
      const isOfLife = ['node-dead', 'node-started', 'disk-hit', 'member'].includes(event.type)
      return isOfLife && !hasLostNothing && 'node' in event && event.timeUs > 0 ? event : []
    })
    .filter(({ node }) => first?.type !== 'crash' || !first.isAtStart || node === first.node)
  const typeOf = (row: Row): string =>
    row.type === 'event' ? row.event.type : row.type === 'start' ? 'node-started' : row.type
  const kinds: Record<string, string> = {
    'node-dead': 'death',
    'node-started': 'restart',
    'disk-hit': 'hit',
    member: 'member',
  }
  const interludes = trail.flatMap((view) => (view.type === 'between' ? view.interludes : []))
  const missing = events.filter(
    ({ node, timeUs, type }) => !rows.some((row) => row.node === node && row.timeUs === timeUs && typeOf(row) === type),
  )
  return [...Map.groupBy(missing, ({ node, type }) => `${node} ${kinds[type]}`)].flatMap(([kind, same]) =>
    interludes.some(({ count, node, type }) => `${node} ${type}` === kind && count >= same.length)
      ? []
      : same.map((event) => JSON.stringify(event)),
  )
}

/** Returns the lines of the list of faults that the evidence refutes. */
export function falseFaultsIn({ faults: list }: Clues, { run }: Witnessed): string[] {
  if (list === undefined) return []
  const { faults, toUs, total } = list
  const begun = run.evidence.filter(({ beganUs = Infinity }) => beganUs <= toUs)
  const isListed = (fault: ListedFault, { beganUs, endedUs = Infinity, planned, resolved }: FaultEvidence): boolean =>
    fault.name === planned.fault &&
    fault.fromUs === beganUs &&
    fault.target === resolved?.text &&
    (fault.toUs === undefined ? endedUs > toUs : fault.toUs === endedUs)
  return [
    ...faults.filter((fault) => !begun.some((each) => isListed(fault, each))),
    ...(total < faults.length || total > begun.length ? [{ total }] : []),
  ].map((each) => JSON.stringify(each))
}

/** When something has certainly happened, and further times that a cell may name. */
interface Truth {
  readonly timesUs: readonly number[]
  readonly alsoUs?: readonly number[]
}

function falseCells(copy: Copy, view: ValueSubject, sought: Sought, seen: Witnessed): string[] {
  const { node, files } = copy
  const { toUs } = view
  const truths = Object.entries(truthsOf(copy, view, sought, seen)) as [keyof ReturnType<typeof truthsOf>, Truth][]
  const isTrue = (cell: Cell | 'client' | undefined, { timesUs, alsoUs = [] }: Truth): boolean => {
    if (cell === undefined || cell === 'unknown') return true
    if (cell === 'client') return requestsOf(node, sought, seen).some(({ readUs }) => readUs <= toUs)
    const firstUs = Math.min(...timesUs)
    if (cell === 'never') return firstUs >= toUs
    const { timeUs, messageId } = cell
    const isOpened = messageId === undefined || withId(messageId, seen).some((each) => timeAt(node, each) === timeUs)
    return isOpened && timeUs <= toUs && (timeUs === firstUs || alsoUs.includes(timeUs))
  }
  const holdings = statesAt(node, toUs, seen).map((state) =>
    [...state].map(([path, text]) => ({ path, times: countIn(text, sought) })).filter(({ times }) => times > 0),
  )
  const listed = (all: readonly object[]): string =>
    all
      .map((each) => JSON.stringify(each))
      .sort()
      .join()
  const wrong = truths
    .filter(([column, truth]) => !isTrue(copy[column], truth))
    .map(([column, { timesUs }]) => `${column} ${JSON.stringify(copy[column])}, but first at ${Math.min(...timesUs)}`)
  if (typeof files === 'object' && !holdings.map(listed).includes(listed(files)))
    wrong.push(`files ${listed(files)}, but has ${listed(holdings[0] ?? [])}`)
  return wrong.map((text) => `${sought.key}=${sought.value} until ${toUs}: ${node} ${text}`)
}

function truthsOf({ node, received }: Copy, { entries: [entry] }: ValueSubject, sought: Sought, seen: Witnessed) {
  const has = (text: string): boolean => countIn(text, sought) > 0
  const own = seen.messages.filter((each) => isBetweenNodes(each) && (each.from === node || each.to === node))
  const timesOf = (messages: readonly Seen[]): number[] => messages.map((each) => timeAt(node, each))
  const carriers = own.filter(({ to, json }) => to === node && has(json))
  const first = (type: Step['type']): Truth => ({
    timesUs: [
      seen.steps.find((each) => each.node === node && each.type === type && has(each.text))?.timeUs ?? Infinity,
    ],
  })
  const hadEntry = entry && logsIn(seen.messages, entry)
  const inLog = (indexOf: (each: Seen) => number, leader: 'from' | 'to'): Truth => {
    const covering = own.filter((each) => entry && indexOf(each) >= entry.index)
    return { timesUs: timesOf(covering.filter((each) => hadEntry?.(each[leader], bodyOf(each).term))) }
  }
  const sinceUs =
    typeof received === 'object'
      ? received.timeUs
      : Math.min(...timesOf([...carriers, ...requestsOf(node, sought, seen)]))
  const deaths = seen.run.events.filter(
    (each) => each.type === 'node-dead' && each.node === node && each.timeUs >= sinceUs,
  )
  return {
    // A follower may have seen the value before, in a request that it has refused or passed on.
    received: {
      timesUs: timesOf(carriers),
      alsoUs: [Math.min(...timesOf(carriers.filter((each) => bodyOf(each).term)))],
    },
    written: first('write'),
    synced: first('sync'),
    confirmed: inLog((each) => (each.from === node ? acceptedBy(each) : -1), 'to'),
    sawCommit: inLog((each) => appendOf(each)?.commit ?? -1, 'from'),
    died: { timesUs: deaths.map(({ timeUs }) => timeUs) },
  }
}

function isTrueWrite({ entries, leader, toUs, write }: ValueSubject, sought: Sought, seen: Witnessed): boolean {
  const sent = seen.messages
    .filter(({ json, sentUs }) => sentUs <= toUs && countIn(json, sought) > 0)
    .flatMap((message) => (appendOf(message)?.entries ?? []).map((entry) => ({ entry, from: message.from })))
    .filter(({ entry }) => countIn(JSON.stringify(entry), sought) > 0)
  const areEntries = entries.every(({ index, term }) =>
    sent.some(({ entry }) => entry.index === index && entry.term === term),
  )
  const isResponse = seen.messages.some(
    ({ from, request, sentUs }) =>
      from === write.node && sentUs === write.timeUs && request && asksFor(request, sought),
  )
  const isOfClient = seen.run.history.some(({ key, timeUs }) => key === sought.key && timeUs === write.timeUs)
  return areEntries && (leader === undefined || leader === sent[0]?.from) && (isResponse || isOfClient)
}

function isTrueRequest(
  { node, forwarder, fromUs, toUs, isOfClient, traffic }: RequestSubject,
  seen: Witnessed,
): boolean {
  const reply = seen.messages.find(
    ({ from, to, request, sentUs }) =>
      from === node && to === (forwarder ?? 'clients') && request?.readUs === fromUs && sentUs === toUs,
  )
  const isInHistory = [fromUs, toUs].every((us) => seen.run.history.some(({ timeUs }) => timeUs === us))
  // The witness does not order the events of one microsecond.
  const isCount = (count: number, end: 'from' | 'to'): boolean => {
    const own = seen.messages.filter(
      (each) => isBetweenNodes(each) && each[end] === node && each !== reply && each !== reply?.request,
    )
    const timesUs = own.map((each) => timeAt(node, each)).filter((us) => fromUs <= us && us <= toUs)
    return timesUs.filter((us) => fromUs < us && us < toUs).length <= count && count <= timesUs.length
  }
  return (
    (isOfClient ? isInHistory : reply !== undefined) &&
    (!traffic || (isCount(traffic.sent, 'from') && isCount(traffic.received, 'to')))
  )
}

function isTrueRow(row: Row, sought: Sought, seen: Witnessed): boolean {
  const { node, timeUs } = row
  const steps = seen.steps.filter((step) => step.node === node && step.timeUs === timeUs)
  const before = (step: Step): Step['files'] =>
    seen.steps.slice(0, seen.steps.indexOf(step)).findLast((each) => each.node === node)?.files ?? new Map()
  const holds = (files: Step['files']): boolean => [...files.values()].some((text) => countIn(text, sought) > 0)
  const fitsRemoval = (step: Step): boolean => !('removesValue' in row) || (holds(before(step)) && !holds(step.files))
  const events = seen.run.events.filter((event) => 'node' in event && event.node === node && event.timeUs <= timeUs)
  switch (row.type) {
    case 'sent':
    case 'received':
      return withId(row.messageId, seen).some((message) => isTrueMessage(row, message, sought, seen))
    case 'response':
      return (
        seen.messages.some(({ from, to, sentUs }) => from === node && to === 'clients' && sentUs === timeUs) &&
        seen.run.history.some((each) => each.type !== 'invoke' && each.timeUs === row.returnUs)
      )
    case 'event':
      return events.some((event) => event.type === row.event.type && event.timeUs === timeUs)
    case 'disk-hit':
      return events.some((event) => isDeepStrictEqual({ ...event, stack: row.stack }, { stack: undefined, ...row }))
    case 'log':
      return [...simulatedLines(seen.run.logs)].some((line) => line.node === node && line.timeUs === timeUs)
    case 'call':
      // A failed call leaves no trace in the files.
      if (row.call === 'error')
        return events.findLast(({ type }) => type === 'disk-broken' || type === 'disk-healed')?.type === 'disk-broken'
      return steps.some((step) => {
        const content = step.files.get(row.path)
        const isWritten = row.size === step.text.length && content?.startsWith(step.text, row.offset)
        const fits = row.call === 'write' ? isWritten : row.call !== 'truncate' || row.size === content?.length
        return step.type === row.call && step.path === row.path && fits && fitsRemoval(step)
      })
    case 'damage':
      return steps.some((step) => {
        const [was, is] = [before(step).get(row.path), step.files.get(row.path)]
        return (
          step.type === 'damage' &&
          was !== is &&
          was?.length === row.sizeBefore &&
          is?.length === row.size &&
          fitsRemoval(step)
        )
      })
    case 'start':
      return steps.some(
        ({ type, files }) =>
          type === 'start' &&
          row.files.every(
            ({ path, size, times }) =>
              files.get(path)?.length === size &&
              (times === undefined || times === countIn(files.get(path) ?? '', sought)),
          ),
      )
    default:
      return false
  }
}

function isTrueMessage(row: Row & MessageRow, message: Seen, sought: Sought, seen: Witnessed): boolean {
  const { type, node, peer, timeUs, peerUs = Infinity, answers, remark } = row
  const { from, to, sentUs, readUs, request } = message
  const told = type === 'sent' ? [node, peer, timeUs, peerUs] : [peer, node, peerUs, timeUs]
  if (String(told) !== String([from, to, sentUs, readUs]) || (answers && answers.sentUs !== request?.sentUs))
    return false
  switch (remark?.type) {
    case 'first-of-term':
      return !seen.messages.some(
        (each) => each.from === from && each.sentUs < sentUs && appendOf(each)?.term === bodyOf(message).term,
      )
    case 'of-earlier-process':
      return seen.run.events.some(
        (each) => each.type === 'node-started' && each.node === from && sentUs <= each.timeUs && each.timeUs <= timeUs,
      )
    case 'other-entry':
      return (appendOf(message)?.entries ?? []).some(
        ({ index, term }) => index === remark.entry.index && term === remark.entry.term,
      )
    case 'has-value':
      return countIn(message.json, sought) === remark.times
    case 'repeated':
      return seen.messages.some((each) => each.from === from && each.to === to && each.sentUs === remark.untilUs)
    default:
      return true
  }
}

/** The messages that equal the stored one with this id. Empty if the report could not open it. */
function withId(messageId: number, { messages, run }: Witnessed): Seen[] {
  const stored = run.messages?.find(({ id }) => id === messageId)
  return messages.filter(
    ({ from, to, sentUs, json }) =>
      sentUs === stored?.sentUs &&
      from === stored.from &&
      to === stored.to &&
      (stored.isAbridged || json === JSON.stringify(stored.body)),
  )
}

/** The files of a node right before this microsecond, and after each step in it. */
function statesAt(node: string, timeUs: number, { steps }: Witnessed): Step['files'][] {
  const own = steps.filter((step) => step.node === node && step.timeUs <= timeUs)
  return own.slice(own.findLastIndex((step) => step.timeUs < timeUs)).map(({ files }) => files)
}

function requestsOf(node: string, sought: Sought, { messages }: Witnessed): Seen[] {
  return messages.filter((each) => each.from === 'clients' && each.to === node && asksFor(each, sought))
}

/** The built-in store has the key in the path. */
function asksFor({ json }: Seen, sought: Sought): boolean {
  const { path, body } = JSON.parse(json || '{}')
  return path
    ? path.split('/')[2] === sought.key && (body?.to ?? body?.value) === sought.value
    : countIn(json, sought) > 0
}

const isBetweenNodes = ({ from, to }: Seen): boolean => from !== 'clients' && to !== 'clients'
const timeAt = (node: string, { from, sentUs, readUs }: Seen): number => (from === node ? sentUs : readUs)
