/** Resolves the names that commands and pages take, so that all of them get the same finding and the same run. */
import { basename, join, resolve } from 'node:path'
import { nearest, UsageError } from '../../cluster/base/usage.ts'
import { commandOn } from '../format/shell.ts'
import { isRun, isRunName, listRuns, resolveRun } from '../store/load.ts'
import { latest } from '../store/run.ts'
import { causeOf, findingNamed } from './causes.ts'
import type { Finding, FindingName } from './finding.ts'
import { statusOf } from './findings.ts'
import { joinedCauses } from './grouping.ts'
import { hasName, isSame, namesWithRole } from './relation.ts'
import { shownRunOf } from './shown-run.ts'
import { anomalyWord, failureNamed, originalSignatureOf, signatureOf } from './signatures.ts'
import { readFindings, readFindingsIfWhole } from './store.ts'
import { type Wanted, wantedNamed } from './wanted.ts'

/** The help for such an argument. */
export const runOrFinding = 'name or directory of a run, or a finding such as raft-kv/illegal/stale-read'

/** What the name of a failure stands for. */
export interface Given {
  readonly finding: Finding
  /** The name is that of another failure which the finding lists with a stored run. */
  readonly isListed: boolean
  /** The failure to look for: the listed one, or that of the finding. */
  readonly named: Wanted
  /** The name of the listed run, or of the finding's reproducer. */
  readonly run: string | undefined
}

/** A run has only its directory. */
export interface Resolved extends Partial<Given> {
  readonly dir: string
}

/** Throws a `UsageError` for an unknown or ambiguous name, or a finding whose reproducer is not stored. */
export function resolveRunOrFinding(root: string, given: string): Resolved {
  const found = findingGiven(root, given)
  if (found === undefined) {
    const findings = mayBeFinding(root, given) ? readFindings(root) : []
    if (findings.length === 0) return { dir: resolveRunBesideFindings(root, given) }
    const fitting = namesBeginning(given, [...findings, ...listedIn(findings, root).map(({ named }) => named)])
    const names = fitting.length > 1 ? fitting : findings.map(({ signature }) => signature)
    throw new UsageError({
      given: `the finding or run ${JSON.stringify(given)}${fitting.length > 1 ? ', with which several names begin' : ''}`,
      expected: `one of ${names.join(', ')}, or the name or directory of a run`,
      type: `${nearest(given, names)}`,
    })
  }
  const { finding, run } = found
  const { plan, repeat } = finding.example
  if (run !== undefined && isRun(join(root, run))) return { ...found, dir: resolve(root, run) }
  throw new UsageError({
    given: `the finding ${finding.signature}, whose reproducer is not in ${resolve(root)}`,
    expected: 'a finding with a stored run',
    // The finding has a copy of the plan, but its command may name the file in the missing run.
    type: plan === undefined ? (repeat ?? 'npx faultline campaign') : commandOn('verify', finding.signature, root),
  })
}

/** A word that names no run may be the mistyped end of a finding's name, so the error also lists the findings. */
function resolveRunBesideFindings(root: string, given: string): string {
  try {
    return resolveRun(root, given)
  } catch (error) {
    const names = readFindingsIfWhole(root).map(({ signature }) => signature)
    if (!(error instanceof UsageError) || names.length === 0) throw error
    const similar = nearest(given, [latest, ...listRuns(root), ...names.map((name) => basename(name))])
    throw new UsageError({
      given: error.usage.given,
      expected: `one of the findings ${names.join(', ')}, or ${error.usage.expected}`,
      type: names.find((name) => basename(name) === similar) ?? latest,
    })
  }
}

/** The same for a command that describes a finding instead of repeating it. See `shownRunOf`. */
export function resolveShown(root: string, given: string): Resolved {
  const found = findingGiven(root, given)
  const run = found && !found.isListed ? shownRunOf(found.finding, root).run : undefined
  return run !== undefined && isRun(join(root, run))
    ? { ...found, run, dir: resolve(root, run) }
    : resolveRunOrFinding(root, given)
}

/** Whether a word names a run or a finding. Commands that also take files ask this first. */
export function isRunOrFinding(root: string, given: string): boolean {
  return isRunName(root, given) || findingGiven(root, given) !== undefined
}

/** The first of these decides: the name of a finding, that of a listed failure, another name of a finding, a unique prefix. */
export function findingGiven(root: string, given: string): Given | undefined {
  const findings = mayBeFinding(root, given) ? readFindings(root) : []
  const listed = listedIn(findings, root)
  const called = (name: string): Given | undefined => {
    const [other, finding] = [
      listed.find(({ named }) => causeOf(named.signature) === causeOf(name)),
      findingCalled(findings, name) ?? missingWriteBehind(findings, name),
    ]
    if (other !== undefined || finding === undefined) return other
    const named = { ...finding, signature: finding.originalSignature ?? finding.signature }
    return { finding, isListed: false, named, run: finding.example.run }
  }
  const whole = completed(given, findings) ?? completed(given, [...findings, ...listed.map(({ named }) => named)])
  return called(given) ?? called(whole ?? given)
}

/** The finding that a user means: by its name, a joined cause, or a symptom or general name of no other open finding. */
export function findingCalled(findings: readonly Finding[], name: string): Finding | undefined {
  const cause = causeOf(name)
  const withSymptom = findings.filter(
    ({ signature, sightings }) =>
      isSame(signature, name) ||
      sightings
        .flatMap(({ symptoms = {} }) => Object.keys(symptoms))
        .some(
          (symptom) =>
            signatureOf({ ...failureNamed({ signature }), outcome: 'illegal', cause: anomalyWord(symptom) }) === cause,
        ),
  )
  const open = withSymptom.filter((finding) => statusOf(finding) !== 'gone')
  const newest = withSymptom.filter(({ originalSignature }) => originalSignature === undefined)
  return (
    findingNamed(findings, name) ??
    findings.find((finding) => hasName(name, finding.signature, ...joinedCauses(finding))) ??
    [open, newest].find(({ length }) => length === 1)?.[0]
  )
}

const missingWrites = ['missing-write', 'missing-write-after-power-cut']

/** A missing write is first printed as a stale read, and keeps that name if the run goes on and overwrites its key. */
function missingWriteBehind(findings: readonly Finding[], name: string): Finding | undefined {
  const read = failureNamed({ signature: name })
  const causes = findings.filter((finding) => {
    const { cause, system } = failureNamed(finding)
    return statusOf(finding) !== 'gone' && system === read.system && missingWrites.includes(cause)
  })
  return read.cause === 'stale-read' && causes.length === 1 ? causes[0] : undefined
}

/** The only one of these names that begins in this way. */
export function completed(prefix: string, all: readonly FindingName[]): string | undefined {
  const [name, ...others] = prefix.includes('/') ? namesBeginning(prefix, all) : []
  return others.length === 0 ? name : undefined
}

/** `NAME/fixed-1` does not make the prefixes of `NAME` ambiguous. */
function namesBeginning(prefix: string, all: readonly FindingName[]): string[] {
  const names = new Set(all.map(({ signature }) => signature).filter((name) => name.startsWith(prefix)))
  return [...names].filter((name) => name === originalSignatureOf(name) || !names.has(originalSignatureOf(name)))
}

/**
 * The failures that have a stored run but are no findings, because a campaign has listed them under another one. A name that
 * only leaves out the role of that finding stands for the finding itself.
 */
function listedIn(findings: readonly Finding[], root: string): Given[] {
  return findings.flatMap((finding) =>
    Object.entries(finding.otherRuns ?? {})
      .filter(([kind, run]) => !findingNamed(findings, kind) && !lacksOnlyRole(kind, finding) && isRun(join(root, run)))
      .map(([kind, run]) => ({ finding, isListed: true, named: wantedNamed(kind), run })),
  )
}

function lacksOnlyRole(signature: string, finding: Finding): boolean {
  const names = namesWithRole(failureNamed({ signature }).cause)
  return names.includes(failureNamed(finding).cause)
}

/** The name of a finding has a slash. A run opens even if the file of the findings is damaged. */
function mayBeFinding(root: string, given: string): boolean {
  return given.includes('/') && !isRun(given) && !isRun(join(root, given))
}
