/**
 * Compares the sentences of a failure with the records of its run. It reads the text, as a user does, so a right fact in
 * wrong words is a falsehood too. The rows of a trail have their own law.
 */
import type { DiskStep, TapedMessage } from '../../cluster/interfaces/tape.ts'
import { simulatedLines } from '../../controller/run/judge/log-errors.ts'
import type { SimulatedRun } from '../../controller/run/simulate/simulate-here.ts'
import { RunWire } from '../../controller/run/wire.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { moment } from '../../results/format/figures.ts'
import { whenOf } from '../../results/headline/failure-list.ts'
import { headlineOf } from '../../results/headline/headline.ts'
import { shownAt } from '../../results/headline/moments.ts'
import { trailLines } from '../../results/headline/trail.ts'
import type { Failure } from '../../results/store/outcome.ts'
import { Witness } from './witness.fixture.ts'

export interface Recorded {
  readonly run: SimulatedRun
  readonly messages: readonly TapedMessage[]
  readonly disk: readonly DiskStep[]
  /** Each moment of the run that has a record, with the nodes of that record. */
  readonly moments: readonly { readonly timeUs: number; readonly nodes: readonly unknown[] }[]
}

export async function recorded(plan: Plan): Promise<Recorded> {
  const witness = new Witness()
  const tapes: ReturnType<RunWire['tape']>[] = []
  witness.after(RunWire.prototype, 'tape', (_wire, _given, tape) => tapes.push(tape))
  const { run } = await witness.simulate(plan)
  const { disk = [], messages = [] } = tapes[0]?.() ?? {}
  const { examinations = [] } = run.outcome
  const periods = examinations.flatMap((each) => [each, ...each.absences, ...(each.idle ? [each.idle] : [])])
  const moments = [
    ...[...run.history, ...simulatedLines(run.logs)].map(({ node, timeUs }) => ({ timeUs, nodes: [node] })),
    ...run.events.map((each) => ({ timeUs: each.timeUs, nodes: ['node' in each && each.node] })),
    ...disk.map(({ at: { timeUs }, node }) => ({ timeUs, nodes: [node] })),
    ...messages.flatMap(({ from, received, sent, to }) =>
      [sent, received ?? sent].map(({ timeUs }) => ({ timeUs, nodes: [from, to] })),
    ),
    ...run.evidence.flatMap(({ beganUs, endedUs, resolved }) =>
      [beganUs, endedUs].flatMap((timeUs) => (timeUs === undefined ? [] : { timeUs, nodes: resolved?.nodes ?? [] })),
    ),
    ...periods.flatMap(({ fromUs, toUs }) => [fromUs, toUs].map((timeUs) => ({ timeUs, nodes: [] }))),
  ]
  return { run, messages, disk, moments }
}

/** The sentences of all failures of the run. */
export function sentencesOf(seen: Recorded): string[] {
  return [...new Set(seen.run.outcome.failures.flatMap((failure) => sentencesAbout(failure, seen)))]
}

/** The faults, the example, the cause, the clues, and the line about the events between the rows. */
export function sentencesAbout(failure: Failure, { run }: Recorded): string[] {
  const { cause, clues, example, faults, title, trail } = headlineOf(run.outcome, failure.id)
  const between = trailLines(trail.filter(({ type }) => type === 'between'))
  // The text after the time of an error is the store's own.
  const own = clues.map(({ text }) => text.replace(/(?<= s( \([^)]*\))?): .*/, ''))
  const parts = [example, cause, ...own, ...between].flatMap((text) =>
    text.replace(/"(\\.|[^"])*"/g, '"…"').split(/(?<=\.) |; (?!also)/),
  )
  // The text after the target of a fault is that fault's own.
  const ofFaults = faults.slice(1).map((line) => line.trim().replace(/; .*/, ''))
  // The title, the list of failures and the picture must be about one crash.
  const { timeUs, what } = shownAt(run, 0, failure.id)
  const ofCrash =
    failure.outcome === 'node-crash' ? [`${title} (${whenOf(failure)}). ${what} at ${moment(timeUs)}`] : []
  return [...ofFaults, ...parts, ...ofCrash]
}

/** Returns the parts of the sentence that the records refute, and the number of parts that were compared. */
export function judged(sentence: string, seen: Recorded): { falsehoods: string[]; claims: number } {
  const results = claims.flatMap(([pattern, isTrue]) =>
    [...sentence.matchAll(new RegExp(pattern, 'g'))].map(([text, ...parts]) => ({ text, isTrue: isTrue(parts, seen) })),
  )
  const falsehoods = results.flatMap(({ isTrue, text }) => (isTrue ? [] : `${text} (in: ${sentence})`))
  return { falsehoods, claims: results.length }
}

type Claim = readonly [pattern: string, isTrue: (parts: string[], seen: Recorded) => boolean]

const node = String.raw`\b(n\d)\b`
const nodes = String.raw`\b((?:n\d, )*n\d(?: and n\d)?)`
const time = String.raw`(-?\d+\.\d{3})\b(?: s)?(?! s)( before the clients)?`
const seconds = String.raw`(-?\d+\.\d{3})`
const number = String.raw`(\d+(?:,\d{3})*)`
/** Up to the next node, time or clause. */
const words = String.raw`(?:(?!\bn\d\b|\d\.\d{3})[^,.:])*`

const claims: readonly Claim[] = [
  [node, ([name], { run }) => run.events.some((each) => 'node' in each && each.node === name)],
  [
    String.raw`\b(?:[Aa]t|[Ff]rom|to|Between|(?<=\d s )and|by|[Aa]fter|since) ${time}`,
    (parts, seen) => momentsAt(parts, seen).length > 0,
  ],
  [
    `${node}${words} at ${time}`,
    ([name, ...parts], seen) => momentsAt(parts, seen).some((each) => each.nodes.includes(name)),
  ],
  [`[Tt]erm ${number}`, ([term], seen) => isKnownTerm(numberOf(term), seen)],
  [
    `${node}(?:, the leader|${words} as (?:the )?leader) of term ${number}`,
    ([name, term], seen) => hasLed(name, term, seen),
  ],
  [
    `${node} and ${node} both ${words}leader of term ${number}`,
    ([a, b, term], seen) => hasLed(a, term, seen) && hasLed(b, term, seen),
  ],
  [`the leader ${node}|${node} became leader`, ([a, b], seen) => hasLed(a ?? b, undefined, seen)],
  [
    `${node}, the leader of term ${number}, committed entry ${number}`,
    ([name, term, index], { messages }) => {
      const commits = messages.filter(({ from, raft }) => from === name && (raft?.commit ?? 0) >= numberOf(index))
      // A store may count its commit index from 1, so only a higher one proves an earlier commit.
      const isEarlier = (each: TapedMessage): boolean =>
        (each.term ?? 0) < numberOf(term) && each.raft?.commit !== numberOf(index)
      return commits.some((each) => each.term === numberOf(term)) && !commits.some(isEarlier)
    },
  ],
  [
    `${node} voted for (?:both )?${node}(?: and ${node})? in term ${number}`,
    ([voter, a, b = a, term], seen) => [a, b].every((each) => hasVoted({ voter, candidate: each, term }, seen)),
  ],
  [
    `${nodes} (?:last )?reported follower`,
    ([names = ''], { messages }) =>
      namesIn(names).every((name) => messages.findLast(({ from }) => from === name)?.raft?.kind !== 'vote'),
  ],
  [
    `Between ${time} and ${time}, ${nodes} sent (?:each other|${nodes}) ${number} (vote request|pre-vote request|append|snapshot)`,
    ([from, , to, , senders = '', receivers = senders, count, kind], { messages }) => {
      const between = messages.filter(
        (each) =>
          namesIn(senders).includes(each.from) &&
          namesIn(receivers).includes(each.to) &&
          each.raft?.kind === kind?.replace(' request', '') &&
          Number(from) - 0.0005 <= each.sent.timeUs / 1e6 &&
          each.sent.timeUs / 1e6 <= Number(to) + 0.0005,
      )
      // The sentence may count only a sort of them, such as those that were refused.
      return numberOf(count) <= between.length
    },
  ],
  [
    String.raw`${node} logged at ${time} \(at least ${number} times`,
    ([name, , , count], { run }) =>
      [...simulatedLines(run.logs)].filter((line) => line.node === name).length >= numberOf(count),
  ],
  [
    `${node} restarted at ${time}`,
    ([name, at], { run }) =>
      run.events.some((each) => each.type === 'node-started' && each.node === name && secondsOf(each.timeUs) === at),
  ],
  [
    `${nodes} died`,
    ([names = ''], { run }) =>
      namesIn(names).every((name) => run.events.some((each) => each.type === 'node-dead' && each.node === name)),
  ],
  [
    `No write succeeded from ${time} to ${time}`,
    ([from, , to], { run }) =>
      !run.history.some(
        ({ f, timeUs, type }) =>
          type === 'ok' && f !== 'read' && Number(from) + 0.001 < timeUs / 1e6 && timeUs / 1e6 < Number(to) - 0.001,
      ),
  ],
  [
    String.raw`^${seconds} (?:on|to ${seconds}) +([\w-]+): (.*)`,
    ([from, to, fault, target = ''], { run }) =>
      run.evidence.some(
        ({ beganUs = Number.NaN, endedUs = Number.NaN, planned, resolved }) =>
          planned.fault === fault &&
          secondsOf(beganUs) === from &&
          (to === undefined || secondsOf(endedUs) === to) &&
          namesIn(target).every((name) => JSON.stringify(resolved).includes(name)),
      ),
  ],
  [
    String.raw`at ${seconds} s, the \w+ of (.+) on ${node} (?:threw|failed with) (E[A-Z]+)`,
    ([at, file, name, code], seen) =>
      callsAt({ name, at, file }, seen).some((each) => each.type === 'error' && each.code === code),
  ],
  [
    `at ${seconds} s, the write of (.+) on ${node} returned ${number} for ${number} byte`,
    ([at, file, name, kept, asked], seen) =>
      numberOf(kept) < numberOf(asked) &&
      callsAt({ name, at, file }, seen).some((each) => each.type === 'write' && each.bytes.length === numberOf(kept)),
  ],
  [
    `at ${seconds} s, ${node} (?:was killed|lost power)`,
    ([at, name], seen) => eventsAt(name, at, seen).some((each) => each.type === 'node-dead' && each.wanted),
  ],
  [`${node} (?:exited|crashed) at ${seconds}`, ([name, at], seen) => hasExited(name, at, seen)],
  [
    `In its next acknowledgement, at ${seconds} s, ${node} (accepted an append of|accepted a snapshot of|granted its vote to) ${node}`,
    ([at, name, what = '', peer], { messages }) =>
      messages.some(
        ({ from, raft, sent, to }) =>
          from === name &&
          to === peer &&
          secondsOf(sent.timeUs) === at &&
          raft?.isYes !== false &&
          (raft?.kind === 'vote-reply') === what.includes('vote'),
      ),
  ],
  [
    String.raw`In its next acknowledgement, at ${seconds} s, ${node} acknowledged \S.* on (\S+) to a client`,
    ([at, name, key], { run }) =>
      run.history.some(
        (each) =>
          each.type === 'ok' && each.node === name && each.key === key && each.timeUs / 1e6 > Number(at) - 0.001,
      ),
  ],
  [
    String.raw`^Node crash: ${node} (?:with (\w+))?.* \((?:.* )?at ${seconds} s[^()]*\)\. ${node} crashed at ${seconds}`,
    ([name = '', error = '', listed, pictured, at], { run }) =>
      name === pictured && listed === at && run.logs?.[name]?.includes(error) === true,
  ],
]

const numberOf = (text = ''): number => Number(text.replaceAll(',', ''))
const namesIn = (text: string): string[] => text.match(/n\d/g) ?? []
const secondsOf = (timeUs: number): string => (timeUs / 1e6).toFixed(3)

function momentsAt([at, isBefore]: string[], { moments }: Recorded): Recorded['moments'] {
  const us = Number(at) * (isBefore ? -1e6 : 1e6)
  return moments.filter(({ timeUs }) => Math.abs(timeUs - us) <= 500.5)
}

function eventsAt(name: string | undefined, at: string | undefined, { run }: Recorded): SimulatedRun['events'] {
  return run.events.filter((each) => 'node' in each && each.node === name && secondsOf(each.timeUs) === at)
}

function hasExited(name: string | undefined, at: string | undefined, seen: Recorded): boolean {
  return eventsAt(name, at, seen).some((each) => each.type === 'node-dead' && !each.wanted)
}

function callsAt({ name, at, file }: Record<string, string | undefined>, { disk }: Recorded): DiskStep[] {
  const path = file === 'its directory' ? '.' : file
  return disk.filter(
    (each) => each.node === name && secondsOf(each.at.timeUs) === at && 'path' in each && each.path === path,
  )
}

function isKnownTerm(term: number, { messages, run }: Recorded): boolean {
  return (
    term === 0 ||
    messages.some((each) => each.term === term || each.raft?.logTerm === term) ||
    (run.outcome.nodes ?? []).some((status) => status.term === term) ||
    run.events.some((each) => each.type === 'trace' && 'term' in each.event && each.event.term === term)
  )
}

function hasLed(name: string | undefined, term: string | undefined, { messages, run }: Recorded): boolean {
  const isTerm = (own: number | undefined): boolean => term === undefined || own === numberOf(term)
  return (
    messages.some(
      (each) => each.from === name && ['append', 'heartbeat'].includes(each.raft?.kind ?? '') && isTerm(each.term),
    ) ||
    run.events.some(
      (each) =>
        each.type === 'trace' &&
        each.node === name &&
        each.event.type === 'role' &&
        each.event.role === 'leader' &&
        isTerm(each.event.term),
    )
  )
}

function hasVoted({ voter, candidate, term }: Record<string, string | undefined>, { messages }: Recorded): boolean {
  const isOfTerm = (each: TapedMessage): boolean => each.from === voter && each.term === numberOf(term)
  return messages.some(
    (each) =>
      isOfTerm(each) &&
      (voter === candidate || (each.to === candidate && each.raft?.kind === 'vote-reply' && each.raft.isYes)),
  )
}
