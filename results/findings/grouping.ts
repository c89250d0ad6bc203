/**
 * Assigns the failures of a campaign to findings. Failures with one cause are one finding. The evidence of a bug differs
 * from run to run, so a cause is joined to a finding that can explain it. `joins` has the rules, and README.md
 * their limits.
 */

import { causeOf, findingNamed } from './causes.ts'
import type { RunFailure } from './failures.ts'
import type { CampaignRun, Finding } from './finding.ts'
import { mayAllBe } from './origins.ts'
import {
  deepestFirst,
  explains,
  hasName,
  isCovered,
  isSame,
  isStaleRead,
  isVague,
  namesWithRole,
  type Signature,
} from './relation.ts'
import { failureNamed } from './signatures.ts'
import { generalStall } from './stalls.ts'

/** A run with those of its failures that belong to one finding. The finding's own cause comes first, if the run has it. */
export interface Member {
  readonly run: CampaignRun
  readonly failures: readonly [RunFailure, ...RunFailure[]]
}

/** The runs of one finding. */
export interface Group {
  /** The result of `causeOf` for its name. */
  readonly cause: string
  readonly members: readonly Member[]
}

/** The runs in which a cause has occurred. */
interface Occurred {
  readonly cause: string
  readonly failure: Signature
  readonly isBeforeFaults: boolean
  /** The runs in which it was a failure. The runs of joined causes are added. */
  readonly runs: Set<CampaignRun>
  /** The runs in which it was a symptom of another failure. */
  readonly explained: ReadonlySet<CampaignRun>
  /** The runs in which a node was only behind. */
  readonly transient: readonly CampaignRun[]
}

/** A cause is joined to a deeper finding that shows in at least this share of its runs. */
const leastShared = 1 / 3
/** A missing write or a wrong read is also joined to a finding with this many times as many runs. */
const leastRatio = { deeper: 1, peer: 2 }
/** A cause is rare beside one with this many times as many runs. */
const rareRatio = 3
/** With fewer runs of a cause, a campaign keeps the join that an earlier one has made. */
const enoughRuns = 10

/** A mistake in the setup says nothing about the system, so it starts no finding. Other failures of its run do. */
export function isSetupError({ outcome }: Pick<RunFailure, 'outcome'>, { setupErrorKind }: CampaignRun): boolean {
  return outcome === 'harness' && setupErrorKind !== undefined
}

/**
 * `known` are the findings of earlier campaigns. They keep their causes, and are never joined to another finding. `listed`
 * are the causes in the user's file of known issues. A cause that has no finding can be joined to one of `joinable`.
 */
export function groupsOf(
  runs: readonly CampaignRun[],
  known: readonly Finding[],
  listed: readonly string[] = [],
  joinable = known,
): Group[] {
  // A known issue exempts runs only through a finding.
  const withIssues = [...listed, ...known.flatMap(({ issue, signature }) => (issue ? signature : []))]
  const all = runs.flatMap((run) =>
    run.failures.flatMap((failure) => {
      if (isSetupError(failure, run) && !hasName(failure.signature, ...withIssues)) return []
      const { signature } = known.find((finding) => takesOver(failure, finding)) ?? failure
      return { run, failure, cause: causeOf(signature) }
    }),
  )
  const joinedTo = joinsOf(occurrencesOf(all, listed), { known, joinable })
  return [...Map.groupBy(all, ({ cause }) => joinedTo.get(cause) ?? cause)].map(([cause, same]) => ({
    cause,
    members: [...Map.groupBy(same, ({ run }) => run)].flatMap(([run, ofRun]): Member[] => {
      const [first, ...others] = ofRun
        .toSorted((a, b) => Number(b.cause === cause) - Number(a.cause === cause))
        .map(({ failure }) => failure)
      return first === undefined ? [] : [{ run, failures: [first, ...others] }]
    }),
  }))
}

/** The deepest layer comes first, and within it the most frequent cause, and then the one whose role says most. */
function occurrencesOf(
  all: readonly { run: CampaignRun; failure: RunFailure; cause: string }[],
  listed: readonly string[],
): Occurred[] {
  const found = [...Map.groupBy(all, ({ cause }) => cause)].map(([cause, same]) => {
    const failures = same.map(({ failure }) => failure)
    const explaining = all.filter(({ failure }) => failure.explains.some((each) => causeOf(each) === cause))
    return {
      cause,
      failure: failureNamed({ signature: cause, layer: failures[0]?.layer }),
      mayBe: mayAllBe(failures),
      isBeforeFaults: failures.some(({ isBeforeFaults }) => isBeforeFaults),
      runs: new Set(same.map(({ run }) => run)),
      explained: new Set(explaining.map(({ run }) => run)),
      transient: same.flatMap(({ failure, run }) => (failure.isTransient ? run : [])),
    }
  })
  // A rare cause whose evidence also fits a frequent, shallower one moves to that layer.
  const causes = found.map(({ mayBe, ...own }): Occurred => {
    const isRare = found.some(({ failure, runs }) => failure.layer === mayBe && runs.size >= own.runs.size * rareRatio)
    return mayBe !== undefined && isRare ? { ...own, failure: { ...own.failure, layer: mayBe } } : own
  })
  // A store whose followers serve stale reads does so in any role. A name in the user's file must keep matching, though.
  const roleRank = ({ cause, failure }: Occurred): number => {
    if (namesWithRole(failure.cause).length > 0) return 2
    return Number(isStaleRead(failure) && failure.cause !== 'stale-read-from-follower' && !listed.includes(cause))
  }
  return causes.sort(
    (a, b) =>
      deepestFirst(a.failure, b.failure) ||
      b.runs.size - a.runs.size ||
      roleRank(a) - roleRank(b) ||
      (a.cause < b.cause ? -1 : 1),
  )
}

/** Maps each joined cause to that of its finding. */
function joinsOf(
  causes: readonly Occurred[],
  { known, joinable }: Record<'joinable' | 'known', readonly Finding[]>,
): Map<string, string> {
  const joinedTo = new Map<string, string>()
  const findings: Occurred[] = []
  for (const own of causes) {
    const cause = findingNamed(known, own.cause) ? undefined : targetOf(own, findings, joinable)
    if (cause === undefined) findings.push(own)
    else joinedTo.set(own.cause, cause)
    for (const run of own.runs) findings.find((finding) => finding.cause === cause)?.runs.add(run)
  }
  return joinedTo
}

/**
 * The cause of the finding that takes a name: that of an earlier join, one that explains it in this campaign, or a stored one
 * with the same failure. Stale reads that keep occurring beside two leaders are their symptom, also if another bug has some.
 */
function targetOf(own: Occurred, findings: readonly Occurred[], known: readonly Finding[]): string | undefined {
  const keepsJoin = !own.isBeforeFaults && own.runs.size < enoughRuns
  const earlier = keepsJoin && known.find((finding) => isSame(own.cause, ...joinedCauses(finding)))
  if (earlier) return causeOf(earlier.signature)
  const same = known.find((finding) => isOpen(finding) && isSame(own.cause, finding.signature))
  return explanationOf(own, findings)?.cause ?? (same && causeOf(same.signature))
}

/** A finding that is gone comes back only under its own name, which would otherwise state the wrong role. */
function isOpen({ sightings }: Finding): boolean {
  return sightings.at(-1)?.status !== 'gone'
}

/** The finding that explains a cause: the one with which it shares most runs, or else the most frequent one. */
function explanationOf(own: Occurred, findings: readonly Occurred[]): Occurred | undefined {
  return findings
    .filter((finding) => joins(finding, own))
    .sort((a, b) => shareWith(b, own) - shareWith(a, own) || b.runs.size - a.runs.size)[0]
}

/** The rules for joining a cause to a finding. */
function joins(finding: Occurred, own: Occurred): boolean {
  // A search reports only the failures that it has told apart from the one that it looks for.
  if ([...finding.runs].every(({ isFromShrinking }) => isFromShrinking)) return false
  const share = shareWith(finding, own)
  const isOutnumbered = (ratio: number): boolean => finding.runs.size >= own.runs.size * ratio
  if (isSame(finding.cause, own.cause)) return true
  if (explains(finding.failure, own.failure)) {
    if (own.isBeforeFaults || lagsByItself(own, finding)) return false
    // Only some runs need a lagging node for a majority, so the share of a stall is measured among its own runs.
    const isStall = generalStall(finding.failure.cause) !== undefined && own.failure.layer === 'recovery'
    if (isStall && [...finding.runs].every((run) => own.explained.has(run))) return true
    return share >= leastShared || (isVague(own.failure) && isOutnumbered(leastRatio.deeper))
  }
  if (finding.failure.system !== own.failure.system) return false
  if (finding.failure.layer === own.failure.layer) return isVague(own.failure) && isOutnumbered(leastRatio.peer)
  // A history that lacks a write can also show any other anomaly.
  return finding.failure.layer === 'write' && own.failure.layer === 'anomaly' && !own.isBeforeFaults && share === 1
}

/** The share of the runs with a cause that also show the finding. */
function shareWith(finding: Occurred, { runs, explained }: Occurred): number {
  const all = [...runs, ...explained]
  return all.filter((run) => finding.runs.has(run)).length / all.length
}

/**
 * Whether the reads from nodes that were only behind point to a second bug. A bug that loses writes leaves a node behind
 * only now and then, and in runs that show the loss too.
 */
function lagsByItself({ transient }: Occurred, finding: Occurred): boolean {
  const isFrequent = transient.length > Math.ceil(finding.runs.size / rareRatio)
  return isFrequent || transient.some((run) => !finding.runs.has(run))
}

/** The finding to which a failure belongs. */
export function findingOf(failure: RunFailure, findings: readonly Finding[]): Finding | undefined {
  const cause = causeOf(failure.signature)
  return (
    findings.find((finding) => takesOver(failure, finding)) ??
    findings.find((finding) => hasName(failure, finding)) ??
    findings.find(({ sightings }) => sightings.at(-1)?.joined?.[cause] !== undefined) ??
    findings.find((finding) => isOpen(finding) && isSame(failure, finding)) ??
    findings.find((finding) => isSame(cause, ...joinedCauses(finding)))
  )
}

/** Whether the finding has a more general name for this failure. It then comes before a finding of the exact cause. */
function takesOver(failure: RunFailure, finding: Finding): boolean {
  return hasName(failure, finding) && causeOf(finding.signature) !== causeOf(failure.signature)
}

/** The reproducer of a finding has the cause and the outcome in its name. */
export function isNamedAfter(failure: RunFailure, finding: Finding): boolean {
  return hasName(failure, finding) && failure.outcome === finding.outcome
}

/**
 * Of the failures that a run adds to a finding, those that its known issue must list. A missing write, a wrong read or a
 * failed recovery beside the finding's own cause is only a symptom.
 */
export function joinedIn(failures: readonly RunFailure[], finding: Finding): RunFailure[] {
  const joined = failures.filter((failure) => !isCovered(failure, finding))
  return joined.length === failures.length ? joined : joined.filter(({ layer }) => layer === 'anomaly')
}

/** The causes that campaigns have joined to a finding since it was last gone. */
export function joinedCauses({ sightings }: Pick<Finding, 'sightings'>): string[] {
  const since = sightings.slice(sightings.findLastIndex(({ status }) => status === 'gone') + 1)
  return [...new Set(since.flatMap(({ joined = {} }) => Object.keys(joined)))].sort()
}
