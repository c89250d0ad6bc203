/**
 * Puts the timestamps of a log on the history's clock. Programs write dates in many ways, but nearly all write the time
 * of day as `05:02:37.988`. So only that is read, and the day and the time zone follow from the start of the run.
 */

export interface Stamp {
  readonly timeUs: number
  /** The length of the line up to the end of its timestamp. */
  readonly end: number
  /** The timestamp has whole seconds, so the line may have been written up to a second later. */
  readonly isCoarse: boolean
}

export type StampOf = (line: string) => Stamp | undefined

/** In the log of a simulated node, each line begins with its seconds on the history's clock. */
export function virtualStamp(line: string): Stamp | undefined {
  const [seconds] = /^ *-?\d+\.\d{6}(?= |$)/.exec(line) ?? []
  if (seconds === undefined) return undefined
  return { timeUs: Math.round(Number(seconds) * 1e6), end: seconds.length, isCoarse: false }
}

/** Time zones differ by multiples of this. */
const quarterMs = 15 * 60_000
/** Times are compared on a clock of twelve hours, which some programs use. */
const turnMs = 12 * 3_600_000
/** The zone is that of most of the first timestamps, as the banner of a program may have another time. */
const [stampsForZone, linesForZone] = [9, 10_000]

/**
 * Returns a function for the timestamp of each line, to be called in the order of the lines. `lines` are those of the
 * same log, which begins with the run. `beganMs` is the Unix time at which the history began, or NaN.
 */
export function logClock(lines: Iterable<string>, beganMs: number): StampOf {
  const zeroMs = beganMs % turnMs
  const offsets: number[] = []
  let read = 0
  for (const line of lines) {
    const found = wallTime(line)
    if (found !== undefined) offsets.push(Math.round(nearZero(found.ms - zeroMs) / quarterMs) * quarterMs)
    if (offsets.length === stampsForZone || ++read === linesForZone) break
  }
  const [zone] = [...Map.groupBy(offsets, (ms) => ms)].sort(([, a], [, b]) => b.length - a.length)
  const zoneMs = zone?.[0] ?? Number.NaN
  if (Number.isNaN(zoneMs)) return () => undefined
  let lastMs = 0
  let jumpMs = Number.NaN
  return (line) => {
    const found = wallTime(line)
    if (found === undefined) return undefined
    const ms = lastMs + nearZero(found.ms - zeroMs - zoneMs - lastMs)
    // A single time far from the last one is probably part of a message. A second one near it proves a long silence.
    const isTrusted = [lastMs, jumpMs].some((known) => Math.abs(ms - known) < quarterMs)
    jumpMs = ms
    if (!isTrusted) return undefined
    lastMs = ms
    return { timeUs: Math.round(ms * 1000), end: found.end, isCoarse: found.isCoarse }
  }
}

/** `05:02:37.988` or `5:02:37`, but no part of a MAC or IPv6 address. */
const timeOfDay = /(?<!\d|\b\w\w:|::)([01]?\d|2[0-3]):([0-5]\d):([0-5]\d)(?:[.,](\d+))?(?!\d|:\w)/
/** Unix time in seconds or milliseconds, at the start of a line or after the name of a time field. */
const unixTime = /(?:^\[?|\b(?:ts|time|timestamp)"?[:=] ?"?)(\d{10})(?:\.(\d+)|(\d{3}))?(?!\d)/
/** A timestamp begins within this many characters of a line, or of a time field of JSON or logfmt. */
const reach = 80
const timeField = /"(?:t|ts|time|@?timestamp)":|\b(?:ts|time)=/

/** The time in a line, in milliseconds. It is right up to whole days and the time zone. */
function wallTime(line: string): { ms: number; end: number; isCoarse: boolean } | undefined {
  const from = Math.max(0, line.search(timeField))
  return timeIn(line, line.startsWith('{') ? from : 0) ?? (from > 0 ? timeIn(line, from) : undefined)
}

function timeIn(line: string, from: number): ReturnType<typeof wallTime> {
  const text = line.slice(from, from + reach)
  const [day, unix] = [timeOfDay.exec(text), unixTime.exec(text)]
  const stamp = (match: RegExpExecArray, seconds: number, fraction: string | undefined) => ({
    ms: (seconds + Number(`0.${fraction ?? 0}`)) * 1000,
    end: from + match.index + match[0].length,
    isCoarse: fraction === undefined,
  })
  if (unix !== null && (day === null || unix.index < day.index))
    return stamp(unix, Number(unix[1]) % 86_400, unix[2] ?? unix[3])
  return day === null ? undefined : stamp(day, Number(day[1]) * 3600 + Number(day[2]) * 60 + Number(day[3]), day[4])
}

/** The smallest difference that looks the same on the clock. */
function nearZero(ms: number): number {
  return ms - Math.round(ms / turnMs) * turnMs
}
