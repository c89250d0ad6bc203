/**
 * Checks a file under each plausible reading, and refuses it if the verdicts differ. A read with `ok: false` may have
 * failed, or found its key absent. After a write, the first is harmless and the second a lost write, so no guess is safe.
 */

import { groupBy } from '../../base/data/group-by.ts'
import type { History, ReadOptions } from '../../base/history/history.ts'
import { decodedOperations, HistoryError, pairs, readValue } from '../../base/history/pairs.ts'
import type { Verdict } from '../../base/result.ts'
import { visible } from '../../base/text/visible.ts'
import { checkInClientOrder } from '../../engines/check/ties.ts'
import { plainKv } from '../../models/conditional-step.ts'
import { isObjectName, isStoreName, objects, withInitial } from '../../models/index.ts'
import { eventFor } from '../events/functions.ts'
import { withRefusals } from '../events/normalize.ts'
import { keysOf } from '../events/numbers.ts'
import { expandDrains } from '../events/order.ts'
import { FormatError, lineBreaksIn, piecesIn, type Text, withLineFeeds } from '../text/text.ts'
import { type Entries, optionFor } from './names/entries.ts'
import { type Question, Questions } from './names/questions.ts'

/** The file can be read, once the user has chosen a reading. */
export class AmbiguityError extends FormatError {
  /** A value that nothing wrote may then come from the file of another client. */
  isOfOneClient = false
}

type Read = (options: ReadOptions, questions: Questions) => History

/** One answer to each question. */
type Answers = ReadonlyMap<string, Entries>

interface Checked {
  readonly answers: Answers
  readonly verdict: Verdict
}

/** A file with more readings is refused. */
const maxReadings = 100
const maxSeparate = 3
const maxQuoted = 200
const maxQuestions = 8

export function unambiguous(text: Text, read: Read, options: ReadOptions): History {
  const asked = new Map<string, Question>()
  const checked: Checked[] = []
  const waiting: Answers[] = [new Map()]
  let first: History | Error | undefined
  let best: { history: History; entries: Entries; illegalKeys: number } | undefined
  for (const given of waiting) {
    const stated = given.size === 0 ? options : { ...options, fields: { ...options.fields, ...entriesOf(given) } }
    const questions = new Questions(stated)
    const history = attempt(() => read(stated, questions))
    first ??= history
    const answers = new Map(given)
    for (const question of bundled([...questions.all.values()])) {
      const { subject } = question
      if (answers.has(subject)) continue
      if (!asked.has(subject)) asked.set(subject, question)
      const [taken, ...others] = question.choices
      waiting.push(...others.map(({ entries }) => new Map(answers).set(subject, entries)))
      answers.set(subject, taken?.entries ?? {})
      if (waiting.length > maxReadings) throw refusal(text, [...asked.values()], checked)
    }
    if (asked.size === 0) break
    const verdict = history instanceof Error ? history : attempt(() => verdictOf(history, options))
    // The caller may have its own model for the recorded names.
    if (history === first && !(history instanceof Error) && verdict instanceof Error && !options.verdictOf)
      return history
    if (history instanceof Error || verdict instanceof Error) {
      // A function that does not fit its responses is ruled out. An outcome is not, as another one may only hide them.
      const isOfFunction = [...answers.keys()].some((subject) => subject.startsWith('f:'))
      if (!isOfFunction) checked.push({ answers, verdict: 'unknown' })
      continue
    }
    checked.push({ answers, verdict })
    // The explanation must not blame a key that another reading makes legal.
    const illegalKeys = checked.every((each) => each.verdict === 'illegal') ? illegalKeysIn(history, options) : 0
    if (best === undefined || illegalKeys < best.illegalKeys)
      best = { history, entries: entriesOf(answers), illegalKeys }
  }
  if (best === undefined) {
    if (first === undefined || first instanceof Error) throw first
    return first
  }
  if (new Set(checked.map(({ verdict }) => verdict)).size > 1) {
    const deciding = [...asked.values()].filter(({ subject }) => decides(subject, checked))
    const error = refusal(text, deciding.length > 0 ? deciding : [...asked.values()], checked)
    error.isOfOneClient = isOfOneClient(best.history)
    throw error
  }
  const { history, entries } = best
  const note = `the explanation rests on ${optionFor(entries)}; the other readings give no legal history either`
  return {
    ...history,
    mapping: { ...history.mapping, ...entries },
    notes: best.illegalKeys > 0 ? [...history.notes, note] : history.notes,
  }
}

export function isOfOneClient({ events }: History): boolean {
  return events.every(({ process, client = process }) => client === (events[0]?.client ?? events[0]?.process))
}

/**
 * Joins many questions that ask only whether an outcome is unknown. An unknown outcome allows every order that a known
 * one allows. So if the verdict is the same with all of them unknown and all of them known, each mixture has it too.
 */
function bundled(questions: readonly Question[]): readonly Question[] {
  const alike = questions.filter(
    ({ subject, choices }) => choices.length === 2 && choices[0]?.entries[subject] === 'info',
  )
  const [first] = alike
  if (first === undefined || alike.length <= maxSeparate || alike.length > maxReadings) return questions
  const choices = first.choices.map(({ text }, place) => ({
    text: `${text} (each entry can also be chosen separately)`,
    entries: Object.assign({}, ...alike.map((each) => each.choices[place]?.entries)),
  }))
  return [{ ...first, choices }, ...questions.filter((each) => !alike.includes(each))]
}

function entriesOf(answers: Answers): Entries {
  return Object.assign({}, ...answers.values())
}

function attempt<T>(run: () => T): T | Error {
  try {
    return run()
  } catch (error) {
    if (error instanceof FormatError || error instanceof HistoryError) return error
    throw error
  }
}

function verdictOf(history: History, options: ReadOptions): Verdict {
  if (options.verdictOf !== undefined) return options.verdictOf(history)
  const { failedCasObserves, checkedKey, initial = history.initial } = options
  const keys = keysOf(history.events)
  const selected = history.events.filter((_, place) => checkedKey === undefined || keys[place] === checkedKey)
  const events = failedCasObserves ? withRefusals(selected) : selected
  const limits = { maxConfigurations: 20_000_000 }
  if (!isObjectName(history.model))
    return checkInClientOrder(withInitial(plainKv, initial), pairs(events).operations, limits).verdict
  const model = objects[history.model].withInitial?.(initial) ?? objects[history.model]
  const operations = decodedOperations(expandDrains(events.map((each) => eventFor(model.functions, each))), {
    ...model.codec,
    output: (input, output) => model.codec.output(input, readValue(output)),
  })
  return checkInClientOrder(model, operations, limits).verdict
}

/** At least 1. A check of all keys stops at the first illegal one. */
function illegalKeysIn(history: History, options: ReadOptions): number {
  if (!isStoreName(history.model) || options.checkedKey !== undefined) return 1
  const keys = keysOf(history.events)
  let place = 0
  const parts = [...groupBy(history.events, () => keys[place++]).values()]
  if (parts.length === 1) return 1
  return Math.max(1, parts.filter((events) => verdictOf({ ...history, events }, options) === 'illegal').length)
}

/** Whether two readings that differ only in this answer have different verdicts. */
function decides(subject: string, checked: readonly Checked[]): boolean {
  const agreeElsewhere = (a: Answers, b: Answers) =>
    [...a].every(([other, entries]) => other === subject || optionFor(b.get(other) ?? entries) === optionFor(entries))
  return checked.some((a) => checked.some((b) => a.verdict !== b.verdict && agreeElsewhere(a.answers, b.answers)))
}

function refusal(text: Text, questions: readonly Question[], checked: readonly Checked[]): AmbiguityError {
  const sentences = questions.slice(0, maxQuestions).map(({ line, choices }) => {
    const options = choices.map(({ entries, text: meaning }) => `${optionFor(entries)} if ${meaning}`)
    return `For records like \`${quoted(text, line)}\`, pass ${options.join('; or ')}`
  })
  const examples = new Map(checked.toReversed().map(({ verdict, answers }) => [verdict, entriesOf(answers)]))
  const whole = Array.from(examples, ([verdict, entries]) => `${optionFor(entries)} gives ${verdict}`)
  if (questions.length > 1 && whole.length > 1) sentences.push(`Together, for example, ${whole.join(', and ')}`)
  const problem = `the verdict ${whole.length > 1 ? 'depends' : 'may depend'} on how the file is read`
  return new AmbiguityError([problem, ...sentences].join('. '), questions[0]?.line ?? 1, 1)
}

/** A record that opens on a line by itself is quoted with its next lines. */
function quoted(text: Text, line: number): string {
  let before = line - 1
  for (const piece of piecesIn(withLineFeeds(text))) {
    const count = lineBreaksIn(piece)
    if (before < count || !piece.endsWith('\n')) {
      const [own = '', ...next] = piece.split('\n', before + 20).slice(before)
      const end = own.trim() === '{' ? next.findIndex((each) => each.startsWith(own.replace('{', '}'))) + 1 || 20 : 0
      const record = [own, ...next.slice(0, end)].map((each) => each.trim()).join(' ')
      return visible(record.length > maxQuoted ? `${record.slice(0, maxQuoted)}…` : record)
    }
    before -= count
  }
  return ''
}
