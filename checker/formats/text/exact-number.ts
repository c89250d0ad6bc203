/** Reads a number without rounding it. */

/**
 * Returns `undefined` if a double cannot represent the number. If two different values became equal, a wrong read would
 * look correct.
 */
export function exactNumber(token: string): number | undefined {
  const value = Number(token)
  if (String(value) === token && !Number.isInteger(value)) return value
  const digits = digitsOf(token)
  // The number is so small that a double rounds it to zero.
  if (!Number.isFinite(value) || (value === 0 && digits !== '')) return undefined
  // Numbers with up to 15 significant digits are all different doubles, and every double can be written with 17.
  if (digits.length <= 15) return value
  return digits.length <= 17 && digitsOf(value.toPrecision(digits.length)) === digits ? value : undefined
}

function digitsOf(number: string): string {
  return number.replace(/[eE].*|[^\d]/g, '').replace(/^0+/, '')
}
