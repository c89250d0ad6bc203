/** Decides what each kind of response proves: by the user's entries, or by the vocabulary if all of its words agree. */

import { type Outcome, openMark } from '../mapping/entries.ts'
import { doubtful, type Guess, sure, usual } from '../mapping/mapping.ts'
import { type Claim, isStatus, type Kind, nameOf } from './claims.ts'
import { guessOutcome, mayBeUnset, outcomesOf } from './guessed-outcomes.ts'
import type { Reading } from './reading.ts'

export class Outcomes {
  /** By row. */
  readonly #kinds: readonly (Kind | undefined)[]
  readonly #all: readonly Kind[]
  readonly #reading: Reading
  readonly #decided = new Map<Kind, Outcome>()

  constructor(kinds: readonly (Kind | undefined)[], reading: Reading) {
    this.#kinds = kinds
    this.#all = [...new Set(kinds)].filter((kind) => kind !== undefined)
    this.#reading = reading
    for (const kind of this.#all) this.#decided.set(kind, this.#decide(kind))
  }

  of(kind: Kind): Outcome {
    return this.#decided.get(kind) ?? 'info'
  }

  /** Whether some response of this function has the outcome. */
  has(call: Kind['call'], outcome: Outcome): boolean {
    return this.#all.some((kind) => kind.call === call && this.of(kind) === outcome)
  }

  /** The user may call a doubtful field unused, so its words get their own entries, apart from the other words. */
  #decideDoubtful(kind: Kind, example: Kind): Outcome {
    const others = kind.claims.filter(({ isDoubtful }) => !isDoubtful)
    const unsure = kind.claims.filter(({ isDoubtful }) => isDoubtful)
    // If the other words also occur alone, their entry is about those records, and the kind needs a whole one.
    const areTaken =
      others.length > 0 && this.#all.some((each) => subjectOf(each, each.claims) === subjectOf(kind, others))
    const outcomes = (areTaken ? [kind.claims] : unsure.map((claim) => [claim])).map((claims) => {
      const guess = () => doubtful(...this.#guess({ ...example, claims }).choices, ...outcomesOf(kind))
      return this.#reading.layout.mapping.ask({ subject: subjectOf(kind, claims), row: example.row, guess })
    })
    if (areTaken) return outcomes.find(isStatus) ?? 'ok'
    return others.length === 0 ? 'ok' : this.#decide({ ...example, claims: others })
  }

  /** The best example of a kind of read is one that returned a written value. */
  #withExample(kind: Kind): Kind {
    const { resultAt, isWritten } = this.#reading
    if (!kind.call.takesNothing) return kind
    const row = this.#kinds.findIndex((each, at) => each === kind && resultAt(at) && isWritten(resultAt(at) ?? null))
    return row === -1 ? kind : { ...kind, row, hasValues: true }
  }

  #decide(kind: Kind): Outcome {
    const { mapping, format, table } = this.#reading.layout
    const { call, claims, row, isConditional } = kind
    if (claims.some(({ isDoubtful }) => isDoubtful)) return this.#decideDoubtful(kind, this.#withExample(kind))
    const whole = subjectOf(kind, claims)
    const isEndless = claims.at(-1)?.word.endsWith('no-end') === true
    const known = isEndless ? this.#withoutEnd(kind) : this.#known(kind)
    if (format === 'reader' && isEndless && known === undefined)
      table.fail(
        `the reader gave this ${call.f} a response, but its end is missing or impossible; correct the end, or return the outcome info`,
        row,
      )
    // One function may have the same words with and without a condition.
    const hasTwin =
      isConditional &&
      known === undefined &&
      this.#all.some((each) => !each.isConditional && subjectOf(each, each.claims) === whole)
    const subject = hasTwin || mapping.stated(`${whole}+conditional`) ? `${whole}+conditional` : whole
    const ofWhole = mapping.stated(whole)
    const isMarked = mapping.isVersion2 && claims.some(({ word }) => mapping.stated(`status:${word}`) === openMark)
    const example = (ofWhole ?? known) === undefined ? this.#withExample(kind) : kind
    const guess = () => ({ ...this.#guess(example), ...(isMarked && { isImplied: false }) })
    const meaning = mapping.ask({ subject, row: example.row, known: ofWhole ?? known, guess })
    return isStatus(meaning) ? meaning : 'ok'
  }

  #guess(kind: Kind): Guess {
    const { claims } = kind
    const stated = claims.map((claim) => ({ ...claim, says: this.#stated(kind, claim) ?? claim.says }))
    if (!claims.at(-1)?.word.endsWith('no-end')) {
      const guess = guessOutcome({ ...kind, claims: stated }, this.#all)
      const isSettled = guess.choices.length === 1 || (guess.isImplied && this.#reading.layout.mapping.isVersion2)
      return kind.hasValues && !isSettled ? doubtful('ok', ...guess.choices) : guess
    }
    const { choices } = guessOutcome({ ...kind, claims: stated.slice(0, -1) }, this.#all)
    const [first = 'ok'] = choices
    if (choices.length === 1 && (first === 'info' || first === 'fail')) return sure(first)
    const hasWords = claims.some(
      ({ flag, word }) =>
        flag === undefined && word !== 'no-end' && (word !== 'value+no-end' || this.#reading.layout.columns.answer),
    )
    return usual(hasWords ? first : 'info', 'info', ...choices)
  }

  #stated(kind: Kind, claim: Claim): Outcome | undefined {
    const { mapping } = this.#reading.layout
    if (claim.source === 'type' || claim.source === 'silence') return undefined
    const general = mapping.stated(`status:${claim.word}`)
    const meaning = mapping.stated(subjectOf(kind, [claim])) ?? general
    return isStatus(meaning) ? meaning : undefined
  }

  /** An operation without an end has no response, unless the record says more. */
  #withoutEnd(kind: Kind): Outcome | undefined {
    const { claims } = kind
    if (nameOf(claims) === 'no-end') return 'info'
    const known = this.#known({ ...kind, claims: claims.slice(0, -1) })
    return known === 'info' || known === 'fail' || known === 'conflict' ? known : undefined
  }

  /** The first word that is no success decides. Unless the user has stated it, the other words must agree. */
  #known(kind: Kind): Outcome | undefined {
    const { mapping } = this.#reading.layout
    const { claims, type } = kind
    const stated = claims.map((claim) => this.#stated(kind, claim))
    // An entry for the other words completes those for single words.
    const others = claims.filter((claim) => !isStatus(mapping.stated(subjectOf(kind, [claim]))))
    const ofOthers =
      others.length > 1 && others.length < claims.length ? mapping.stated(subjectOf(kind, others)) : undefined
    if (isStatus(ofOthers))
      return stated.find((each, at) => each !== 'ok' && !others.includes(claims[at] as Claim)) ?? ofOthers
    if (type === 'fail' || type === 'info') return stated.find((each) => each && each !== 'ok') ?? this.#ofFailure(kind)
    const said = claims.map((claim, at) => stated[at] ?? claim.says)
    const first = said.findIndex((each) => each !== 'ok')
    if (first === -1) return this.#isSilent(kind) ? undefined : 'ok'
    if (said[first] === 'missing' && claims.some(({ source, flag }) => source === 'found' && flag)) return undefined
    if (said[first] === undefined || stated[first] !== undefined) return said[first]
    if (mayBeUnset(kind, this.#all) && mapping.stated(kind.call.resultSubject) === undefined) return undefined
    // A request that succeeded may still report a refused change, or an absent key.
    const isAboutRequest = ({ flag, word, source }: Claim) =>
      claims[first]?.flag === false &&
      (flag === undefined || /^(?:ok|success):/.test(word) || (source === 'found' && said[first] === 'mismatch'))
    const agrees = (claim: Claim, at: number) =>
      said[at] === said[first] ||
      (said[at] === 'ok' && isAboutRequest(claim)) ||
      (said[first] === 'mismatch' && claim.word === 'existed:false')
    return claims.every(agrees) ? said[first] : undefined
  }

  /** The type of an event holds. But a harness may also call it a failure if a key was absent, or a condition did not hold. */
  #ofFailure({ claims, call, isConditional, type }: Kind): Outcome | undefined {
    const { format } = this.#reading.layout
    const words = claims.filter(({ source }) => source !== 'type')
    if (type === 'info') return type
    // `write.ts` marks a compare-and-set that was executed, but found another value.
    if (words.length > 0 && words.every(({ says }) => says === 'mismatch' || says === 'missing')) return words[0]?.says
    if (words.some(({ flag, says }) => flag && says === 'ok')) return undefined
    // Outside of Jepsen, many harnesses call a timeout a failure.
    if (format === undefined && !call.takesNothing && words.some(({ says }) => says === 'info')) return undefined
    const dependsOnKey = isConditional || call.takesNothing || call.f === 'delete'
    const isClear =
      (format === 'jepsen' && (call.f === 'cas' || !isConditional)) ||
      format === 'reader' ||
      !dependsOnKey ||
      words.every(({ says }) => says === 'fail' || says === 'info')
    return isClear ? 'fail' : undefined
  }

  /** Whether a response lacks the word of success that others have. Programs leave out a false flag, and an empty status. */
  #isSilent(kind: Kind): boolean {
    const { format, columns } = this.#reading.layout
    const { call, claims, isConditional, type } = kind
    if (format === 'reader' || (claims.length > 0 && !isConditional)) return false
    if (claims.length === 0 && type === undefined && (columns.status?.some() || call.f === 'cas')) return true
    if (type !== undefined && !isConditional) return false
    const saysMore = (other: Kind) =>
      other.claims.length > claims.length &&
      other.claims.every(
        (claim) =>
          claim.isDoubtful ||
          (this.#stated(other, claim) ?? claim.says ?? guessOutcome(other, this.#all).choices[0]) === 'ok',
      ) &&
      other.claims.some(({ source }) => source !== 'found' && (source !== 'result' || type === undefined))
    return this.#all.some((other) => other.call === call && other.isConditional === isConditional && saysMore(other))
  }
}

export function subjectOf({ call }: Kind, claims: readonly Claim[]): string {
  return `status:${call.name}:${nameOf(claims)}`
}
