/** Words the experiments and the answer of a verification, for the terminal and the library. */
import { dirname } from 'node:path'
import { failuresOf, withProblemNamed } from '../../../results/findings/failures.ts'
import { storedRun } from '../../../results/findings/shown-run.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { count, plural } from '../../../results/format/figures.ts'
import { quoted } from '../../../results/format/shell.ts'
import { explanationOf, headlineOf } from '../../../results/headline/headline.ts'
import { trailLines } from '../../../results/headline/trail.ts'
import { systemNamed } from '../../planning/inputs/parts.ts'
import { isOfSystem, mayRefute } from '../ledger/beside.ts'
import { compare, standingOf } from '../ledger/comparison.ts'
import { drawnFrom, hasKind, isFailed, isRarer, rateOf, triesIn } from '../ledger/counting.ts'
import { idOf } from '../ledger/rated-plan.ts'
import { changedFields, hidingFields } from './changes.ts'
import { codeText, codeWarning, isUnedited, returnedText } from './code-text.ts'
import type { Made } from './experiments.ts'
import { remainingGrowth } from './judged.ts'
import { isNearby, nearbyPlansIn, planSeedOf } from './nearby/nearby.ts'
import {
  type Evidence,
  missingNearby,
  refutingTry,
  type State,
  searchOfOldCode,
  skippedNearby,
  stateOf,
  type VerifyExperiment,
} from './next.ts'
import type { Assignments } from './options.ts'
import { ignoredError, type Reproducer } from './reproducer.ts'
import { stallAdvice } from './stall-advice.ts'
import { tableOf } from './table.ts'
import type { OtherFailure, Verification } from './verify.ts'

/** A search of the old code and the proof after it usually take as long as so many runs of the failed plan. */
const usualRuns = 25

/** A longer proof is not worth its time, if a better rate would shorten it. */
const longestProofMs = 30 * 60_000

/** The first lines of a call: the finding, and how long its proof may take. */
export function openingText({ finding, title }: Reproducer, evidence: Evidence, forMs: number): string {
  const state = stateOf(evidence, forMs)
  const then = state.refutation && !state.isFromFile ? ' Nearby plans then try to refute the fix.' : ''
  return `${codeWarning(state)}\n${finding.signature}: ${title}. ${estimateOf(state)}.${then}`.trimStart()
}

function estimateOf(state: State): string {
  const { count: open, needed, old, passes, plan } = state
  if (searchOfOldCode(state))
    return `A proof takes about ${roughly(usualRuns * plan.passMs)}, or much longer if the failure is rare. It is first measured with the old code`
  if (isOutOfReach(state))
    return `A proof needs a failure rate${old ? '. It is first measured with the old code' : ', which is not known'}`
  const more = passes > 0 ? 'more ' : ''
  const cost = (all: number): string => {
    const left = Math.max(1, all - passes)
    return `${plural(left, `${more}pass`, `${more}passes`)}, about ${roughly(left * plan.passMs)}`
  }
  // The rate may include other forms of the bug. If one of them remains, only the named failure counts.
  const remaining = triesIn(state.before).find(({ isRelated }) => isRelated)
  const alone = remaining && { ...state, ...standingOf({ ...state, count: [...open, remaining] }, plan.id) }
  if (!alone || alone.needed <= needed) return `A proof needs ${cost(needed)}`
  const otherwise = isOutOfReach(alone) ? 'a better rate' : cost(alone.needed)
  return `A proof needs ${cost(needed)}. If another failure of its runs remains, it needs ${otherwise}`
}

type Progress = Pick<State, 'needed' | 'passes' | 'plan' | 'rate'>

/** Whether a user should measure the rate, instead of running the hundreds of passes that an unknown one needs. */
function isOutOfReach({ needed, passes, plan, rate }: Progress): boolean {
  return rate.hits < 2 && (needed - passes) * plan.passMs > (rate.hits === 0 ? 0 : longestProofMs)
}

function roughly(ms: number): string {
  const seconds = ms / 1000
  if (seconds < 100) return `${Math.max(5, Math.round(seconds / 5) * 5)} s`
  return seconds < 6000 ? `${Math.round(seconds / 60)} min` : `${count(Math.round(seconds / 3600))} h`
}

export function experimentText(experiment: VerifyExperiment): string {
  const code = `the ${experiment.code} code`
  const texts = {
    'stored run': `Repeating the stored run with ${code}.`,
    'failed seed': `Repeating other runs that have failed, with ${code}.`,
    rate: `Measuring how often ${code} fails.`,
    test: `Testing ${code}.`,
    'other failure': `Testing whether ${code} had ${'other' in experiment ? experiment.other?.signature : ''} too.`,
    refutation:
      'The reproducer passes. Trying to refute the fix with nearby plans, which have other faults, lengths and targets.',
    search: `Searching for a plan with which ${code} fails more often.`,
  }
  return texts[experiment.reason]
}

/** What the first try of the current code has shown. */
export function firstRunText(made: Made, reproducer: Reproducer): string {
  const { finished, isExact, reason, result } = made
  const run = isExact ? 'The stored run' : 'The plan of the stored run'
  const rule = otherRule(reproducer, [made])
  if (rule) return `${run} no longer breaks ${reproducer.rule}, but breaks ${rule}.`
  if (result === 'failed') return `${run} still fails.`
  if (result === 'neither') return `${run} could not show the failure. ${reason}.`
  const [other] = finished.run.failures
  return `${run} ${other ? `no longer has this failure, but has ${other.signature}` : 'passes now'}. One pass is no proof.`
}

/** One finding can have several rules. Returns the one that the reproducer breaks after an edit, if no try breaks its old one. */
function otherRule(reproducer: Reproducer, tries: readonly Made[]): string | undefined {
  const { codeFingerprint, finding, rule: before } = reproducer
  const failed = tries.find(isFailed)
  if (before === undefined || failed?.reproducer !== idOf(reproducer) || isNearby(failed)) return undefined
  if (codeFingerprint !== undefined && failed.codeFingerprint === codeFingerprint) return undefined
  const { outcome, plan } = failed.finished
  const remains = tries.some(({ finished }) =>
    finished.outcome.problems.some(({ name, rule = name }) => rule === before),
  )
  if (remains || outcome.audited?.uncheckedRules.includes(before)) return undefined
  return withProblemNamed(labelOf(plan), outcome, finding.signature).invariant?.rule
}

/** `passed   12.3 s  3 of 5 passes`. */
export function tryText(made: Made, standing: State): string {
  const { code, finished, reason, result } = made
  const { outcome, plan, run } = finished
  const isRepeated = standing.tries.filter(({ seed }) => planSeedOf(seed) === planSeedOf(made.seed)).length > 1
  const progress = isNearby(made)
    ? `a nearby plan${isRepeated ? ' that has failed before' : ''}`
    : code === 'current' && standing.passes > 0
      ? passesText(standing)
      : ''
  // A try passes if it lacks the named failure.
  const [other] = run.failures
  const detail =
    result === 'passed'
      ? [progress, other && `but it has another failure: ${other.signature}`].filter(Boolean).join(', ')
      : (reason ?? headlineOf(withProblemNamed(labelOf(plan), outcome, standing.named)).title)
  return `${result.padEnd(7)} ${run.seconds.toFixed(1).padStart(5)} s  ${detail}`.trimEnd()
}

export function passesText(progress: Progress): string {
  const { needed, passes } = progress
  // Without a failure rate, `needed` is a placeholder that the first measurement replaces.
  return isOutOfReach(progress) || progress.rate.hits === 0
    ? plural(passes, 'pass', 'passes')
    : `${count(Math.min(passes, needed))} of ${plural(needed, 'pass', 'passes')}`
}

/** `--set a=1 --set b=2`. */
export function setFlags(options: Assignments): string {
  return Object.entries(options)
    .map(([name, value]) => `--set ${quoted(`${name}=${value}`)}`)
    .join(' ')
}

/** A row without a text is left out. */
type Row = readonly [label: string, text: string]

/** The first line begins with the answer. The second says what to do next, or what a `fixed` rests on. */
export function verificationText(reproducer: Reproducer, verification: Verification): string {
  const { answer, changes, differences, failure, now } = verification
  const fields = changedFields(reproducer)
  const useless = Map.groupBy(drawnFrom(now, verification.plan.id), ({ reason }) => reason)
  const rows: readonly Row[] = [
    ['passes', failure && reproducer.isFromFile ? '' : standingText(verification)],
    ...[...useless].map(([reason, same]): Row => ['not counted', reason ? `${reason} (${count(same.length)})` : '']),
    ['nearby', answer === 'fixed' ? untestedText(verification) : ''],
    ['code', codeText(verification)],
    ['options', setFlags(changes)],
    ['reproducer', reproducerText(reproducer, verification)],
    ['branch', branchText(verification)],
    ['changed', fields.length === 0 ? '' : `the definition, in ${fields.join(', ')}`],
    ...differences.map((text): Row => ['changed', text]),
    ['failure', failureText(reproducer, verification)],
    ['run', failure?.run.dir ?? ''],
  ]
  const [lead, ...advice] = adviceFor(reproducer, verification)
  return [
    `${answer}: ${reproducer.finding.signature}`,
    `  ${lead}`,
    ...tableOf(verification),
    '',
    ...rows.flatMap(([label, text]) => (text === '' ? [] : `  ${label.padEnd(11)}  ${text}`)),
    ...trailOfOtherRule(reproducer, verification),
    ...advice,
  ].join('\n')
}

/** What a `fixed` rests on: the tries that passed, their faults, and the rate that they exclude. */
function shownText({ count: open, plan }: Verification): string {
  const passed = triesIn(open).filter(({ result }) => result === 'passed')
  const [own, nearby] = [drawnFrom(passed, plan.id), passed.filter(isNearby)]
  const effects = Map.groupBy(
    [...own, ...nearby].flatMap(({ effects = [] }) => effects),
    (fault) => fault,
  )
  const faults = [...effects]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([fault, { length }]) => `${fault} in ${count(length)}`)
  const plans = nearbyPlansIn(nearby)
  const ofNearby = plans > 0 ? `, and above ${excludedRate(plans)} in ${plural(plans, 'nearby plan')}` : ''
  const ofOwn = `above ${excludedRate(own.length)} in ${plural(own.length, 'try', 'tries')} of the reproducer`
  return `Excludes a failure rate ${ofOwn}${ofNearby}. ${faults.length > 0 ? `Faults: ${faults.join(', ')}.` : 'No fault took effect.'}`
}

/** Explains why the line under `fixed` counts fewer nearby plans than have run. */
function untestedText(verification: Verification): string {
  const tries = triesIn(verification.count)
  const nearby = nearbyPlansIn(tries)
  const untested = nearby - nearbyPlansIn(tries.filter(({ result }) => result === 'passed'))
  return untested === 0 ? '' : `${count(untested)} of ${plural(nearby, 'plan')} could not have shown the failure`
}

/** With a higher rate, so many passes in a row have a chance below 5 %. */
function excludedRate(passes: number): string {
  return `${Math.ceil(100 * (1 - 0.05 ** (1 / passes)))} %`
}

function reproducerText({ isFromFile, planFile }: Reproducer, { now, used }: Verification): string {
  if (refutingTry(now))
    return `passes, but a nearby plan fails${isFromFile ? '' : '. The run below is the new reproducer'}`
  return used.planFile === planFile ? '' : `${dirname(used.planFile ?? '')}, which needs fewer passes`
}

function standingText(verification: Verification): string {
  const { failure, needed, newer, now, partialFix, passes, plan } = verification
  if (failure || newer.length > 0) {
    const afterwards = { ...standingOf(compare({ ...verification, call: '' }), plan.id), plan }
    const why = !failure && afterwards.needed > needed ? ', as each further attempt needs more' : ''
    return isOutOfReach(afterwards)
      ? 'their number depends on a failure rate, which is not known yet'
      : `a fix needs ${count(afterwards.needed)} in a row${why}`
  }
  if (isOutOfReach(verification)) {
    const excluded = passes > 0 ? `, which excludes a failure rate above ${excludedRate(passes)}` : ''
    return `${count(passes)} in a row${excluded}; the rate of the unfixed code is not known`
  }
  const before = passes - drawnFrom(now, plan.id).filter(({ result }) => result === 'passed').length
  const why = partialFix ? `, as the last unfixed code failed in only ${partialFix.hits} of ${partialFix.tries}` : ''
  return `${count(passes)} in a row${before > 0 ? `, ${count(before)} of them in earlier calls` : ''}; ${count(needed)} are needed${why}`
}

function branchText({ hasDiverged, used }: Verification): string {
  const at = `${((used.plan.world?.branches?.at(-1)?.atMs ?? 0) / 1000).toFixed(1)} s`
  if (hasDiverged) return `not used, because the run now differs before ${at}`
  return used.keptFingerprint === undefined ? '' : `the run is unchanged until ${at}, and the tries vary what follows`
}

/** Describes the named failure of the cited run, which need not be its headline. */
function failureText({ finding }: Reproducer, { failure }: Verification): string {
  if (failure === undefined) return ''
  const { outcome, plan } = failure
  if (failuresOf(labelOf(plan), outcome).length === 0) return `${outcome.expectedCrashes?.join(', ')}`
  return explanationOf(withProblemNamed(labelOf(plan), outcome, finding.signature))
}

/** The user has seen only the trail of the old rule. A simulated try has its trail in its stored run. */
function trailOfOtherRule(reproducer: Reproducer, { failure, named, now }: Verification): string[] {
  const dir = otherRule(reproducer, now) && failure?.run.dir
  const { outcome, plan } = (dir && storedRun(dir)) || {}
  const clues = outcome && plan && withProblemNamed(labelOf(plan), outcome, named).clues
  return trailLines(clues?.trail ?? []).map((line) => `  ${line}`)
}

function otherText({ failure, made }: OtherFailure): string {
  return failure.headline?.cause ?? explanationOf(made.finished.outcome)
}

/** The first sentence appears above the table, and the others below it. */
function adviceFor(reproducer: Reproducer, verification: Verification): string[] {
  const { answer, differences, others } = verification
  if (answer === 'still failing') return failingAdvice(reproducer, verification)
  if (answer === 'undecided') return undecidedAdvice(reproducer, verification)
  return [
    shownText(verification),
    ...(isUnedited(verification)
      ? ['No edit was detected. Unless your fix is elsewhere, these passes were luck.']
      : []),
    ...(hasFewNearby(verification)
      ? ['Only a few nearby plans have tested this fix. Before you rely on it, allow more with --for or --jobs.']
      : []),
    ...(differences.length > 0 ? ['Check that you intended these changes, because they can also hide a bug.'] : []),
    ...others
      .filter(({ failure, isAside }) => isAside || verification.before.some((each) => hasKind(each, failure.signature)))
      .slice(0, 1)
      .map(
        (other) =>
          `${other.isAside ? 'A nearby plan had another failure' : 'The old code had this failure too'}: ${otherText(other).split('\n')[0]}`,
      ),
  ]
}

/** Whether less than half of the wanted nearby plans have passed. The others had no time, or tested nothing. */
function hasFewNearby(verification: Verification): boolean {
  const tried = triesIn(verification.count).filter(isNearby)
  const passed = tried.filter(({ result }) => result === 'passed')
  return !verification.isFromFile && 2 * nearbyPlansIn(passed) < nearbyPlansIn(tried) + skippedNearby(verification)
}

function failingAdvice(reproducer: Reproducer, verification: Verification): string[] {
  const { changes, failure, named, now, plan, rate } = verification
  const { bug, name, options } = reproducer.plan.system
  const rule = otherRule(reproducer, now)
  const lead = rule
    ? `${reproducer.rule} no longer occurs. The run now breaks ${rule}. Fix that next.`
    : 'Fix the failure below.'
  const own = Object.entries(systemNamed(name).options).flatMap(([option, { default: usual }]) =>
    option in changes || (options[option] ?? usual) === usual ? [] : `${option}=${options[option]}`,
  )
  const all = [...(bug === undefined || 'bug' in changes ? [] : [`bug=${bug}`]), ...own]
  const occurrences = now.flatMap(({ failures }) => failures.filter(({ signature }) => signature === named))
  const isSymptom = occurrences.length > 0 && occurrences.every((each) => each.isSymptom)
  const isPartial = isRarer(
    rateOf(drawnFrom(now, plan.id), isFailed, ({ result }) => result !== 'neither'),
    rate,
  )
  return [
    isSymptom ? 'Fix the other failure first.' : lead,
    returnedText(verification),
    failure?.outcome.expectedCrashes &&
      'The definition lists a crash in expectedCrashes, which tolerates it but is no fix.',
    occurrences.length === 0 && 'The failure is another one, but a saved reproducer must pass in every way.',
    isPartial && !rule && 'The failure has become rarer, so the edit may be a partial fix.',
    isSymptom && 'It occurred only after another failure, which may cause it.',
    all.length > 0 && `The reproducer has its own options, unless you set them: ${all.join(', ')}.`,
  ].flatMap((text) => text || [])
}

function undecidedAdvice(reproducer: Reproducer, verification: Verification): string[] {
  const { plan, mode, isFromFile } = reproducer
  const { newer, now, old, others, rate, searches = [] } = verification
  const hiding = hidingFields(reproducer)
  if (hiding.length > 0)
    return [
      'Undo the edit of the definition until the proof is done.',
      `The edit of ${hiding.join(', ')} can hide this failure, so it proves no fix.`,
    ]
  const [growth] = now.flatMap(({ finished }) => remainingGrowth(reproducer, finished) ?? [])
  if (growth) return ['Decide this with a longer run of `simulate`.', 'The leak may remain below its limit.', growth]
  const ignored = newer.includes(ignoredError) && now.find(({ finished }) => finished.outcome.ignoredError)
  if (ignored)
    return ['Catch the error below where it occurs, or prevent it.', `${ignored.finished.outcome.ignoredError}.`]
  const fixOther = 'Fix the other failure below.'
  const form = others.find(({ isNew, made }) => isNew && mayRefute(made))
  if (form)
    return [
      fixOther,
      'The reproducer passes, but a nearby plan has a failure that may be the same bug in another form.',
      otherText(form),
    ]
  const added = others.find(({ isNew, failure }) => isNew && (isOfSystem(failure) || !isUntested(verification)))
  if (added) {
    const state = verification.isGone ? 'no longer occurs' : 'has not occurred again'
    const unseen = isUnedited(verification) ? 'this code had not shown yet' : 'is not known from before the edit'
    const since = old && !isUnedited(verification) ? 'the old code did not show' : unseen
    return [
      fixOther,
      `The named failure ${state}. The tries have a failure that ${since}, which may be the same bug in another form.`,
      otherText(added),
    ]
  }
  if (newer.length > 0 && others.every(({ isNew }) => !isNew))
    return [
      fixOther,
      'The definition now tolerates a crash that is new since the edit, which may be the same bug in another form.',
    ]
  const ofWaits = stallAdvice(reproducer, verification)
  if (ofWaits) return ofWaits
  const addsUp = verification.codeFingerprint !== undefined
  const again = addsUp ? 'Repeat the command, or give it more time with --for.' : 'Give it more time with --for.'
  if (verification.isInterrupted)
    return ['Repeat the command.', `The call was interrupted.${addsUp ? ' The next one continues its count.' : ''}`]
  const last = now.at(-1)
  if (last === undefined) {
    const need = ` A pass takes ${count(Math.ceil(plan.durationMs / 1000))} s, plus the start and the recovery of the nodes.`
    return ['Give it more time with --for.', `No try ended in time.${mode === 'real' ? need : ''}`]
  }
  // The files of these tries are removed, so only this text says what went wrong.
  if (isUntested(verification)) {
    const { outcome } = last.finished
    return [
      outcome.outcome === 'harness' && !isUnedited(verification)
        ? 'Check your last edit, because the store no longer runs.'
        : 'Find out why the tries were not counted, and repeat the command.',
      last.isRelated ? 'The tries had a failure that may be this bug in another form.' : 'No try tested the bug.',
      ...(outcome.outcome === 'valid' ? [] : [`The last one: ${explanationOf(outcome)}`]),
    ]
  }
  const wayToRate = isUnedited(verification)
    ? 'run shrink before your fix'
    : 'undo your fix, run shrink, and fix it again'
  const remaining = blockingForm(verification)
  if (remaining)
    return [
      fixOther,
      'The reproducer still has a failure that may be the same bug in another form. The named one has no failure rate, so its absence proves nothing.',
      otherText(remaining),
      ...(lacksRate(verification) ? [`For a proof, ${wayToRate}.`] : []),
    ]
  if (verification.isGone)
    return [again, `The reproducer passes, but ${plural(missingNearby(verification), 'nearby plan')} must pass too.`]
  const way = old ? 'allow more time to measure the old code' : wayToRate
  const known =
    rate.tries === 0
      ? 'has no failure rate yet'
      : `has failed in only ${rate.hits} of ${plural(rate.tries, 'try', 'tries')}`
  return [
    ...(lacksRate(verification)
      ? ['The failure has not occurred again, but that is no proof.']
      : [
          isFromFile
            ? 'It needs more time.'
            : `${again}${addsUp && verification.passes > 0 ? ' The passes add up.' : ''}`,
        ]),
    ...(searches.some(({ code }) => code === 'current') ? ['A search found no plan that fails with this code.'] : []),
    ...(rate.hits < 2 ? [`The reproducer ${known}. For a proof, ${way}.`] : []),
  ]
}

/** The time of the passes that a proof still needs. It is 0 while their number is not known. */
export function missingMs(progress: Progress): number {
  return isOutOfReach(progress) ? 0 : Math.max(0, progress.needed - progress.passes) * progress.plan.passMs
}

/** Whether a proof needs a rate that no further call with this code can measure. */
export function lacksRate(verification: Verification): boolean {
  return isOutOfReach(verification) && !verification.isFromFile && verification.old === undefined
}

/** The other form of the bug that prevents a proof, unless more time with the old code may still give a rate. */
export function blockingForm({
  hasOnlyOtherForms,
  lacksTime,
  now,
  old,
  others,
}: Verification): OtherFailure | undefined {
  if (!hasOnlyOtherForms || (lacksTime && old !== undefined)) return undefined
  return others.find(({ failure }) => now.some(({ form }) => form === failure.signature))
}

/** Whether there were tries, and none of them could have shown the failure. */
export function isUntested({ now, plan }: Verification): boolean {
  const drawn = drawnFrom(now, plan.id)
  return drawn.length > 0 && drawn.every(({ result }) => result === 'neither')
}
