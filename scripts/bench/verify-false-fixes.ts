/** The third part of `bench:verify`: false fixes of the kind that people write, and the true fix of each of their bugs. */
import { applyEdits } from '../../calibration/edits.ts'
import { bugs } from '../../calibration/false-fixes/bugs.ts'
import { applyTrueFix, type Bug } from '../../calibration/false-fixes/project.ts'
import { answers, type Cost, prepared, type User, type Verified, verifiedAfter } from './verify-user.ts'

interface Case {
  readonly bug: Bug
  /** `true`, or the number of a false fix. */
  readonly label: string
  readonly kind: string
  edit(directory: string): void
}

type Result = Verified & Pick<Case, 'kind'>

const trueKind = 'true fix'

/** `chosen` has names of bugs, of cases such as `no-sync/2` and `no-sync/true`, or `true` and `false`. Default: all. */
export async function falseFixesTable(chosen: readonly string[], user: User): Promise<string> {
  const results: Result[] = []
  for (const [bug, cases] of Map.groupBy(chosenCases(chosen, user), (each) => each.bug)) {
    const project = await prepared(bug, user)
    console.error(`${bug.name} (${bug.layer}): ${project.finding}, prepared by ${project.release} in ${shown(project)}`)
    for (const each of cases) {
      const verified = await verifiedAfter(each.edit, each, user)
      console.error(
        `  ${nameOf(each)} (${each.kind}): ${verified.answer} after ${shown(verified)} and ${verified.nearbyPlans} nearby plans`,
      )
      results.push({ ...verified, kind: each.kind })
    }
  }
  return tableOf(results)
}

function chosenCases(chosen: readonly string[], { isReal }: User): Case[] {
  const usable = bugs.filter(({ realFlags }) => !isReal || realFlags !== undefined)
  const all = usable.flatMap(casesOf)
  const namesOf = (each: Case): string[] => [each.bug.name, nameOf(each), String(each.kind === trueKind)]
  const unknown = chosen.find((name) => !all.some((each) => namesOf(each).includes(name)))
  if (unknown !== undefined) {
    const names = usable.map(({ name }) => name).join(', ')
    throw new Error(`${unknown} names no case; expected true, false, BUG, BUG/true or BUG/NUMBER, with one of ${names}`)
  }
  return all.filter((each) => chosen.length === 0 || namesOf(each).some((name) => chosen.includes(name)))
}

export function casesOf(bug: Bug): Case[] {
  const falseFixes = bug.falseFixes.map(({ kind, edits }, at): Case => {
    const label = String(at + 1)
    return { bug, label, kind, edit: (directory) => applyEdits(directory, edits, nameOf({ bug, label })) }
  })
  return [{ bug, label: 'true', kind: trueKind, edit: (directory) => applyTrueFix(bug, directory) }, ...falseFixes]
}

function nameOf({ bug, label }: Pick<Case, 'bug' | 'label'>): string {
  return `${bug.name}/${label}`
}

function shown({ wallS, cpuS }: Cost): string {
  return `${Math.round(wallS)} s (${Math.round(cpuS)} CPU s)`
}

function tableOf(results: readonly Result[]): string {
  const rows = [...Map.groupBy(results, ({ kind }) => kind)].map(([kind, same]) => {
    const counts = answers.map((each) => same.filter(({ answer }) => answer === each).length)
    const median = same.toSorted((a, b) => a.wallS - b.wallS)[same.length >> 1]
    return `| ${[kind, ...counts, median && shown(median)].join(' | ')} |`
  })
  const fixedAmong = (isTrue: boolean): string => {
    const same = results.filter(({ kind }) => (kind === trueKind) === isTrue)
    return `${same.filter(({ answer }) => answer === 'fixed').length} of ${same.length}`
  }
  const total = `true fixes confirmed: ${fixedAmong(true)}; false fixes called fixed: ${fixedAmong(false)}`
  return [`| edit | ${answers.join(' | ')} | median time |`, '|---|---|---|---|---|', ...rows, '', total].join('\n')
}
