/** The second phase of a search: makes a loop smaller, as long as it fails about as quickly and as often. */

import { isRare } from '../../../results/findings/reproducers.ts'
import { withSeed } from '../../planning/inputs/seed.ts'
import { fewOks } from '../../run/judge/reasons.ts'
import {
  type Attempts,
  costOf,
  fitted,
  hasDrifted,
  isFaithful,
  type Measured,
  type Tally,
  untried,
} from './attempts.ts'
import { canRun, changed, type Loop, roundedMs } from './loop.ts'
import { finePasses, loadPasses, mainPasses, type Pass, shorter, withoutFiller } from './smaller.ts'

export interface ReduceOptions {
  /** When the phase must end, if this is its result. */
  readonly untilMs: (smallest: Measured) => number
  /** The fine passes begin no proposal after they have taken this time together. */
  readonly fineMs: number
  readonly onSmaller: (smaller: Measured) => void
}

/** The hits that a smaller loop needs. Among many loops, some fail once by chance. */
const enoughHits = { sim: 6, real: 2, afterNoMiss: 4 }
/** A smaller loop may take this many times the seconds per failure of the quickest one. Few tries measure no finer. */
const slack = 1.35
/** The passes that remove no fault and no node may together delay the failure so much. Each pass of `verify` pays for it. */
const delay = { factor: 2, freeMs: 3_000 }

/** The load stays high enough for a `valid` run in this time, because each pass of `verify` takes all of it. */
const longestValidMs = 20_000

interface TrialLimits {
  readonly untilMs: number
  /** The most time that the main phases may take for each hit. */
  readonly msPerHit: number
}

/** Returns the tally of a smaller loop if that can replace the present one. */
type Trial = (loop: Loop, limits: TrialLimits) => Promise<Tally | undefined>

export async function reduce(found: Measured, attempts: Attempts, options: ReduceOptions): Promise<Measured> {
  const { mode } = attempts
  // The rate of each smaller loop would take too long to measure. Only a simulation can repeat a failing seed instead.
  const keepsSeed = isRare(found.tally)
  if (keepsSeed && mode === 'real') return { ...found, loop: fitted(found, mode) }
  const trial = keepsSeed ? withFailingSeed(found, attempts) : withNewSeeds(found, attempts)
  let smallest = found
  const result = (): Measured => (keepsSeed ? smallest : { ...smallest, loop: fitted(smallest, mode) })
  // A run that ends at its failure does not grow with its main phase.
  const mayGrow = ({ tally }: Measured): boolean => !keepsSeed && 2 * tally.earlyHits >= tally.hits
  const lengthened = (): Measured => (mode === 'sim' && mayGrow(smallest) ? withValidLength(result()) : result())
  const lackOf = (each: Measured): number =>
    validMs(each) / Math.max(each.loop.plan.durationMs, mayGrow(each) ? longestValidMs : 0)
  const canPass = (each: Measured): boolean => mode === 'real' || lackOf(each) <= Math.max(1, lackOf(smallest))
  const mayReplace = async (loop: Loop, limits: TrialLimits): Promise<Tally | undefined> => {
    const tally = isNew(loop) && canPass({ loop, tally: smallest.tally }) ? await trial(loop, limits) : undefined
    return tally && canPass({ loop, tally }) && (!hasDrifted(tally) || hasDrifted(smallest.tally)) ? tally : undefined
  }
  // Most proposals pass, and a real pass is expensive. So they get less time than the result.
  const proposing = (): Loop => (mode === 'real' ? fitted(smallest, mode, 1.75) : result().loop)
  const inTime: Pass = (loop) => (mayGrow(smallest) ? [] : shorter(loop))
  const passes = [inTime, ...mainPasses, ...loadPasses]
  const seen = new Set<string>()
  const isNew = (loop: Loop): boolean => seen.size < seen.add(JSON.stringify(loop)).size && canRun(loop, mode)
  // A simulated proposal needs several hits, so its own tries keep the cores busy.
  const proposalsAtOnce = (): number => (mode === 'sim' && !keepsSeed ? 1 : attempts.jobs(smallest.loop))
  let { fineMs } = options
  let undelayed = found.tally
  for (let before: Measured | undefined; before !== smallest;) {
    before = smallest
    for (const pass of mode === 'sim' ? [withoutFiller, ...passes, ...finePasses] : passes) {
      const isFine = finePasses.includes(pass)
      const isMinor = isFine || loadPasses.includes(pass)
      const msPerHit =
        isMinor && mode === 'sim'
          ? Math.max(delay.freeMs, (delay.factor * undelayed.mainMs) / undelayed.hits)
          : Infinity
      // After a success the list is shorter, and the next proposal is at the same place.
      for (let at = 0, proposals = pass(proposing()); at < proposals.length;) {
        const untilMs = options.untilMs(result())
        if (attempts.isOver(untilMs)) return lengthened()
        if (isFine && fineMs <= 0) break
        const beganMs = attempts.nowMs
        const loops = proposals.slice(at, at + proposalsAtOnce())
        const tallies = await Promise.all(loops.map((loop) => mayReplace(loop, { untilMs, msPerHit })))
        if (isFine) fineMs -= attempts.nowMs - beganMs
        const first = tallies.findIndex((tally) => tally !== undefined)
        const [loop, tally] = [loops[first], tallies[first]]
        if (loop === undefined || tally === undefined) at += loops.length
        else {
          at += first
          smallest = { loop, tally }
          if (!isMinor) undelayed = tally
          options.onSmaller(smallest)
          proposals = pass(proposing())
        }
      }
    }
  }
  return lengthened()
}

/** The main phase in which a pass gets twice the successful operations that a `valid` run needs. */
function validMs({ loop: { plan }, tally }: Measured): number {
  const allowed = plan.clients * Number(plan.workload.options.rate || Infinity)
  // In a short try, the final reads inflate this figure.
  const seen = tally.oks > 0 ? (1000 * tally.oks) / tally.mainMs : Infinity
  return roundedMs((2 * fewOks * 1000) / Math.min(allowed, seen))
}

/** Keeps a reproducer from being `vacuous` after the fix. Its tries cannot tell how many requests the fixed store will block. */
function withValidLength(measured: Measured): Measured {
  const { loop } = measured
  const durationMs = Math.max(loop.plan.durationMs, Math.min(validMs(measured), longestValidMs))
  return { ...measured, loop: changed(loop, { durationMs, end: { ...loop.plan.end, overtimeMs: longestValidMs } }) }
}

/** A loop must fail as often as the one that was found. It is given up as soon as it could not make up for its time. */
function withNewSeeds({ tally: first }: Measured, attempts: Attempts): Trial {
  const { mode } = attempts
  const wanted = mode === 'sim' && first.hits === first.tries ? enoughHits.afterNoMiss : enoughHits[mode]
  const allowedMisses = Math.round((wanted * (first.tries - first.hits)) / first.hits)
  let quickest = costOf(first, mode) / first.hits
  return async (loop, { msPerHit, untilMs }) => {
    const isHopeless = (tally: Tally): boolean =>
      tally.tries - tally.hits > allowedMisses ||
      tally.mainMs > msPerHit * wanted ||
      costOf(tally, mode) + quickest * (wanted - tally.hits) > slack * quickest * wanted
    const isDecided = (tally: Tally, running = 0): boolean => tally.hits + running >= wanted || isHopeless(tally)
    const counting = { loop, tally: untried }
    if (mode === 'sim') await attempts.addSideBySide(counting, isDecided, { untilMs })
    else await attempts.addUntil(counting, isDecided, { untilMs })
    const { tally } = counting
    if (tally.hits < wanted || isHopeless(tally) || !isFaithful(tally)) return undefined
    quickest = Math.min(quickest, costOf(tally, mode) / wanted)
    return tally
  }
}

function withFailingSeed(found: Measured, attempts: Attempts): Trial {
  const { seed, world } = found.tally.best?.plan ?? found.loop.plan
  const timing = {
    ...(world?.seed !== undefined && { seed: world.seed }),
    ...(world?.branches && { branches: world.branches }),
  }
  return async (loop, { untilMs }) => {
    const plan = withSeed(loop.plan, seed)
    const seeded = Object.keys(timing).length === 0 ? plan : { ...plan, world: { ...plan.world, ...timing } }
    const counting = { loop: { ...loop, plan: seeded }, tally: untried }
    await attempts.add(counting, { untilMs, keepsSeed: true })
    return counting.tally.best && counting.tally
  }
}
