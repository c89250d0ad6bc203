/** Returns random integers from 0 to `bound` - 1. */
export type Chance = (bound: number) => number

/** The random number generator mulberry32. A seed gives the same numbers in all versions of Node.js. */
export function chances(seed: number): Chance {
  let state = seed
  return (bound) => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) % bound
  }
}
