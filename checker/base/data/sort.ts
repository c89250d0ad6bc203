/** A stable sort in place. Insertion is fastest while items move only a few places, as the events of a history do. */
export function sortNearlySorted<T>(items: T[], timeOf: (item: T) => number): void {
  const times = items.map(timeOf)
  let movesLeft = 16 * items.length
  for (let next = 1; next < items.length && movesLeft > 0; next++) {
    const item = items[next] as T
    const time = times[next] as number
    let place = next
    for (; place > 0 && (times[place - 1] as number) > time; place--) {
      items[place] = items[place - 1] as T
      times[place] = times[place - 1] as number
    }
    if (place === next) continue
    items[place] = item
    times[place] = time
    movesLeft -= next - place
  }
  if (movesLeft <= 0) items.sort((a, b) => (timeOf(a) < timeOf(b) ? -1 : +(timeOf(a) > timeOf(b))))
}
