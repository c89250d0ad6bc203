/** Decides how many vacuous runs a campaign may have, and says so if it has more. */
import { count, plural } from '../../results/format/figures.ts'
import { exitCodeOf, type OutcomeName } from '../../results/store/outcome.ts'

/** Some drawn faults have no effect by chance, so a tenth of the runs with drawn settings may be vacuous. */
export type Settings = 'drawn' | 'named'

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
  if (vacuous <= (settings === 'drawn' ? finished / 10 : 0)) return undefined
  const text = `${count(vacuous)} of ${plural(finished, noun)} ${vacuous === 1 ? 'was' : 'were'} vacuous`
  return settings === 'drawn' ? `${text}, which is more than a tenth` : text
}
