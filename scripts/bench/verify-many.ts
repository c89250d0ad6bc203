/**
 * The third part of `bench:verify`: stores with three to five bugs at once, which are fixed in random order. Before each
 * fix, the store is simulated until it shows the failure that this bug has when it is alone. `verify` gets only that run.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { seededRandom } from '../../cluster/base/random.ts'
import { hasKind } from '../../controller/investigate/ledger/counting.ts'
import { reproducerOfRun } from '../../controller/investigate/verify/reproducer.ts'
import { verificationText } from '../../controller/investigate/verify/text.ts'
import { type FinishedRun, simulate } from '../../controller/run/parallel/finished-run.ts'
import { causeOf } from '../../results/findings/causes.ts'
import { isSame } from '../../results/findings/relation.ts'
import { wantedNamed } from '../../results/findings/wanted.ts'
import { readWithoutHistory } from '../../results/store/load.ts'
import { outcomes } from '../../results/store/outcome.ts'
import { defaultRoot as root } from '../../results/store/run.ts'
import {
  type Edit,
  enterCopy,
  enterStore,
  firstRun,
  limitS,
  sets,
  stored,
  verified,
  withBugTest,
} from './verify-projects.ts'

/** The store and its number of bugs. */
const stores = [
  ['library', 4],
  ['streaming', 3],
  ['pipelined', 4],
  ['library', 5],
  ['library', 3],
  ['streaming', 4],
  ['pipelined', 3],
  ['library', 4],
] as const
/** A failure that so many runs do not show is hidden by the other bugs. */
const mostRuns = 15

interface Bug {
  readonly name: string
  /** The first failure of the store with only this bug, and its seed. */
  readonly signature: string
  readonly seed: string
}

/** `chosen` has numbers of stores, from 1. Default: all. */
export async function manyTable(parent: string, chosen: readonly string[]): Promise<string> {
  const answers: string[] = []
  for (const [at, [store, size]] of stores.entries()) {
    if (chosen.length > 0 && !chosen.includes(String(at + 1))) continue
    const bugs = await drawnBugs(store, size, { seed: `store ${at + 1}`, parent })
    let project = enterStore(store, parent, withBugs(bugs))
    for (let misses = 0; bugs.length > 0; ) {
      const [bug] = bugs.splice(0, 1)
      assert(bug)
      const failed = await runWith(bug, { project, fixed: enterStore(store, parent, withBugs(bugs)) })
      const label = `store ${at + 1}, ${bug.name} beside ${bugs.length} others`
      if (failed === undefined) console.error(`${label}: ${bug.signature} is hidden`)
      // A user fixes the failures that are visible first.
      if (failed === undefined && misses++ < bugs.length) {
        bugs.push(bug)
        continue
      }
      const dir = failed && (await stored(failed.plan))
      project = enterCopy(project, parent, withBugs(bugs))
      answers.push(dir === undefined ? 'hidden' : await answerFor(label, dir, bug))
      misses = 0
    }
  }
  const countOf = (answer: string): number => answers.filter((each) => each === answer).length
  return [
    `fixes beside other bugs confirmed: ${countOf('fixed')} of ${answers.length - countOf('hidden')}`,
    `undecided: ${countOf('undecided')}; still failing, because another bug has the same failure: ${countOf('still failing')}`,
    `still failing without that failure: ${countOf('wrong')}; hidden by the other bugs, and so never found: ${countOf('hidden')}`,
  ].join('\n')
}

/** Bugs with the same failure are one finding, so a store gets only one of them. */
async function drawnBugs(
  store: string,
  size: number,
  { seed, parent }: { seed: string; parent: string },
): Promise<Bug[]> {
  const names = Object.values(sets).flatMap((set) =>
    Object.entries(set).flatMap(([each, bugs]) => (each === store ? bugs : [])),
  )
  const bugs: Bug[] = []
  // This bug needs an option of the store.
  for (const name of seededRandom(seed).shuffle(names.filter((each) => !each.startsWith('relay-')))) {
    if (bugs.length === size) break
    enterStore(store, parent, withBugs([{ name }]))
    const isWanted = (finished: FinishedRun): boolean => signaturesOf(finished).length > 0
    const failed = await firstRun({ flags: ['--first-seed', 'v6-1001'], runs: 200, isWanted })
    const [signature] = failed ? signaturesOf(failed) : []
    assert(failed && signature, `no run shows ${name}`)
    if (bugs.every((bug) => causeOf(bug.signature) !== causeOf(signature)))
      bugs.push({ name, signature, seed: failed.plan.seed })
  }
  return bugs
}

/** A run in which the fix of this bug changes nothing shows the same failure of another bug. */
async function runWith(
  { seed, signature }: Bug,
  dirs: { project: string; fixed: string },
): Promise<FinishedRun | undefined> {
  const isWanted = async (finished: FinishedRun): Promise<boolean> => {
    if (!isSame(signature, ...signaturesOf(finished))) return false
    const { plan } = finished
    const system = { ...plan.system, name: join(dirs.fixed, 'kv.yaml') }
    const again = await simulate({ id: '1', mode: 'sim', group: '', plan: { ...plan, system }, isTry: true })
    return !isSame(signature, ...signaturesOf(again)) || !isDeepStrictEqual(again.responses, finished.responses)
  }
  process.chdir(dirs.project)
  return firstRun({ flags: ['--first-seed', seed], runs: mostRuns, isWanted })
}

function withBugs(bugs: readonly Pick<Bug, 'name'>[]): Edit {
  return withBugTest(`(${JSON.stringify(bugs.map(({ name }) => name))} as string[]).includes(name)`)
}

function signaturesOf({ run }: FinishedRun): string[] {
  return run.failures.flatMap(({ outcome, signature }) => (outcomes[outcome].exitCode === 1 ? signature : []))
}

async function answerFor(label: string, dir: string, { signature }: Bug): Promise<string> {
  const reproducer = reproducerOfRun(root, readWithoutHistory(dir), wantedNamed(signature))
  const verification = await verified(label, reproducer, limitS)
  const { answer, isLate, now } = verification
  console.error(verificationText(reproducer, verification).replace(/^/gm, '    '))
  if (answer === 'still failing') return now.some((each) => hasKind(each, signature)) ? answer : 'wrong'
  return isLate ? 'undecided' : answer
}
