/**
 * A seed names its planner, so the same options give the same plan in later versions. `v6-7` draws every setting that is
 * left open, as a campaign does. `v6-plain-7` keeps the default settings. A string without a version is a seed of version 1.
 */
import { UsageError } from '../../../cluster/base/usage.ts'
import { seedSource } from './seed-source.ts'

/** `controller/planning/planner/versions.ts` has the planner of each. */
const versions = [2, 3, 4, 5, 6] as const
const newestVersion: SeedVersion = 6

export type SeedVersion = (typeof versions)[number]

/** A seed of version 2 or later. */
export interface Seed {
  readonly version: SeedVersion
  readonly number: number
  readonly isVaried: boolean
}

export function seedText({ version = newestVersion, number, isVaried }: Omit<Seed, 'version'> & Partial<Seed>): string {
  return `v${version}-${isVaried ? '' : 'plain-'}${number}`
}

/** Returns `undefined` for a seed of version 1. Throws a `UsageError` for one of a later version. */
export function parseSeed(text: string): Seed | undefined {
  const [, itsVersion = '1', plain, digits] = /^v([1-9]\d*)-(plain-)?(0|[1-9]\d{0,14})$/.exec(text) ?? []
  if (itsVersion === '1') return undefined
  const version = versions.find((each) => each === Number(itsVersion))
  if (version !== undefined) return { version, number: Number(digits), isVaried: plain === undefined }
  throw new UsageError({
    given: `the seed ${text}, which is for a later version of faultline`,
    expected: `a seed such as ${firstSeed}, or a newer faultline`,
  })
}

export function randomSeed(): string {
  return seedText({ number: seedSource.ofRun(), isVaried: false })
}

/** Applies `--vary` or `--plain` to a seed. Seeds of version 1 cannot express it, and stay as they are. */
export function withVariation(text: string, isVaried: boolean | undefined): string {
  const seed = parseSeed(text)
  return seed === undefined || isVaried === undefined ? text : seedText({ ...seed, isVaried })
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
