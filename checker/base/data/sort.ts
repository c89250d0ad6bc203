/**
 * Sorts indexes by their times, in place and stably. Insertion is fastest while they move only a few places, as the
 * events of a history do.
 */
export function sortByTime(indexes: number[], times: ArrayLike<number>): void {
  let movesLeft = 16 * indexes.length
  for (let next = 1; next < indexes.length && movesLeft >= 0; next++) {
    const index = indexes[next] as number
    const time = times[index] as number
    let place = next
    for (; place > 0 && (times[indexes[place - 1] as number] as number) > time; place--) {
      indexes[place] = indexes[place - 1] as number
    }
    indexes[place] = index
    movesLeft -= next - place
  }
  if (movesLeft < 0) indexes.sort((a, b) => Math.sign((times[a] ?? 0) - (times[b] ?? 0)) | 0)
}
