/**
 * The stored tries of reproducers, and what they prove.
 *
 * A bug counts as fixed after enough passes in a row. An unfixed bug is called fixed in at most 1 of 20 cases:
 *
 * 1. The rate is an estimate, so it is not taken as the truth. The reproducer failed in `hits` of `tries`. If nothing has
 *    changed, earlier and later tries are alike, and the failures may fall on any of them. All of them fall before m later
 *    passes with the chance C(tries, hits) / C(tries + m, hits). This is Fisher's exact test, which needs no true rate.
 * 2. Passes add up over calls. That adds no risk, because the number that is needed was fixed before the first of them.
 * 3. Each failure starts another count, and with it another chance of a lucky streak. The nth count therefore gets the risk
 *    5 % / (n (n + 1)). These risks sum to 5 %.
 * 4. A call that saw a failure ran unfixed code, so its later passes belong to the rate and not to the next count.
 * 5. The run that found the bug is no try: it was chosen because it failed. See `assumedRate`.
 * 6. A failure that is new since the fix may be the same bug in another form, such as a failed assertion. Leaving out
 *    such tries would leave only the passes, so their call ends the count.
 * 7. A failure of the finding with another reproducer also shows unfixed code, so it ends the count too.
 *
 * "Fixed" means that the earlier rate is excluded. A change that only makes a bug much rarer can pass too.
 */
import { appendFileSync, existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { fileLines } from '../../cluster/base/file-pieces.ts'
import type { Options } from '../../cluster/base/settings.ts'
import type { Rate } from '../../results/findings/finding.ts'
import { endsWithinLine, wrapStoreError } from '../../results/store/disk.ts'
import { isFields } from '../../results/store/fields.ts'
import type { OutcomeName } from '../../results/store/outcome.ts'

export const triesFile = 'tries.jsonl'

/** `neither`: the try failed in another way, was not decided, or its faults took no effect. */
export type TryResult = 'failed' | 'passed' | 'neither'

export interface StoredTry {
  /** Equal for the tries of one finding, plan and options. */
  readonly reproducer: string
  readonly finding: string
  /** The options that differ from those of the reproducer. */
  readonly set?: Options
  /** Equal for the tries of one call. */
  readonly call: string
  /** `measure`: the system was not meant to be fixed, so the call began no count. */
  readonly purpose: 'measure' | 'test'
  /** The last campaign that had seen the finding. If another one sees it, the count starts again. */
  readonly lastSeenIn?: string
  readonly endedAt: string
  readonly seed: string
  readonly result: TryResult
  readonly outcome: OutcomeName
  readonly seconds: number
  /** It repeated the simulated run that found the bug, so it says nothing about the rate. */
  readonly isExact?: boolean
  /** It showed the very cause in the finding's name, so it also ends the counts of that finding's other reproducers. */
  readonly hasOwnCause?: boolean
  /** The signatures of the failures that do not show the finding. */
  readonly others?: readonly string[]
  /** One of these failures was not known while the bug still showed. */
  readonly isNewFailure?: boolean
  /** This pass completed a count. The next call starts a new one, because the code may have changed again. */
  readonly isProof?: boolean
}

/** What the tries of one reproducer show. */
export interface Tally {
  /** The tries on code that still had the bug. */
  readonly rate: Rate
  /** The passes of the open count, and its number, from 1. */
  readonly passes: number
  readonly attempt: number
}

/**
 * The tries of a reproducer. The failures of its finding with other reproducers are among them, as tries that only end a
 * count. Skips damaged lines, such as the last one of a killed process.
 */
export function readTries(root: string, own: Pick<StoredTry, 'reproducer' | 'finding' | 'set'>): StoredTry[] {
  const file = join(root, triesFile)
  if (!existsSync(file)) return []
  return [...fileLines(file)].flatMap((line): StoredTry[] => {
    const value = line.includes(own.reproducer) || line.includes('hasOwnCause') ? parsed(line) : undefined
    if (!isStoredTry(value)) return []
    if (value.reproducer === own.reproducer) return [value]
    const isOfSameCode = value.hasOwnCause && value.finding === own.finding && isDeepStrictEqual(value.set, own.set)
    return isOfSameCode ? [{ ...value, purpose: 'measure', isExact: true, others: [] }] : []
  })
}

/** Throws a `StoreError`. Several processes may append at once, as each line is a single write. */
export function storeTry(root: string, tried: StoredTry): void {
  const file = join(root, triesFile)
  wrapStoreError(file, () => {
    mkdirSync(root, { recursive: true })
    appendFileSync(file, `${endsWithinLine(file) ? '\n' : ''}${JSON.stringify(tried)}\n`)
  })
}

export function tallyOf(tries: readonly StoredTry[], lastSeenIn?: string): Tally {
  let tally: Tally = { rate: { hits: 0, tries: 0 }, passes: 0, attempt: 1 }
  let countedSince: string | undefined
  const noteSighting = (campaign: string | undefined): void => {
    if (tally.passes > 0 && campaign !== countedSince) tally = { ...tally, passes: 0, attempt: tally.attempt + 1 }
    countedSince = campaign
  }
  // Calls may overlap, so they are ordered by their last try.
  for (const call of [...Map.groupBy(tries.toReversed(), ({ call }) => call).values()].reverse()) {
    const [last] = call
    noteSighting(last?.lastSeenIn)
    const countOf = (wanted: TryResult): number =>
      call.filter(({ result, isExact }) => result === wanted && !isExact).length
    const [hits, passes] = [countOf('failed'), tally.passes + countOf('passed')]
    const attempt = tally.attempt + Number(last?.purpose === 'test' || tally.passes > 0)
    if (call.some(({ result }) => result === 'failed'))
      tally = { rate: sumOf(tally.rate, { hits, tries: hits + passes }), passes: 0, attempt }
    else if (passes > 0 && call.some(({ isNewFailure }) => isNewFailure)) tally = { ...tally, passes: 0, attempt }
    else tally = { ...tally, passes: last?.isProof ? 0 : passes }
  }
  noteSighting(lastSeenIn)
  return tally
}

/** The other failures of the calls that saw the bug, which therefore existed before its fix. */
export function failuresBeside(tries: readonly StoredTry[]): string[] {
  const unfixed = new Set(tries.flatMap(({ call, result }) => (result === 'failed' ? call : [])))
  return tries.flatMap(({ call, others = [] }) => (unfixed.has(call) ? others : []))
}

export function sumOf(a: Rate, b: Rate): Rate {
  return { hits: a.hits + b.hits, tries: a.tries + b.tries }
}

/** Few runs say little about a bug, as nothing records how many others passed before them. */
const fewestRunsPerFailure = 10

/**
 * Stands in for the rate of a reproducer that has not failed again in `tries`. A campaign saw the bug once in so many runs.
 *
 * A plan with the rate p fails once and then passes m tries with the chance p (1 - p)^m, which is below 1 / (e m). If one
 * of n runs fails, a failed one therefore passes m tries with a chance below n / (e m). A rate of 1 in n needs m = 39 n,
 * which leaves 1 %. For a single run, that holds as 5 % if about one of 50 such runs fails.
 */
export function assumedRate(runsPerFailure: number, tries: number): Rate {
  return { hits: 1, tries: Math.max(fewestRunsPerFailure, Math.ceil(runsPerFailure)) + tries }
}

function parsed(line: string): unknown {
  try {
    return JSON.parse(line)
  } catch {
    return undefined
  }
}

function isStoredTry(value: unknown): value is StoredTry {
  return isFields(value) && typeof value.call === 'string' && typeof value.result === 'string'
}
