/** A whole number with separators, such as `4,000`. */
export function figure(value: number): string {
  return Math.round(value).toLocaleString('en-US')
}
