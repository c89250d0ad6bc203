/** Binary search: the number of items that match. All matching items must come before the others. */
export function placeOf<T>(items: readonly T[], isMatch: (item: T) => boolean): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isMatch(items[middle] as T)) low = middle + 1
    else high = middle
  }
  return low
}
