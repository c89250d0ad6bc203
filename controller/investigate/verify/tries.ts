/** The one list of tries from which `verify` decides: its file, and the conversion of all other evidence into it. */
import { appendFileSync, existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { fileLines } from '../../../cluster/base/file-pieces.ts'
import type { Options } from '../../../cluster/base/settings.ts'
import { type Kind, kindNamed } from '../../../results/findings/failures.ts'
import type { CampaignRun } from '../../../results/findings/finding.ts'
import { statusOf } from '../../../results/findings/findings.ts'
import { isSame } from '../../../results/findings/relation.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { endsWithinLine, wrapStoreError } from '../../../results/store/disk.ts'
import { isFields } from '../../../results/store/fields.ts'
import { withChanges } from '../../planning/inputs/read-plan.ts'
import { idOf, type Reproducer, triesOfRate } from './reproducer.ts'

export const triesFile = 'tries.jsonl'

export interface TriedKind extends Kind {
  /** A nearby plan has shown it, and it cannot be the named failure under another name. It does not affect the answer. */
  readonly isAside?: true
  /** A nearby plan has shown it, and it may be that. It prevents the answer `fixed`. */
  readonly isOtherForm?: true
}

/** What a run says about the named failure. */
export interface Judgement {
  /** `failed`: that failure occurred. `neither`: it did not, but the try could not have shown it. */
  readonly result: 'failed' | 'passed' | 'neither'
  /** Why the result is `neither`. */
  readonly reason?: string
  /** All kinds of failure of the run. The named one has the signature of its finding. */
  readonly failures: readonly TriedKind[]
  /** One of the others may be the same bug in another form. */
  readonly isRelated?: true
  /** The main phase ended early, so the run may lack later failures. */
  readonly isCutShort?: true
  /** Only for a stall on real processes. See `waitIn`. */
  readonly waitMs?: number
  /** The time limit or Ctrl-C has ended it, and it may have been about to fail. */
  readonly isUnfinished?: true
}

export interface Try extends Judgement {
  /** `old`: the kept code, or the options from before a fix by option. `current`: the code at the time of the call. */
  readonly code: 'old' | 'current'
  /** The fingerprint of that code. Absent if it is unknown, and in the tries of releases up to 0.5.0. */
  readonly codeFingerprint?: string | undefined
  /** The result of `idOf`, which is equal for all seeds of a plan. */
  readonly reproducer: string
  readonly seed: string
  /** Equal for the tries of one call. */
  readonly call: string
  /** `measure`: the call was no attempt to prove this fix. */
  readonly purpose: 'measure' | 'test'
  /** The try was no random draw from its reproducer. Its failures count, but it is no part of a rate, and no pass. */
  readonly isExact?: boolean
  /** The kinds of faults that took effect. Absent in the tries of releases up to 0.5.0. */
  readonly effects?: readonly string[]
  /** The call has completed a count, so the next call starts another one. */
  readonly isProof?: true
}

/** A line of the file. Releases up to 0.4.0 wrote `others` instead of `code` and `failures`. */
interface StoredTry extends Omit<Try, 'code' | 'failures'>, Partial<Pick<Try, 'code' | 'failures'>> {
  readonly finding: string
  /** The options that differ from those of the reproducer. */
  readonly set?: Options
  /** The last campaign that had seen the finding. */
  readonly lastSeenIn?: string
  readonly endedAt: string
  readonly others?: readonly string[]
}

/** The reproducers of one finding, and the options that contain its fix. */
export interface Subject {
  readonly given: Reproducer
  /** That one, and the others that the call may use. */
  readonly reproducers: readonly Reproducer[]
  readonly changes: Options
}

/** Throws a `StoreError`. Several processes may append at once, as each line is a single write. */
export function storeTry(
  root: string,
  tried: Try & Partial<Pick<CampaignRun, 'outcome' | 'seconds'>>,
  reproducer: Reproducer,
  changes: Options,
): void {
  const [file, lastSeenIn] = [join(root, triesFile), lastCampaignOf(reproducer)]
  const stored: StoredTry = {
    ...tried,
    reproducer: idWith(reproducer, changes),
    finding: reproducer.finding.signature,
    ...(Object.keys(changes).length > 0 && { set: changes }),
    ...(lastSeenIn !== undefined && { lastSeenIn }),
    endedAt: new Date().toISOString(),
  }
  wrapStoreError(file, () => {
    mkdirSync(root, { recursive: true })
    appendFileSync(file, `${endsWithinLine(file) ? '\n' : ''}${JSON.stringify(stored)}\n`)
  })
}

/** The tries of earlier calls, in their order. A saved reproducer has none, as it must prove itself with each build. */
export function readTries(root: string, { given, reproducers, changes }: Subject): Try[] {
  if (given.isFromFile) return []
  const { signature } = given.finding
  const ids = new Map(reproducers.flatMap((each) => [idOf(each), idWith(each, changes)].map((id) => [id, idOf(each)])))
  const { seenAt = '' } = given
  const tries: Try[] = []
  const older = new Set<string>()
  let campaign: string | undefined
  // A campaign that sees the finding has run unfixed code.
  const noteCampaign = (name: string | undefined): void => {
    if (name !== campaign) tries.push({ ...sighting([{ signature }]), code: 'current', call: `campaign ${name}` })
    campaign = name
  }
  for (const line of linesIn(join(root, triesFile))) {
    const { finding, set = {}, lastSeenIn, endedAt, others = [], code = 'current', ...tried } = line
    const kinds = line.failures ?? [...(line.result === 'failed' ? [finding] : []), ...others].map(kindNamed)
    const failures = withName(kinds, signature)
    if (endedAt < seenAt) for (const kind of kinds) older.add(kind.signature)
    const hasSameOptions = isDeepStrictEqual(set, changes)
    const reproducer = ids.get(line.reproducer)
    const isNamed = failures.some((each) => each.signature === signature)
    // For a saved reproducer, any failure has counted.
    const result = tried.result === 'failed' && !isNamed ? 'neither' : tried.result
    const common = { ...tried, failures, result, code: hasSameOptions ? code : 'old' }
    if (reproducer === undefined) {
      // The tries of other plans and findings matter only if they show this failure.
      if (isNamed) tries.push({ ...common, result: 'failed', purpose: 'measure', isExact: true })
    } else {
      if (common.code === 'current') noteCampaign(lastSeenIn)
      tries.push({ ...common, reproducer })
    }
  }
  noteCampaign(lastCampaignOf(given))
  const gone = readFindings(root).flatMap((finding) => (statusOf(finding) === 'gone' ? finding.signature : []))
  return [sighting([...older].filter((each) => !isSame(each, ...gone)).map(kindNamed)), ...tries]
}

/** The stored run of a reproducer, the failures that were known beside it, and the tries of its stored rate. */
export function storedTries(reproducer: Reproducer): Try[] {
  const { finding, older = [], rate = { hits: 0, tries: 0 } } = reproducer
  const { signature } = finding
  const { failedTries = triesOfRate(rate, signature) } = reproducer
  const stored = { ...sighting([signature, ...older].map(kindNamed)), reproducer: idOf(reproducer) }
  const drawn = { ...stored, isExact: false, result: 'passed', failures: [] } as const
  const failed = failedTries.map(({ isHit, ...tried }): Try => {
    const failures = withName(tried.failures, signature)
    const isNamed = failures.some((each) => each.signature === signature)
    return { ...drawn, ...tried, failures, ...(isNamed ? { result: 'failed' } : isHit && { isRelated: true }) }
  })
  return [stored, ...failed, ...Array<Try>(Math.max(0, rate.tries - failed.length)).fill(drawn)]
}

/** One cause has several signatures, as its outcome differs between runs. */
function withName(failures: readonly TriedKind[], signature: string): TriedKind[] {
  return failures.map((kind) => (isSame(kind.signature, signature) ? { ...kind, signature } : kind))
}

function sighting(failures: readonly Kind[]): Try {
  const names = { reproducer: '', seed: '', call: 'stored' }
  return { ...names, code: 'old', purpose: 'measure', result: 'failed', failures, isExact: true }
}

function idWith(reproducer: Reproducer, changes: Options): string {
  return idOf({ ...reproducer, plan: withChanges(reproducer.plan, changes) })
}

function lastCampaignOf({ finding }: Reproducer): string | undefined {
  return finding.sightings.findLast(({ hits }) => hits > 0)?.campaign
}

/** Skips damaged lines, such as the last one of a killed process. */
function linesIn(file: string): StoredTry[] {
  return [...(existsSync(file) ? fileLines(file) : [])].flatMap((line) => {
    try {
      const value: unknown = JSON.parse(line)
      return isStoredTry(value) ? value : []
    } catch {
      return []
    }
  })
}

function isStoredTry(value: unknown): value is StoredTry {
  return isFields(value) && typeof value.call === 'string' && typeof value.result === 'string'
}
