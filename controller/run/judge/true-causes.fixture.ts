/**
 * Checks the sentences of a cause against the records of a simulated run. It reads only the sentences, and shares no code
 * with `results/analysis/origin/`, so that a mistake there does not recur here.
 */

import { type Matched, matched } from 'porcupine-ts/formats'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import type { Failure } from '../../../results/store/failure.ts'
import type { SimulatedRun } from '../simulate/simulate.ts'

export type Records = Pick<SimulatedRun, 'events' | 'evidence' | 'history' | 'nodes' | 'outcome'>

/** Returns the sentences that are false, or of a form that is not known here. */
export function falseSentences(why: string, { anomaly, timesUs }: Failure, run: Records): string[] {
  const { invariant } = outcomeJson(run.outcome)
  const responses = (anomaly?.core ?? []).flatMap(({ node = '', returnUs: us }) => (us ? { node, us } : []))
  const failedUs = anomaly === undefined ? (timesUs[0] ?? Infinity) : Math.max(...responses.map(({ us }) => us))
  const reader: Reader = {
    run,
    key: anomaly?.key,
    responses,
    failedUs,
    subjects: responses,
    fromUs: 0,
    toUs: 0,
  }
  // The sentence of an invariant is quoted, and may have several parts.
  const sentences = why.replace(invariant?.sentence ?? '\0', 'it').split(/(?<=\.) (?=[A-Zn])/)
  return sentences.filter((sentence) => sentence !== '' && !isTrue(sentence.replace(/\.$/, ''), reader))
}

/** Whether each node that gave a response of the example was the leader at that moment, as far as it had reported. */
export function isOnlyAtLeaders({ anomaly }: Failure, run: Records): boolean {
  const reads = (anomaly?.core ?? []).filter(({ f }, at) => f === 'read' && (anomaly?.mentioned?.includes(at) ?? true))
  return reads.every(({ node = '', returnUs: us = 0 }) => termLedAt(run, { node, us }) !== undefined)
}

interface Moment {
  readonly node: string
  readonly us: number
}

interface Reader {
  readonly run: Records
  readonly key: string | undefined
  readonly responses: readonly Moment[]
  readonly failedUs: number
  /** The responses that the previous sentence may be about. */
  subjects: readonly Moment[]
  /** When the value of the last loss was last asked for or written, and when it was first missing. */
  fromUs: number
  toUs: number
}

function isTrue(clause: string, reader: Reader): boolean {
  const [, plain = clause, node] = /^((?:When )?(n\d+) .+) and had last been seen as leader$/.exec(clause) ?? []
  if (node && !about(reader, node, (at) => termLedAt(reader.run, at) !== undefined)) return false
  return forms.some(([form, check]) => {
    const found = new RegExp(`^${expanded(form)}$`, 'i').exec(plain)
    return found !== null && check(found.slice(1), reader)
  })
}

function expanded(form: string): string {
  return form
    .replaceAll('SUBJECT', '(?:When )?NODE(?: (?:served|acknowledged) [^,]+, it)?')
    .replaceAll('RESPONSE', 'NODE (?:served|acknowledged) (?:this \\S+|T\\d+|the \\S+ at \\S+ s),?')
    .replaceAll('CUT', '(isolated|partitioned from [n\\d, ]+?)')
    .replaceAll('NODE', '(n\\d+)')
    .replaceAll('TIME', '(-?[\\d.]+) s')
    .replaceAll('SPAN', '(\\d+ min(?: \\d+ s)?|[\\d.]+ [µm]?s|just)')
}

/** How late a change of role may be recorded. */
const pollUs = 251_000

type Check = (parts: readonly string[], reader: Reader) => boolean

const forms: readonly (readonly [string, Check])[] = [
  ['It is unknown whether NODE passed the read on', ([node], r) => about(r, node, () => true)],
  ['The run had no faults', (_, { run }) => run.evidence.length === 0],
  [
    'No fault had begun yet',
    (_, r) => r.run.evidence.every(({ beganUs = Infinity }) => beganUs >= (r.toUs || r.failedUs)),
  ],
  [
    'The first Raft invariant broke at TIME: it',
    ([time], reader) => {
      const { timeUs = Number.NaN } = outcomeJson(reader.run.outcome).invariant ?? {}
      return isAt(time, timeUs) && usOf(time) <= reader.failedUs + 500
    },
  ],
  [
    'Term (\\d+) had two leaders, NODE by TIME and NODE by TIME',
    ([term, a, aTime, b, bTime], { run, failedUs }) =>
      a !== b &&
      isElection(run, [a, term, aTime]) &&
      isElection(run, [b, term, bTime]) &&
      usOf(bTime) <= failedUs + pollUs,
  ],
  [
    'SUBJECT had been CUT for SPAN( and still acted as leader)?',
    ([node, cut, span, leads], r) =>
      about(r, node, (at) => isCut(r.run, at, cut) && began(r.run, at, span) && (!leads || isSoleLeader(r.run, at))),
  ],
  [
    'SUBJECT was CUT just as it responded( and still acted as leader)?',
    ([node, cut, leads], r) =>
      about(r, node, (at) => isCut(r.run, at, cut) && began(r.run, at, 'just') && (!leads || isSoleLeader(r.run, at))),
  ],
  ['SUBJECT still acted as leader', ([node], r) => about(r, node, (at) => isSoleLeader(r.run, at))],
  ['SUBJECT was not the leader', ([node], r) => about(r, node, (at) => termLedAt(r.run, at) === undefined)],
  [
    'NODE had (?:taken over|been leader for) at least SPAN(?: earlier)?',
    ([node = '', span], { run, subjects }) => subjects.some((at) => tookOver(run, at, node, span)),
  ],
  [
    'RESPONSE at least SPAN after NODE had taken over as leader',
    ([node, span, other = ''], r) => about(r, node, (at) => tookOver(r.run, at, other, span)),
  ],
  [
    'RESPONSE although it had stepped down by TIME, while that request was open',
    ([node, time], { run }) =>
      roles(run).some((each) => each.node === node && each.role !== 'leader' && isAt(time, each.us)) &&
      matched(run.history).some(
        ({ invocation, completion }) =>
          completion?.type === 'ok' &&
          completion.node === node &&
          invocation.timeUs < usOf(time) + 500 &&
          usOf(time) - 500 <= completion.timeUs,
      ),
  ],
  ['The value was (?:acknowledged|last read|last seen) via NODE at TIME, and first missing via NODE at TIME', isLoss],
  [
    '(?:In between|During or between these operations), (.+?) died \\(.+\\)',
    ([nodes = ''], { run, fromUs, toUs }) =>
      nodes
        .split(/, | and /)
        .every((node) =>
          run.events.some(
            (each) => each.type === 'node-dead' && each.node === node && fromUs <= each.timeUs && each.timeUs <= toUs,
          ),
        ),
  ],
  ['The value that the later response lacked was seen again via NODE at TIME', isSeenAgain],
  [
    'The value was seen again via NODE at TIME, but went missing via NODE at TIME',
    (parts, reader) => usOf(parts[1]) >= reader.failedUs - 500 && isLoss(parts, { ...reader, failedUs: Infinity }),
  ],
  [
    'The last write before this stall succeeded at TIME',
    ([time], { run: { history, outcome } }) => {
      const check = outcome.examinations?.find(({ absences }) => absences.some(({ servedBy }) => !servedBy))
      const untilUs = check?.absences.at(-1)?.toUs ?? 0
      const last = history.findLast(({ f, type, timeUs }) => type === 'ok' && f !== 'read' && timeUs < untilUs)
      return isAt(time, last?.timeUs ?? Number.NaN) && usOf(time) < (check?.fromUs ?? 0)
    },
  ],
  [
    'NODE had been removed SPAN earlier',
    ([node, span], { run, responses, failedUs, toUs }) => {
      const moments = [...responses.map(({ us }) => us), failedUs, toUs]
      return run.events.some(
        (each) =>
          each.type === 'member' &&
          each.node === node &&
          ['removed', 'wiped'].includes(each.state) &&
          moments.some((us) => isSpan(span, us - each.timeUs)),
      )
    },
  ],
  [
    'No operation succeeded after TIME, for the last SPAN of the run',
    ([time, span], { run: { history, events } }) => {
      const lastUs = history.findLast(({ type }) => type === 'ok')?.timeUs ?? Number.NaN
      return (
        isAt(time, lastUs) && isSpan(span, Math.max(history.at(-1)?.timeUs ?? 0, events.at(-1)?.timeUs ?? 0) - lastUs)
      )
    },
  ],
  [
    'Some other requests still succeeded at TIME',
    ([time], { run: { history } }) => isAt(time, history.findLast(({ type }) => type === 'ok')?.timeUs ?? Number.NaN),
  ],
  [
    'There was no leader after TIME',
    ([time], { run }) =>
      [usOf(time) + 501, ...roles(run).map(({ us }) => us + 1)].every(
        (us) => us <= usOf(time) + 500 || nodesOf(run).every((node) => termLedAt(run, { node, us }) === undefined),
      ),
  ],
  [
    '(\\d+) of (\\d+) nodes? could not serve: (.+)',
    ([count, all, text = ''], r) => {
      const parts = text.split(', and ').map((part) => part.split(/(?<=^n\d+) /))
      const fits = parts.length === Number(count) && Number(all) <= nodesOf(r.run).length
      return fits && parts.every(([node = '', state = '']) => isLastReport([node, state], r))
    },
  ],
  [
    '(?:The last operation at )?([n\\d, ]+) ((?:reported|last|ended with) .+)',
    ([nodes = '', text = ''], r) => nodes.split(', ').every((node) => isLastReport([node, text], r)),
  ],
]

/** The first operation must show a value that the second one lacks, and that no later operation shows again. */
function isLoss([hadNode, hadTime, node, time]: readonly string[], reader: Reader): boolean {
  const { history } = reader.run
  const all = matched(history).filter(
    ({ invocation, completion }) => completion?.type === 'ok' && invocation.key === reader.key,
  )
  const at = (name: string | undefined, when: string | undefined): Matched[] =>
    all.filter(
      ({ invocation, completion }) =>
        (completion?.node ?? invocation.node) === name && isAt(when, endOf({ invocation, completion })),
    )
  const shown = ({ completion }: Matched): string[] => wordsIn(completion?.output)
  return at(hadNode, hadTime).some((had) =>
    at(node, time).some((lacked) => {
      const later = all.filter(({ invocation }) => invocation.timeUs > endOf(had))
      const sentAgain = history.filter(({ type, timeUs }) => type === 'invoke' && timeUs > endOf(had))
      const isGone = (word: string): boolean =>
        !shown(lacked).includes(word) &&
        (later.every((each) => !shown(each).includes(word)) ||
          sentAgain.some(({ value }) => wordsIn(value).includes(word)))
      reader.fromUs = had.invocation.timeUs
      reader.toUs = endOf(lacked)
      const hadWords = had.invocation.f === 'delete' ? ['null'] : [...shown(had), ...wordsIn(had.invocation.value)]
      return later.includes(lacked) && reader.toUs <= reader.failedUs && hadWords.some(isGone)
    }),
  )
}

/** The operation must begin after a response of the example, and show a value which that response lacks. */
function isSeenAgain([node, time]: readonly string[], { run, key, responses }: Reader): boolean {
  const all = matched(run.history).filter(
    ({ invocation, completion }) => completion?.type === 'ok' && invocation.key === key,
  )
  const shown = ({ invocation, completion }: Matched): string[] =>
    wordsIn([completion?.output, invocation.f === 'cas' ? invocation.value : []])
  const example = all.filter((each) => responses.some(({ us }) => us === endOf(each)))
  return all
    .filter((each) => (each.completion?.node ?? each.invocation.node) === node && isAt(time, endOf(each)))
    .some((again) =>
      example.some(
        (lacking) =>
          endOf(lacking) < again.invocation.timeUs &&
          shown(again).some((word) => !wordsIn(lacking.completion?.output).includes(word)),
      ),
    )
}

/** The values in a request or response, without versions. */
function wordsIn(value: unknown): string[] {
  if (typeof value === 'string') return value.trim().split(' ')
  if (typeof value !== 'object' || value === null) return value === undefined ? [] : [String(value)]
  return Object.entries(value).flatMap(([name, each]) => (['version', 'swapped'].includes(name) ? [] : wordsIn(each)))
}

function isLastReport([node, text = '']: readonly string[], { run }: Reader): boolean {
  const status = run.nodes.find((each) => each.node === node)
  const role = roles(run).findLast((each) => each.node === node)
  const last = matched(run.history).findLast(
    ({ invocation, completion }) => completion && (completion.node ?? invocation.node) === node,
  )
  const at = (us = Number.NaN): string => `${(us / 1e6).toFixed(3)} s`
  const { type, error, timeUs } = last?.completion ?? {}
  const [deathsUs, startUs] = [eventsOf(run, node, 'node-dead'), eventsOf(run, node, 'node-started').at(-1) ?? 0]
  const truths = [
    `reported ${status?.role} in term ${status?.term}, with ${status?.applied} of ${status?.commit} committed entries applied`,
    `reported ${status?.role}, with ${status?.applied} of ${status?.commit} committed entries applied`,
    `last reported ${role?.role} in term ${role?.term} at ${at(role?.us)}`,
    `last reported ${role?.role} at ${at(role?.us)}`,
    `had been dead since ${at(deathsUs.find((us) => us > startUs) ?? deathsUs.at(-1))}`,
    type === 'ok' ? `last served an operation at ${at(timeUs)}` : `ended with "${error}"`,
  ]
  return text.split(', and ').every((part) => truths.includes(part))
}

/** Whether a claim holds for a response of this node. The next sentence is about the same response. */
function about(reader: Reader, node: string | undefined, holds: (at: Moment) => boolean): boolean {
  reader.subjects = reader.responses.filter((at) => at.node === node && holds(at))
  return reader.subjects.length > 0
}

function isCut(run: Records, { node, us }: Moment, state = ''): boolean {
  const cut = new Set<string>()
  for (const each of run.events.filter(({ timeUs }) => timeUs <= us)) {
    if (each.type === 'link-cut') cut.add(`${each.link.from}>${each.link.to}`)
    if (each.type === 'link-healed') cut.delete(`${each.link.from}>${each.link.to}`)
  }
  // A hold can stop all messages on its links.
  for (const { planned, resolved, beganUs = Infinity, endedUs = Infinity } of run.evidence)
    for (const { from, to } of planned.fault === 'hold' && beganUs <= us && us <= endedUs
      ? (resolved?.links ?? [])
      : [])
      cut.add(`${from}>${to}`)
  const wasOutside = (peer: string) => run.events.some((each) => each.type === 'member' && each.node === peer)
  const others = nodesOf(run).filter((peer) => peer !== node && !wasOutside(peer))
  const peers = state === 'isolated' ? others : state.replace('partitioned from ', '').split(', ')
  return peers.every((peer) => cut.has(`${node}>${peer}`) || cut.has(`${peer}>${node}`))
}

/** Whether a link of the node was cut this long ago, or a hold began. */
function began({ events, evidence }: Records, { node, us }: Moment, span: string | undefined): boolean {
  const ofAll = evidence.filter(({ planned }) => planned.fault === 'hold' && planned.target.pick === 'any')
  if (ofAll.some(({ beganUs }) => beganUs !== undefined && isSpan(span, us - beganUs))) return true
  return events.some(
    (each) =>
      ((each.type === 'message-held' && each.message !== 'any') ||
        (each.type === 'link-cut' && [each.link.from, each.link.to].includes(node))) &&
      isSpan(span, us - each.timeUs),
  )
}

function roles({ events }: Records): (Moment & { role: string; term: number })[] {
  return events.flatMap((each) =>
    each.type === 'trace' && each.event.type === 'role' ? [{ node: each.node, us: each.timeUs, ...each.event }] : [],
  )
}

/** The first report of each leader and term. */
function elections(run: Records): (Moment & { term: number })[] {
  return roles(run)
    .filter(({ role }) => role === 'leader')
    .filter((each, _, all) => all.find(({ node, term }) => node === each.node && term === each.term) === each)
}

function isElection(run: Records, [node, term, time]: readonly (string | undefined)[]): boolean {
  return elections(run).some((each) => each.node === node && each.term === Number(term) && isAt(time, each.us))
}

function termLedAt(run: Records, { node, us }: Moment): number | undefined {
  const last = roles(run).findLast((each) => each.node === node && each.us < us)
  const hasDied = eventsOf(run, node, 'node-dead').some((deadUs) => last && deadUs >= last.us && deadUs < us)
  return last?.role === 'leader' && !hasDied ? last.term : undefined
}

/** Whether the node led a term that had no other leader yet. */
function isSoleLeader(run: Records, at: Moment): boolean {
  const term = termLedAt(run, at)
  return (
    term !== undefined && !elections(run).some((each) => each.node !== at.node && each.term === term && each.us < at.us)
  )
}

/** Whether another node had been elected this long before, in a later term. */
function tookOver(run: Records, at: Moment, node: string, span: string | undefined): boolean {
  const own = termLedAt(run, at)
  // Only a node that still leads is said to be replaced by a leader that is gone.
  const isCurrent = (term: number): boolean => own !== undefined || term === termLedAt(run, { node, us: at.us })
  return elections(run).some(
    (each) => each.node === node && each.term > (own ?? 0) && isCurrent(each.term) && isSpan(span, at.us - each.us),
  )
}

function eventsOf({ events }: Records, node: string | undefined, type: SystemEvent['type']): number[] {
  return events.filter((each) => each.type === type && 'node' in each && each.node === node).map(({ timeUs }) => timeUs)
}

function nodesOf({ events }: Records): string[] {
  return [...new Set(events.flatMap((each) => (each.type === 'node-started' ? each.node : [])))]
}

function endOf({ completion }: Matched): number {
  return completion?.timeUs ?? Infinity
}

function usOf(seconds: string | undefined): number {
  return Number(seconds) * 1e6
}

function isAt(seconds: string | undefined, us: number): boolean {
  return Math.abs(usOf(seconds) - us) <= 501
}

/** Spans have three digits. */
function isSpan(span: string | undefined, us: number): boolean {
  if (span === 'just') return us >= 0 && us < 1000
  const [value, unit, seconds = 0] = span?.split(' ') ?? []
  if (unit === 'min') return Math.abs((60 * Number(value) + Number(seconds)) * 1e6 - us) <= 1e6
  const said = Number(value) * (unit === 's' ? 1e6 : unit === 'ms' ? 1e3 : 1)
  return Math.abs(said - us) <= said * 0.0051
}
