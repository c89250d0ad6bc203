/**
 * Converts the outcome of a run. Releases up to 0.6.0 kept many facts only in sentences. The sentences stay as they are, and
 * so does each field that is present.
 */
import { type Stack, stackText } from '../../../cluster/interfaces/stacks.ts'
import type { BrokenInvariant, QuotedLine } from '../../../cluster/interfaces/system.ts'
import type { LivenessResult } from '../../../nemesis/plan/liveness-check.ts'
import type { Recovery } from '../../../nemesis/plan/plan.ts'

type StoredName =
  | 'valid'
  | 'unknown'
  | 'vacuous'
  | 'harness'
  | 'illegal'
  | 'invariant'
  | 'node-crash'
  | 'runaway'
  | 'stuck'
  | 'data-race'

export interface StoredOutcome {
  readonly outcome: StoredName
  readonly title?: string
  readonly cause: string
  readonly why?: string
  readonly notes: readonly string[]
  readonly traits?: readonly string[]
  readonly anomaly?: StoredAnomaly
  readonly problems?: readonly StoredProblem[]
  /** Releases up to 0.9.0 also accused on fields whose roles they had only guessed. */
  readonly invariant?: BrokenInvariant & { readonly guessed?: Readonly<Record<string, string>> }
  readonly invariants?: readonly BrokenInvariant[]
  readonly clues?: StoredClues
  readonly recovery?: Recovery
  readonly examinations?: readonly LivenessResult[]
  /** 0.10.0 marked a simulation that was not repeated. Its note says so too. */
  readonly lacksTrail?: true
  /** 0.1.0 repeated a simulation up to each of these moments, and then went on with other random numbers. */
  readonly rewinds?: readonly { readonly atUs: number; readonly hits: number; readonly tries: number }[]
}

interface StoredAnomaly {
  readonly class?: string
  readonly sentence: string
  readonly core: readonly { readonly text: string; readonly callUs: number; readonly returnUs?: number }[]
  readonly mentioned?: readonly number[]
}

export interface StoredProblem {
  /** Releases up to 0.10.0 have none. */
  readonly id?: string
  readonly type: string
  readonly outcome: string
  readonly name: string
  readonly rule?: string
  readonly title?: string
  readonly cause: string
  readonly count: number
  readonly timesUs: readonly number[]
  readonly anomaly?: StoredAnomaly
  /** The name of `symptoms` in 0.9.0. */
  readonly olderNames?: readonly string[]
  readonly origin?: {
    readonly facts: readonly { readonly type: string; readonly isLeader?: boolean; readonly successor?: unknown }[]
    /** Releases up to 0.9.0 stored the actor with its past, which no report has shown since 0.7.0. */
    readonly stories?: readonly { readonly node: string }[]
    readonly clues?: StoredClues
  }
}

/** Releases up to 0.6.0 had no trail, but the last input of a node, and sources of the type `write`. */
interface StoredClues {
  /** Releases up to 0.10.0 had a view of the type `disk`, with only the disk hits. */
  readonly trail?: readonly { readonly type: string }[]
  readonly lastInput?: { readonly node: string; readonly timeUs: number; readonly act: keyof typeof acts }
  /** Releases up to 0.9.0 quoted one line of the logs. */
  readonly logged?: QuotedLine & { readonly count: number }
  readonly quoted: readonly QuotedLine[]
  readonly sources: readonly StoredSource[]
}

interface StoredSource {
  readonly type: string
  readonly node: string
  readonly timeUs: number
  readonly stack: Stack
  readonly call?: string
  readonly file?: string
  /** Otherwise the call had returned, but its file was not synced when the power failed. */
  readonly isInterrupted?: boolean
}

/** `version` is that of the release that has made the run. */
export function migratedOutcome<Stored extends StoredOutcome>(stored: Stored, version: string): Stored {
  // Releases after 0.2.0 store `traits` in every outcome.
  const outcome = stored.traits === undefined ? withTraits(stored) : stored
  const { anomaly, clues, examinations: livenessResults, notes, problems, recovery, rewinds } = outcome
  const allClues = [clues ?? [], (problems ?? []).flatMap(({ origin }) => origin?.clues ?? [])].flat()
  // A note had the time of the freeze, rounded to milliseconds. This takes the earliest that fits.
  const [, frozenAt] = /^--fail-fast: .* frozen at ([\d.]+) s/m.exec(notes.join('\n')) ?? []
  return {
    ...(frozenAt && { frozenAtUs: Math.round(Number(frozenAt) * 1e6) - 500 }),
    ...outcome,
    ...(anomaly && { anomaly: withDescription(anomaly) }),
    ...(clues && { clues: migratedClues(clues) }),
    ...(problems && { problems: problems.map((each) => migratedProblem(each, version)) }),
    ...(recovery && { recovery: withLagging(recovery) }),
    ...(livenessResults && {
      examinations: livenessResults.map((each) => (each.idle ? { ...each, idle: withLagging(each.idle) } : each)),
    }),
    ...(rewinds && { rewinds: undefined }),
    ...(outcome.lacksTrail && { lacksTrail: undefined }),
    notes: [...notes, ...new Set(allClues.flatMap(clueNotes)), ...rewindNotes(rewinds ?? []), ...guessNotes(outcome)],
  }
}

function guessNotes({ invariant, notes }: StoredOutcome): string[] {
  const fields = Object.entries(invariant?.guessed ?? {}).map(([role, path]) =>
    role === path ? role : `${role}: ${path}`,
  )
  const note = `the broken rule rests on guessed fields (${fields.join(', ')})`
  return fields.length === 0 || notes.includes(note) ? [] : [note]
}

function withTraits<Stored extends StoredOutcome>(stored: Stored): Stored {
  const { anomaly, cause, notes, outcome, why = '' } = stored
  const [, kind] = (outcome === 'harness' && setupErrors.find(([start]) => start.test(cause))) || []
  const isInterrupted = [cause, ...notes].some((text) => /^the run was interrupted/.test(text))
  return {
    ...stored,
    traits: traitsIn(why),
    ...(anomaly && { anomaly: { ...damageIn(cause), ...anomaly, core: anomaly.core.map(withTransaction) } }),
    ...(kind && { setupError: { kind, message: cause.replace(/^the system did not start: ?/, '') } }),
    ...(isInterrupted && { isInterrupted }),
  }
}

function withTransaction(operation: { readonly text: string }): object {
  const [, name] = /^(T\d+): /.exec(operation.text) ?? []
  if (name === undefined) return operation
  return { ...operation, transaction: { name, isReadOnly: !/append|write/.test(operation.text) } }
}

function migratedProblem({ olderNames, origin, ...problem }: StoredProblem, version: string): StoredProblem {
  const { anomaly } = problem
  return {
    ...problem,
    ...(anomaly && { anomaly: withDescription(anomaly) }),
    ...(olderNames && { symptoms: olderNames }),
    ...(origin && { origin: migratedOrigin(origin, version) }),
  }
}

function migratedOrigin(stored: NonNullable<StoredProblem['origin']>, version: string) {
  const { clues, facts, stories: [story] = [], ...origin } = stored
  // Releases up to 0.6.0 did not observe whether a node with a successor had stepped down, so it must not pass for a follower.
  const mayHaveLed = ({ isLeader, successor }: (typeof facts)[number]) =>
    /^0\.[0-6]\./.test(version) && successor && !isLeader
  return {
    ...origin,
    facts: facts
      // This fact of those releases had no sentence.
      .filter(({ type }) => type !== 'changes-before-stall')
      .map((fact) => (mayHaveLed(fact) ? { ...fact, wasLeader: true } : fact)),
    ...(story && { actor: story.node }),
    ...(clues && { clues: migratedClues(clues) }),
  }
}

function migratedClues({ lastInput: _lastInput, logged, sources, ...clues }: StoredClues): StoredClues {
  const errors = logged && { errors: [{ ...logged, type: 'log' }] }
  const trail = clues.trail?.map((view) => (view.type === 'disk' ? { ...view, type: 'lives' } : view))
  return { ...clues, ...errors, ...(trail && { trail }), sources: sources.filter((source) => source.type !== 'write') }
}

const moment = (timeUs: number): string => `${(timeUs / 1e6).toFixed(3)} s`
const acts = { served: 'served the read', acknowledged: 'acknowledged the write', died: 'died' }

/** The clues that `migratedClues` leaves out. */
function clueNotes({ lastInput, quoted, sources }: StoredClues): string[] {
  const writes = sources.filter((source) => source.type === 'write').map(writeNote)
  if (lastInput === undefined) return writes
  const { act, node, timeUs } = lastInput
  const messages = quoted.map((line) => `${line.text} from ${line.node}`).join('; ')
  return [`Just before ${node} ${acts[act]} at ${moment(timeUs)}, it received: ${messages}`, ...writes]
}

function writeNote({ call, file, isInterrupted, node, stack, timeUs }: StoredSource): string {
  return isInterrupted
    ? `The death of ${node} at ${moment(timeUs)} interrupted the ${call} call for ${file} in ${stackText(stack)}`
    : `The power cut of ${node} at ${moment(timeUs)} hit an unsynced write to ${file}, made in ${stackText(stack)}`
}

function rewindNotes(rewinds: NonNullable<StoredOutcome['rewinds']>): string[] {
  const last = rewinds.findLastIndex(({ hits, tries }) => hits < tries)
  return rewinds
    .slice(last + 1, last + 2)
    .map(({ atUs, tries }) =>
      last < 0
        ? 'The operations and faults of this plan always lead to this failure.'
        : `At ${moment(atUs)}, the failure had become inevitable: all of ${tries} runs that were equal up to then failed again.`,
    )
}

function withDescription<Stored extends StoredAnomaly>(anomaly: Stored): Stored {
  const [start, sentence] = [`${anomaly.class}: `, String(anomaly.sentence)]
  return sentence.startsWith(start) ? { description: sentence.slice(start.length), ...anomaly } : anomaly
}

function withLagging<Wait extends { readonly behind: readonly string[] }>(wait: Wait): Wait {
  const lagging = wait.behind.flatMap((line) => /^(\S+): /.exec(line)?.[1] ?? [])
  return lagging.length === 0 ? wait : { lagging, ...wait }
}

/** The number of lost appends, which stood at the start of the cause. */
function damageIn(cause: string): { damage?: string } {
  const [, share, figures] =
    /^([\d.]+ %) of the acknowledged appends \(([\d,]+ of [\d,]+)\) are missing/.exec(cause) ?? []
  return share === undefined ? {} : { damage: `${figures} acknowledged appends (${share})` }
}

const setupErrors = [
  [/^the system did not start: no node completed/, 'trial'],
  [/^the system did not start/, 'start'],
  [/^[^:]*\bdefinition\b/, 'definition'],
  [/^the (\w+ of the )?workload\b|^the model cannot read/, 'workload'],
  [/^the fault \S+ \(/, 'fault'],
] as const

const traitPhrases = [
  [/had been (cut off from|partitioned from|isolated for)|was (isolated|partitioned from [^.]*) until /, 'partitioned'],
  [/did not lead|was not the leader/, 'not-leader'],
  [/after it had become the leader/, 'new-leader'],
  [/No fault had begun yet/, 'before-faults'],
  [/The run had no faults/, 'no-faults'],
] as const

export function traitsIn(why: string): (typeof traitPhrases)[number][1][] {
  return traitPhrases.filter(([phrase]) => phrase.test(why)).map(([, trait]) => trait)
}
