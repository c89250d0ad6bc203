/** The runs that a campaign names although it has no report of them. Only its command repeats such a run, not its seed. */

import { type CampaignRun, isPlanned } from '../../findings/finding.ts'
import type { FindingRow } from '../../findings/rows.ts'
import { asSentence, count, plural } from '../../format/figures.ts'
import { visible } from '../../format/html.ts'
import { isFailure } from '../../store/outcome.ts'
import { escapeMarkdown } from '../formats/markdown.ts'

interface Listed {
  readonly runs: readonly CampaignRun[]
  readonly findings?: readonly FindingRow[]
}

/** `summary.md` has the commands of this many runs that are not stored. */
const maxCommands = 20

/**
 * The failed simulations that have a command and no files. A finding stores its reproducer, and one run for each of its other
 * failures. The runs of a suite have no command: its first seed repeats them all.
 */
export function unstoredFailures({ findings = [], runs }: Listed): CampaignRun[] {
  const stored = new Set(
    findings.flatMap(({ dir, repeat, wholeRepeat }) => (dir === undefined ? [] : (wholeRepeat ?? repeat ?? []))),
  )
  for (const repeat of findings.flatMap(({ otherRepeats = [] }) => otherRepeats)) stored.add(repeat)
  return plannedFailures(runs).filter(({ dir, repeat }) => dir === undefined && repeat && !stored.has(repeat))
}

/** `5 of 8 failed runs are not stored`; `undefined` if all are. */
export function unstoredText(summary: Listed): string | undefined {
  const { length } = unstoredFailures(summary)
  if (length === 0) return undefined
  return `${count(length)} of ${plural(plannedFailures(summary.runs).length, 'failed run')} ${length === 1 ? 'is' : 'are'} not stored`
}

/** The first run with each error of the setup. These errors are no findings. */
export function setupErrorRuns({ runs }: Listed): CampaignRun[] {
  return [...Map.groupBy(runs.filter(hasSetupError), ({ title }) => title).values()].flatMap(([first]) => first ?? [])
}

/** With a known issue, the error has a finding instead. */
export function hasSetupError({ setupErrorKind, signature }: CampaignRun): boolean {
  return setupErrorKind !== undefined && signature === undefined
}

/** The lines of `summary.md` about errors of the setup. An indented block keeps the lines of a log. */
export function setupErrorsMarkdown(summary: Listed): string[] {
  return setupErrorRuns(summary).flatMap(({ cause, repeat }) => {
    const [sentences = '', ...output] = cause.split('\n')
    return [
      '',
      `✕ ${escapeMarkdown(sentences)}`,
      ...(output.length === 0 ? [] : ['', ...output.map((line) => `    ${visible(line)}`)]),
      ...(repeat === undefined ? [] : commandBlock([repeat])),
    ]
  })
}

/** The lines of `summary.md` about the failed runs without files, the vacuous runs, and the valid runs with a warning. */
export function notableRunsMarkdown(summary: Listed): string[] {
  const weak = Object.entries({
    'vacuous run': summary.runs.filter(({ outcome }) => outcome === 'vacuous'),
    'weak valid run': summary.runs.filter(({ outcome, title }) => outcome === 'valid' && title !== undefined),
  })
  return [
    ...unstoredMarkdown(summary),
    ...weak.flatMap(([noun, ofKind]) =>
      ofKind
        .slice(0, 1)
        .flatMap(({ id, cause, repeat }) => [
          '',
          `${plural(ofKind.length, noun)}, such as ${escapeMarkdown(`${id}. ${asSentence(cause)}`)}`,
          ...(repeat === undefined ? [] : commandBlock([repeat])),
        ]),
    ),
  ]
}

function unstoredMarkdown(summary: Listed): string[] {
  const unstored = unstoredFailures(summary)
  if (unstored.length === 0) return []
  const commands = unstored
    .slice(0, maxCommands)
    .flatMap(({ findings = [], outcome, repeat }) => [`# ${findings.join(', ') || outcome}`, repeat ?? ''])
  const more = unstored.length > maxCommands ? ' `summary.json` has those of further runs, as `repeat`.' : ''
  const text = `${unstoredText(summary)}, because a campaign keeps only one for each kind of failure. Each command simulates a run again, and stores it.${more}`
  return ['', text, ...commandBlock(commands)]
}

function plannedFailures(runs: readonly CampaignRun[]): CampaignRun[] {
  return runs.filter((run) => isPlanned(run) && isFailure(run.outcome) && !hasSetupError(run))
}

function commandBlock(lines: readonly string[]): string[] {
  return ['', '```sh', ...lines.map(visible), '```']
}
