/** The second phase of a search: makes a loop smaller, as long as it fails about as quickly and as often. */
import { isRare } from '../../../results/findings/reproducers.ts'
import { withSeed } from '../try-plans.ts'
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
import { canRun, type Loop } from './loop.ts'
import { finePasses, loadPasses, mainPasses, type Pass, shorter } from './smaller.ts'

export interface ReduceOptions {
  /** When the phase must end, if this is its result. */
  readonly untilMs: (smallest: Measured) => number
  /** The fine passes begin no proposal after they have taken this time together. */
  readonly fineMs: number
  readonly onSmaller: (smaller: Measured) => void
}

/** The hits that a smaller loop needs. Among many loops, some fail once by chance. */
const enoughHits = { sim: 6, real: 2 }
/** A smaller loop may take this many times the seconds per failure of the quickest one. Few tries measure no finer. */
const slack = 1.35
/** The passes that remove no fault and no node may together delay the failure so much. Each pass of a proof pays for it. */
const delay = { factor: 2, freeMs: 3_000 }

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
  // Most proposals pass, and a real pass is expensive. So they get less time than the result.
  const proposing = (): Loop => (mode === 'real' ? fitted(smallest, mode, 1.75) : result().loop)
  const inTime: Pass = (loop) => (keepsSeed || 2 * smallest.tally.earlyHits < smallest.tally.hits ? shorter(loop) : [])
  const seen = new Set<string>()
  const isNew = (loop: Loop): boolean => seen.size < seen.add(JSON.stringify(loop)).size && canRun(loop, mode)
  // A simulated proposal needs several hits, so its own tries keep the cores busy.
  const proposalsAtOnce = (): number => (mode === 'sim' && !keepsSeed ? 1 : attempts.jobs(smallest.loop))
  let { fineMs } = options
  let undelayed = found.tally
  for (let before: Measured | undefined; before !== smallest; ) {
    before = smallest
    for (const pass of [inTime, ...mainPasses, ...loadPasses, ...(mode === 'sim' ? finePasses : [])]) {
      const isFine = finePasses.includes(pass)
      const isMinor = isFine || loadPasses.includes(pass)
      const msPerHit =
        isMinor && mode === 'sim'
          ? Math.max(delay.freeMs, (delay.factor * undelayed.mainMs) / undelayed.hits)
          : Infinity
      // After a success the list is shorter, and the next proposal is at the same place.
      for (let at = 0, proposals = pass(proposing()); at < proposals.length; ) {
        const untilMs = options.untilMs(result())
        if (attempts.isOver(untilMs)) return result()
        if (isFine && fineMs <= 0) break
        const beganMs = attempts.nowMs
        const loops = proposals.slice(at, at + proposalsAtOnce())
        const tallies = await Promise.all(
          loops.map((loop) => (isNew(loop) ? trial(loop, { untilMs, msPerHit }) : undefined)),
        )
        if (isFine) fineMs -= attempts.nowMs - beganMs
        const first = tallies.findIndex((tally) => tally && (!hasDrifted(tally) || hasDrifted(smallest.tally)))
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
  return result()
}

/** A loop must fail as often as the one that was found. It is given up as soon as it could not make up for its time. */
function withNewSeeds({ tally: first }: Measured, attempts: Attempts): Trial {
  const { mode } = attempts
  const wanted = enoughHits[mode]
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
