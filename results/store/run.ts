/** What the directory of a run contains: its files, their versions, and all of them read back as a `LoadedRun`. */
import { join } from 'node:path'
import type { Header, HistoryEvent, Matched } from 'porcupine-ts/formats'
import type { Cutoff } from '../../cluster/interfaces/runtime.ts'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import type { Protocol } from '../../cluster/interfaces/system-kind.ts'
import type { FaultEvidence, Plan } from '../../nemesis/plan/plan.ts'
import type { Fields } from './fields.ts'
import type { StoredMessage } from './messages.ts'
import type { Outcome } from './outcome.ts'

/** A run as read back from its directory: everything that a report shows. */
export interface LoadedRun {
  readonly dir: string
  /** Name of the run's directory. */
  readonly name: string
  readonly plan: Plan
  readonly environment: Environment
  /** First line of the history file; absent without a history. */
  readonly header?: Header
  readonly history: readonly HistoryEvent[]
  /** The ops of `history`, from which everything that is shown about them is made. */
  readonly operations: readonly Matched[]
  readonly events: readonly SystemEvent[]
  readonly evidence: readonly FaultEvidence[]
  /** Messages between nodes around the failure, by id. A held message has an earlier time than those before it. */
  readonly messages?: readonly StoredMessage[]
  /** Absent if the run was interrupted or has not been checked yet. */
  readonly outcome?: Outcome
  /** Sentences about missing or damaged files. */
  readonly notes: readonly string[]
  /** The run's data and log files, relative to `dir` and sorted. The generated reports are not listed. */
  readonly files: readonly string[]
}

export type RunWithoutHistory = Omit<LoadedRun, 'header' | 'history' | 'operations'>

/** The time, machine, command and versions of a run. Stored next to its plan. */
export interface Environment {
  /** ISO 8601. */
  readonly startedAt: string
  readonly mode: 'real' | 'sim'
  readonly faultline: string
  readonly node: string
  readonly platform: string
  /** The version of the system under test, as its program prints it. Absent for this project's own nodes. */
  readonly systemVersion?: string
  /** The revision of the tested store. Absent if it is unknown. */
  readonly revision?: Revision
  /** Equal for two runs if the definition and the code of the nodes were. Absent if that code is unknown. */
  readonly codeFingerprint?: string
  /** A short hash of each field of the definition, if that is a file. */
  readonly definition?: Readonly<Record<string, string>>
  /** How the nodes were connected. Absent if the system has only one way. */
  readonly network?: string
  /** The protocol that the system promises. With it, an interrupted run is judged without loading the definition. */
  readonly protocol?: Protocol
  /** Git state of the clone that faultline runs from, or that its package was made in. Absent if it is unknown. */
  readonly git?: Revision
  /** The command line as typed. */
  readonly command: string
  /** The command that runs the same plan again. */
  readonly repeat: string
  /** Whether `repeat` needs the file of a plan. Only simulated runs record it. */
  readonly repeatsPlanFile?: boolean
  /** Present if a campaign has ended this simulation soon after its failure. This command runs its seed to the end. */
  readonly wholeRepeat?: string
  /** A simulated run has ended at a moment that its plan does not determine, so an exact replay needs this too. */
  readonly cutoff?: Cutoff
  /** A hash of all bytes that simulated programs sent, with their times. */
  readonly fingerprint?: string
  /** The simulated seconds of those programs in one second of processor time. */
  readonly speed?: number
  /** Names the source files of those programs in the cache of the machine that ran them. */
  readonly codeHash?: string
  /** That cache has a copy of the programs, so the machine can still run them after an edit. */
  readonly keepsCode?: boolean
  /** The options of the system that were neither defaults nor drawn. Absent if they are unknown. */
  readonly setOptions?: Plan['system']['options']
}

/** The state of a git repository. */
export interface Revision {
  readonly commit: string
  /** Whether it had uncommitted changes. */
  readonly dirty: boolean
}

/** `1f0c2ab9d4 with changes`. */
export function revisionText(revision: Revision): string {
  return `${shortCommit(revision)}${revision.dirty ? ' with changes' : ''}`
}

export function shortCommit({ commit }: Revision): string {
  return commit.slice(0, 10)
}

/** The version with its commit. */
export function versionText({ faultline, git }: Pick<Environment, 'faultline' | 'git'>): string {
  return git === undefined ? faultline : `${faultline}, commit ${git.commit}${git.dirty ? ' with changes' : ''}`
}

/** Tells readers of a shared report where to run its commands. Elsewhere, npx would download a package of that name. */
export function installText(environment: Environment): string {
  return `This needs faultline ${versionText(environment)}. Run it in a project that has faultline installed, or in a clone of faultline after npm ci.`
}

/** Default directory of all runs, relative to the current directory. */
export const defaultRoot = join('results', 'runs')

/** Directory of the campaigns whose runs are stored in `root`: `results/runs` → `results/campaigns`. */
export function campaignsRootOf(root: string): string {
  return join(root, '..', 'campaigns')
}

/** The first page of a campaign's site, in the directory of the campaign. */
export const campaignIndex = 'index.html'

/** File with one line for each run that was removed to save space. */
export const removedRuns = 'runs.jsonl'

/** Files in the directory of a run. */
export const files = {
  plan: 'plan.json',
  environment: 'environment.json',
  history: 'history.jsonl',
  events: 'events.jsonl',
  evidence: 'evidence.json',
  messages: 'messages.jsonl',
  outcome: 'outcome.json',
  page: 'report.html',
  text: 'report.txt',
} as const

/** The summary of a run or a campaign for programs. */
export const summaryFile = 'summary.json'

/** Name of the link to the newest run. */
export const latest = 'latest'

/** The files that state their version, each with the field that has it. */
export const versionFields = { [files.outcome]: 'faultline-outcome', [files.evidence]: 'faultline-evidence' } as const
export const fileVersion = 1

export type VersionedFile = keyof typeof versionFields

/** Adds the current version to what is written to the file. */
export function withVersion(file: VersionedFile, content: object): Fields {
  return { [versionFields[file]]: fileVersion, ...content }
}

/** The time of the last op, event or fault of a run. */
export function endOfRun({ events, evidence, history }: Pick<LoadedRun, 'events' | 'evidence' | 'history'>): number {
  const later = (endUs: number, { timeUs }: { readonly timeUs: number }): number => Math.max(endUs, timeUs)
  const faults = evidence.map(({ beganUs, endedUs }) => ({ timeUs: endedUs ?? beganUs ?? 0 }))
  return history.reduce(later, [...events, ...faults].reduce(later, 1))
}
