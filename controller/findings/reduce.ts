/** The second phase of a search: makes a loop smaller, as long as it fails about as quickly and as often. */
import { type Attempts, costOf, fitted, isFaithful, type Measured, type Tally, untried } from './attempts.ts'
import { canRun, type Loop } from './loop.ts'
import { finePasses, mainPasses, type Pass, shorter } from './smaller.ts'

export interface ReduceOptions {
  /** When the phase must end, if this is its result. */
  readonly untilMs: (smallest: Measured) => number
  readonly onSmaller: (smaller: Measured) => void
}

/** The hits that a smaller loop needs. Among many loops, some fail once by chance. */
const enoughHits = { sim: 6, real: 2 }
/** A smaller loop may take this many times the seconds per failure of the quickest one. Few tries measure no finer. */
const slack = 1.35
/** A simulated loop that fails more rarely is reduced with its failing seed, as its rate would take too long to measure. */
const leastRate = 0.2

export async function reduce(found: Measured, attempts: Attempts, options: ReduceOptions): Promise<Measured> {
  const { mode } = attempts
  const wanted = enoughHits[mode]
  const { hits, tries, best } = found.tally
  const isRare = hits < 2 || hits < leastRate * tries
  if (isRare && mode === 'real') return { ...found, loop: fitted(found, mode) }
  // Most proposals pass, and a real pass is expensive. So they get less time than the result.
  const proposing = (measured: Measured): Loop =>
    isRare ? measured.loop : fitted(measured, mode, mode === 'real' ? 1.75 : undefined)
  const allowedMisses = Math.round((wanted * (tries - hits)) / hits)
  let quickest = costOf(found.tally, mode) / hits
  const { seed, world } = best?.plan ?? found.loop.plan
  const failing = { ...found.loop, plan: { ...found.loop.plan, seed, ...(world && { world }) } }
  let smallest: Measured = isRare ? { ...found, loop: failing } : found
  const result = (): Measured => (isRare ? smallest : { ...smallest, loop: fitted(smallest, mode) })

  /** Gives up as soon as the loop could not make up for its misses. */
  const confirmed = async (loop: Loop): Promise<Measured | undefined> => {
    const untilMs = options.untilMs(result())
    if (isRare) {
      const tally = await attempts.add({ loop, tally: untried }, { untilMs, keepsSeed: true })
      return tally?.best && { loop, tally }
    }
    let tally: Tally | undefined = untried
    while (tally.hits < wanted) {
      tally = await attempts.add({ loop, tally }, { untilMs })
      if (tally === undefined || tally.tries - tally.hits > allowedMisses) return undefined
      if (costOf(tally, mode) + quickest * (wanted - tally.hits) > slack * quickest * wanted) return undefined
    }
    if (!isFaithful(tally)) return undefined
    quickest = Math.min(quickest, costOf(tally, mode) / wanted)
    return { loop, tally }
  }

  const inTime: Pass = (loop) => (isRare || 2 * smallest.tally.earlyHits < smallest.tally.hits ? shorter(loop) : [])
  const seen = new Set<string>()
  for (let before: Measured | undefined; before !== smallest; ) {
    before = smallest
    for (const pass of [inTime, ...mainPasses, ...(mode === 'sim' ? finePasses : [])]) {
      // After a success the list is shorter, and the next proposal is at the same place.
      for (let at = 0, proposals = pass(proposing(smallest)); ; ) {
        const loop = proposals[at]
        if (loop === undefined) break
        if (attempts.isOver(options.untilMs(result()))) return result()
        const key = JSON.stringify(loop)
        const smaller = seen.has(key) || !canRun(loop) ? undefined : await confirmed(loop)
        seen.add(key)
        if (smaller === undefined) at++
        else {
          smallest = smaller
          options.onSmaller(smaller)
          proposals = pass(proposing(smaller))
        }
      }
    }
  }
  return result()
}
