/**
 * Seeds. `v6-7` draws every setting that is left open, as a campaign does, and `v6-plain-7` keeps the default settings. The
 * prefix names the planner, so a printed seed either draws the same plan or is refused. A stored plan needs no planner.
 */
import { seededRandom } from '../../../cluster/base/random.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { type Plan, seedPrefix } from '../../../nemesis/plan/plan.ts'
import { seedSource } from './seed-source.ts'

export interface Seed {
  readonly number: number
  readonly isVaried: boolean
}

export function seedText({ number, isVaried }: Seed): string {
  return `${seedPrefix}${isVaried ? '' : 'plain-'}${number}`
}

/**
 * Reads a seed, whose prefix is optional. `isUsuallyVaried` decides for one without any prefix, such as `7`. A string that is
 * no number stands for a number. Throws a `UsageError` for the seed of another planner.
 */
export function parseSeed(text: string, isUsuallyVaried = false): Seed {
  const [, prefix, plain, name = ''] = /^(v\d+-)?(plain-)?(.*)$/s.exec(text) ?? []
  if (prefix !== undefined && prefix !== seedPrefix) throw otherPlanner(text)
  return {
    number: /^\d{1,15}$/.test(name) ? Number(name) : seededRandom(name).uint32(),
    isVaried: plain === undefined && (prefix !== undefined || isUsuallyVaried),
  }
}

function otherPlanner(text: string): UsageError {
  return new UsageError({
    given: `the seed ${text}, which is for the planner of another release`,
    expected: `a seed such as ${firstSeed}. To repeat the run of that seed, use its stored plan`,
    type: 'npx faultline replay RUN, or the same command with --plan RUN/plan.json as its only setting',
  })
}

export function randomSeed(): string {
  return seedText({ number: seedSource.ofRun(), isVaried: false })
}

/** The seed with the same number that keeps the default settings. */
export function plainSeed(text: string): string {
  return seedText({ ...parseSeed(text), isVaried: false })
}

/** The seed that comes `count` after one that ends in a number. */
export function seedAfter(first: string, count: number): string {
  return first.replace(/\d+$/, (number) => String(Number(number) + count))
}

/** The number at the end of a seed, or of the id of a run; 0 if there is none. */
export function numberOf(text: string): number {
  return Number(/\d+$/.exec(text)?.[0] ?? 0)
}

/** The first seed of a command that names none. */
export const firstSeed = seedText({ number: 1, isVaried: true })

/** The 420 rotations divide evenly among any number of nodes up to seven. */
const mostRotation = 419

/** The same settings and faults with other operations and timings, and on other nodes if the plan has a rotation. */
export function withSeed({ world, ...plan }: Plan, seed: string): Plan {
  const { seed: _seed, branches: _branches, ...others } = world ?? {}
  const isRedrawn = plan.rotation !== undefined && seed !== plan.seed
  const rotation = isRedrawn && { rotation: seededRandom(seed).fork('rotation').between(0, mostRotation) }
  return { ...plan, seed, ...rotation, ...(Object.keys(others).length === 0 ? {} : { world: others }) }
}
