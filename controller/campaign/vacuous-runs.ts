/** Decides how many vacuous runs a campaign may have, and says so if it has more. */
import { count, plural } from '../../results/format/figures.ts'
import { exitCodeOf, type OutcomeName } from '../../results/store/outcome.ts'

/**
 * Some drawn faults have no effect by chance, so a tenth of the runs with drawn settings may be vacuous. The search of
 * `faultline test` is `brief`, and often has fewer than ten runs. Two of them may be vacuous, if as many have a result.
 */
export type Settings = 'drawn' | 'brief' | 'named'

/** The worst exit code of these runs and `moreValid` others. No runs at all are vacuous. */
export function exitCodeOfRuns(settings: Settings, seen: readonly OutcomeName[], moreValid = 0): number {
  const isVacuous = vacuousText(settings, seen, { noun: 'run', moreValid }) !== undefined
  return exitCodeOf([...seen.filter((outcome) => outcome !== 'vacuous'), isVacuous ? 'vacuous' : 'valid'])
}

/** Why these runs prove too little, as a clause; `undefined` if enough of them have a result. */
export function vacuousText(
  settings: Settings,
  seen: readonly OutcomeName[],
  { moreValid, noun }: { readonly noun: string; readonly moreValid: number },
): string | undefined {
  const finished = seen.length + moreValid
  if (finished === 0) return `no ${noun} finished`
  const vacuous = seen.filter((outcome) => outcome === 'vacuous').length
  const most = { named: 0, drawn: finished / 10, brief: Math.max(finished / 10, Math.min(2, finished / 2)) }
  if (vacuous <= most[settings]) return undefined
  const text = `${count(vacuous)} of ${plural(finished, noun)} ${vacuous === 1 ? 'was' : 'were'} vacuous`
  return settings === 'drawn' ? `${text}, which is more than a tenth` : text
}
