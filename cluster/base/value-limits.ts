/** Limits the values that users write, so that no later function overflows its stack or runs for ever. */

export const maxNesting = 64

/** A file that exceeds a limit. */
export class LimitError extends Error {}

export const tooDeep = `it is nested more than ${maxNesting} levels deep, or contains itself`

/** Throws a `LimitError`. A part counts each time that it is used, because an alias of YAML can repeat it. */
export function checkLimits(value: unknown, { maxValues = Number.POSITIVE_INFINITY } = {}): void {
  let count = 0
  const check = (part: unknown, depth: number): void => {
    if (++count > maxValues) throw new LimitError(tooMany(maxValues))
    if (typeof part !== 'object' || part === null || ArrayBuffer.isView(part)) return
    if (depth >= maxNesting) throw new LimitError(tooDeep)
    const members = part instanceof Map || part instanceof Set ? [...part] : Object.values(part)
    for (const member of members) check(member, depth + 1)
  }
  check(value, 0)
}

export function tooMany(maxValues: number): string {
  return `it has more than ${maxValues.toLocaleString('en-US')} values, which is the limit`
}
