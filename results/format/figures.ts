/** Formats numbers, times and texts for people. The result never depends on the machine's locale. */

/** A time in a sentence: `12.481 s`. The clock of a run starts with its clients, and the nodes start earlier. */
export function moment(us: number): string {
  return us < 0 ? `${timestamp(-us)} before the clients started` : timestamp(us)
}

/** A time in a column or on an axis, where it may be negative. */
export function timestamp(us: number): string {
  return `${inSeconds(us)} s`
}

/** All times of a report have the precision of its stored sentences. A shorter distance is given as a `duration`. */
export function inSeconds(us: number): string {
  return (us / 1e6).toFixed(3)
}

/** An exact time in the address of a report. */
export function timeFragment(us: number): string {
  return `#t=${Math.round(us) / 1e6}`
}

/** A length of time with three digits: `850 µs`, `1.25 ms`, `340 ms`, `12.5 s`, `3 min 20 s`. */
export function duration(us: number): string {
  if (us < 999.5) return `${Math.round(us)} µs`
  if (us < 999_500) return `${digits(us / 1e3)} ms`
  if (us < 119.95e6) return `${digits(us / 1e6)} s`
  const seconds = Math.round(us / 1e6)
  return seconds % 60 === 0 ? `${seconds / 60} min` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`
}

/** `50,000`. */
export function count(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',')
}

/** `n1, n2 and n3`. */
export const list = new Intl.ListFormat('en-GB')

/** How often each name occurs, in the order of the names. */
export function countBy(names: readonly string[]): Record<string, number> {
  return Object.fromEntries([...Map.groupBy(names.toSorted(), String)].map(([name, { length }]) => [name, length]))
}

/** `21.5 %`. */
export function share(part: number, whole: number): string {
  return `${digits((part / whole) * 100)} %`
}

/** `1 op`, `3 ops`. */
export function plural(value: number, one: string, many = `${one}s`): string {
  return `${count(value)} ${value === 1 ? one : many}`
}

/** How screens and pages name an outcome. Files and JSON say `valid`, but a run passes, as a test or a campaign does. */
export function outcomeWord<Name extends string>(outcome: Name): Name | 'passed' {
  return outcome === 'valid' ? 'passed' : outcome
}

/** Cuts a text to `length` characters. The last one is then an ellipsis. */
export function shortened(text: string, length: number): string {
  const characters = [...text]
  return characters.length <= length ? text : `${characters.slice(0, length - 1).join('')}…`
}

/** Like `shortened`, but ends after a whole word if that keeps most of the text. */
export function shortenedAtWord(text: string, length: number): string {
  const cut = shortened(text, length)
  const end = cut.lastIndexOf(' ')
  return cut === text || end < length / 2 ? cut : `${cut.slice(0, end)} …`
}

function digits(value: number): string {
  if (value >= 99.95) return value.toFixed(0)
  return String(Number(value.toFixed(value >= 9.995 ? 1 : 2)))
}

/** Adds a full stop. Only English words get a capital letter, so names such as `n3` and `etcd` stay as they are. */
export function asSentence(text: string): string {
  const capital = text.replace(firstWords, (word) => `${word.charAt(0).toUpperCase()}${word.slice(1)}`)
  return text === '' || /[.?!:…]$/.test(text) ? capital : `${capital}.`
}

const firstWords =
  /^(an?|after|all|another|at|availability|before|clients?|each|every|faults?|from|in|it|its|no|nodes?|none|not|nothing|one|only|removed|some|the|there|these|this|transactions?|two|when|while|with|without) /
