/** Words the tries and the answer of a verification, for the terminal and the library. */
import { dirname } from 'node:path'
import type { Options } from '../../cluster/base/settings.ts'
import { rateText } from '../../results/findings/findings.ts'
import { failuresIn, isOwn } from '../../results/findings/grouping.ts'
import { shows } from '../../results/findings/wanted.ts'
import { explanationOf, headlineOf } from '../../results/report/headline/headline.ts'
import { count, plural } from '../../results/report/wording/figures.ts'
import { quoted } from '../../results/report/wording/shell.ts'
import { systemNamed } from '../plan/parts.ts'
import { mostPassesWithoutBranch, simulatedPassesNeeded } from '../shrink/chance.ts'
import { hasOldCode, type OldCodeOptions } from '../simulate/old-code.ts'
import { canUseOldCode, oldCodeSearch, proofMs } from './duration.ts'
import { isRule } from './judged.ts'
import { type Reproducer, runOf } from './reproducer.ts'
import type { Series, Standing, Try } from './series.ts'
import type { Verification } from './verify.ts'

/** The first line of a call: the finding, and how long its proof may take. */
export function openingText(series: Series, options: { readonly forMs: number } & OldCodeOptions): string {
  const { finding, title, branch } = series.reproducer
  const { passes, needed: unbranched } = series.standing()
  const needed = Math.min(
    unbranched,
    branch && unbranched > mostPassesWithoutBranch ? simulatedPassesNeeded(branch.rate) : unbranched,
  )
  const left = Math.max(1, needed - passes)
  const estimate =
    needed === unbranched && canUseOldCode(series, options)
      ? `A proof takes about ${roughly(proofMs(series.reproducer, oldCodeSearch.usualRuns))}, because the failure is first measured with the old code`
      : `A proof needs ${plural(left, passes > 0 ? 'more pass' : 'pass', passes > 0 ? 'more passes' : 'passes')}, about ${roughly(proofMs(series.reproducer, left))}`
  return `${finding.signature}: ${title}. ${estimate}.`
}

function roughly(ms: number): string {
  const seconds = ms / 1000
  if (seconds < 100) return `${Math.max(5, Math.round(seconds / 5) * 5)} s`
  return seconds < 6000 ? `${Math.round(seconds / 60)} min` : `${count(Math.round(seconds / 3600))} h`
}

/** `passed   12.3 s  3 of 5 passes`. */
export function tryText({ finished, purpose, result, reason }: Try, { passes, needed }: Standing): string {
  const { outcome, run } = finished
  const progress = purpose === 'test' && passes > 0 ? passesText({ passes, needed }) : ''
  const detail = result === 'passed' ? progress : (reason ?? headlineOf(outcome).title)
  const where = purpose === 'measure' ? 'with the old options' : ''
  return `${result.padEnd(7)} ${run.seconds.toFixed(1).padStart(5)} s  ${[where, detail].filter(Boolean).join(': ')}`.trimEnd()
}

/** Says how the exact repetition of a simulated run has ended. */
export function storedText({ result, reason }: Try): string {
  if (result === 'failed') return 'The stored run still fails.'
  if (result === 'neither') return `The stored run no longer shows the bug, but is no pass (${reason}).`
  return 'The stored run passes now. Any edit can cause that, so new tries follow.'
}

export function passesText({ passes, needed }: Pick<Standing, 'passes' | 'needed'>): string {
  return `${count(passes)} of ${plural(needed, 'pass', 'passes')}`
}

/** `--set a=1 --set b=2`. */
export function setFlags(options: Options): string {
  return Object.entries(options)
    .map(([name, value]) => `--set ${quoted(`${name}=${value}`)}`)
    .join(' ')
}

/** The first line begins with the answer. */
export function verificationText(reproducer: Reproducer, verification: Verification): string {
  const { answer, changes, failure, newFailure, tries, used } = verification
  const exact = tries.find(({ isExact, result }) => isExact && result === 'failed')
  const isStored =
    reproducer.mode === 'sim' && [reproducer, used].some(({ plan }) => plan.seed === exact?.finished.plan.seed)
  const timed = tries.filter(({ isExact }) => !isExact)
  const [failed, passed] = [countOf(timed, 'failed'), countOf(timed, 'passed')]
  const now = [
    ...(exact ? [isStored ? 'with its stored timing' : 'with another plan'] : []),
    ...(failed + passed > 0 ? [`in ${count(failed)} of ${plural(failed + passed, 'try', 'tries')}`] : []),
  ]
  const useless = [...Map.groupBy(tries, ({ reason }) => reason)]
  const beside = tries.flatMap(({ others, result }) => (result === 'passed' ? others : []))
  const rows: readonly Row[] = [
    ['options', setFlags(changes)],
    [
      'reproducer',
      used.planFile === reproducer.planFile ? '' : `${dirname(used.planFile ?? '')}, which needs fewer passes`,
    ],
    ['branch', branchText(verification)],
    ['now', now.length === 0 ? '' : `failed ${now.join(', and ')}`],
    ...useless.map(([reason, same]): Row => ['not counted', reason ? `${reason} (${count(same.length)})` : '']),
    ...[...Map.groupBy(beside, String)].map(
      ([name, same]): Row => [
        used.isByCauseAlone ? 'other bug' : 'older bug',
        `${name}, in ${count(same.length)} of the passes`,
      ],
    ),
    ...(failure && reproducer.isFromFile ? [] : standingRows(verification)),
    ['failure', failure ? explanationOf(failure.outcome) : ''],
    ['shown as', otherFormText(reproducer, verification)],
    ['run', (failure ?? (reproducer.mode === 'sim' ? newFailure : undefined))?.run.dir ?? ''],
  ]
  return [
    `${answer}: ${reproducer.finding.signature}`,
    ...rows.flatMap(([label, text]) => (text === '' ? [] : `  ${label.padEnd(11)}  ${text}`)),
    ...adviceFor(reproducer, verification),
  ].join('\n')
}

/** A row without a text is left out. */
type Row = readonly [label: string, text: string]

/** A failure counts under any related name. After an edit, another name often belongs to the next bug. */
function otherFormText({ finding, isFromFile }: Reproducer, { failure }: Verification): string {
  const failures = failure && !isFromFile ? failuresIn(failure.run) : []
  if (failures.some((each) => isOwn(each, finding))) return ''
  const other = failures.find((each) => shows(each, finding))
  return other ? `${other.signature}, which is this bug in another form, or a second bug` : ''
}

function branchText({ hasDiverged, used }: Verification): string {
  const at = `${((used.plan.world?.branches?.at(-1)?.atMs ?? 0) / 1000).toFixed(1)} s`
  if (hasDiverged) return `not used, because the run now differs before ${at}`
  return used.keptFingerprint === undefined ? '' : `the run is unchanged until ${at}, and the tries vary what follows`
}

function standingRows({ failure, newFailure, rate, tries, passes, needed, used }: Verification): Row[] {
  const later = rate.tries === 0 ? 'its rate was never measured' : `then in 0 of ${plural(rate.tries, 'try', 'tries')}`
  const failed = rate.hits > 0 ? `failed in ${rateText(rate)}` : `failed once; ${later}`
  const before = passes - countOf(tries, 'passed')
  const earlier = before > 0 ? `, ${count(before)} of them in earlier calls` : ''
  const counted = `${count(passes)} in a row${earlier}; ${count(needed)} are needed`
  return [
    [failure ? 'so far' : 'before', failed],
    ['passes', failure || (newFailure && !used.isByCauseAlone) ? `a fix needs ${count(needed)} in a row` : counted],
  ]
}

function countOf(tries: readonly Try[], result: Try['result']): number {
  return tries.filter((each) => each.result === result).length
}

const again = 'Repeat the command, or give it more time with --for. The passes add up.'

function adviceFor(reproducer: Reproducer, verification: Verification): string[] {
  const { finding, plan, mode, isFromFile } = reproducer
  const { answer, changes, hasSearched, isCauseGone, newFailure, rate, tries, used } = verification
  if (isCauseGone && newFailure) {
    const gone = isRule(finding) ? 'This rule no longer breaks' : 'This failure no longer occurs'
    return [
      `${gone}, and here is another failure: ${explanationOf(newFailure.outcome)}`,
      ...(answer === 'fixed'
        ? []
        : ['That may be a second bug, or a symptom of this one. Fix it, and then try again.']),
    ]
  }
  if (answer === 'fixed') return []
  if (answer === 'still failing') {
    const { bug, name, options } = plan.system
    const kind = systemNamed(name)
    const own = Object.entries(kind.options).flatMap(([option, { default: usual }]) =>
      option in changes || (options[option] ?? usual) === usual ? [] : `${option}=${options[option]}`,
    )
    const all = [...(bug === undefined || 'bug' in changes ? [] : [`bug=${bug}`]), ...own]
    return all.length === 0 ? [] : [`The reproducer has its own options, unless you set them: ${all.join(', ')}.`]
  }
  const ignored = newFailure?.outcome.outcome === 'valid' && newFailure.outcome.ignoredError
  if (ignored) return [`${ignored}.`, 'Catch that error where it occurs, or prevent it, and then try again.']
  const last = tries.at(-1)
  if (last === undefined) {
    const need = ` A pass takes ${count(Math.ceil(plan.durationMs / 1000))} s, plus the start and the recovery of the nodes.`
    return [`No try ended in time.${mode === 'real' ? need : ''}`]
  }
  // The files of these tries are removed, so only this text says what went wrong.
  if (tries.every(({ reason }) => reason !== undefined)) {
    const { outcome } = last.finished
    return [
      'No try tested the bug.',
      ...(outcome.outcome === 'valid' ? [] : [`The last one: ${explanationOf(outcome)}`]),
    ]
  }
  if (newFailure && used.isByCauseAlone)
    return [`This cause has not shown again, but here is another failure: ${explanationOf(newFailure.outcome)}`, again]
  if (newFailure) {
    return [
      `The other failure: ${explanationOf(newFailure.outcome)}`,
      'It may be the same bug in another form. Fix it, and then try again.',
    ]
  }
  return [
    isFromFile ? 'It needs more time.' : again,
    ...(hasSearched && used.plan === plan ? ['A search found no plan that fails with this code.'] : []),
    ...(rate.hits < 2 ? [`The reproducer has hardly ever failed. To need fewer passes, ${wayToRate(used)}.`] : []),
  ]
}

function wayToRate(reproducer: Reproducer): string {
  const onUnfixed = 'run shrink or verify on the code that has the bug'
  const run = runOf(reproducer)
  return run && hasOldCode(run, {})
    ? `allow more time to measure the old code, as with --for 15m, or ${onUnfixed}`
    : onUnfixed
}
