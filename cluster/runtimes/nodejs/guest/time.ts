/** Virtual timers and clocks. Timers are caught where Node.js files them in its lists, which includes its own timeouts. */
import { AsyncResource } from 'node:async_hooks'
import { binding, builtin, newInstance, type PriorityQueue } from './internals.ts'
import { Process, type Task } from './process.ts'
import { type Original, ownedByProcess, replace } from './replace.ts'

const planned = Symbol('planned')
const context = Symbol('context')

interface Timeout extends NodeJS.Timeout {
  readonly _idleStart: number
  _idleTimeout: number
  readonly _repeat: number | null
  readonly _timerArgs: unknown[] | undefined
  _destroyed: boolean
  [planned]?: { readonly owner: Process; readonly task: Task } | undefined
  [context]?: AsyncResource
}

interface Immediate extends NodeJS.Immediate {
  readonly _argv: unknown[] | undefined
  readonly _destroyed: boolean
}

interface TimerList {
  readonly msecs: number
  readonly priorityQueuePosition: number
}

interface Timers {
  readonly timerListMap: Record<number, TimerList>
  readonly timerListQueue: PriorityQueue<TimerList>
  readonly immediateQueue: object
  insert(timer: Timeout, ms: number): void
  decRefCount(): void
}

/** Node.js remembers its earliest timer. Virtual ones lie far in the future, so that they never hide a real one. */
const farMs = 2 ** 40
/** The time for which a simulated machine has been up when the simulation begins. */
export const bootedUs = 1_000_000_000

export function simulateTimers(): void {
  const timers = builtin<Timers>('internal/timers')
  const lists = builtin<{ isEmpty(list: TimerList): boolean }>('internal/linkedlist')
  replace(binding('timers'), 'getLibuvNow', (self) => farMs + Math.floor(self.uptimeUs / 1000))
  replace(binding('timers'), 'scheduleTimer', () => undefined)
  replace(lists, 'append', (self, list: TimerList, timer: Timeout) => {
    if (lists.isEmpty(list)) {
      timers.timerListQueue.removeAt(list.priorityQueuePosition)
      delete timers.timerListMap[list.msecs]
    }
    unplan(timer)
    timer[context] ??= new AsyncResource('SimulatedTimer')
    const task = self.at((timer._idleStart - farMs + list.msecs) * 1000, () => fire(timer, timers))
    timer[planned] = { owner: self, task }
    self.resources.add(timer)
  })
  const remove: Original = replace(lists, 'remove', (_self, timer: Timeout) =>
    timer[context] ? unplan(timer) : remove(timer),
  )
  replace(timers.immediateQueue, 'append', (self, immediate: Immediate) => {
    const scope = new AsyncResource('SimulatedImmediate')
    self.immediate(() => {
      const { _argv: given = [], _destroyed: isCleared, _onImmediate: run } = immediate
      clearImmediate(immediate)
      if (!isCleared) scope.runInAsyncScope(run, immediate, ...(given as []))
    })
  })
  replace(timers.immediateQueue, 'remove', () => undefined)
}

function unplan(timer: Timeout): void {
  const { owner, task } = timer[planned] ?? {}
  if (task) owner?.cancel(task)
  owner?.resources.delete(timer)
  timer[planned] = undefined
}

function fire(timer: Timeout, timers: Timers): void {
  unplan(timer)
  try {
    if (timer._onTimeout) timer[context]?.runInAsyncScope(timer._onTimeout, timer, ...(timer._timerArgs ?? []))
  } finally {
    if (timer._repeat && timer._idleTimeout !== -1) {
      timer._idleTimeout = timer._repeat
      timers.insert(timer, timer._repeat)
    } else if (timer[planned] === undefined && !timer._destroyed) {
      timer._destroyed = true
      if (timer.hasRef()) timers.decRefCount()
    }
  }
}

export function wallUs(self: Process): number {
  return self.readAheadUs() + self.machine.clock.wallUs()
}

function monotonicUs(self: Process): number {
  return bootedUs + self.readAheadUs() + self.machine.clock.monotonicUs()
}

const lastReading = ownedByProcess(() => ({ ns: 0 }))

/** Each reading is later than the one before, because programs make ids from them. */
function monotonicNs(self: Process): number {
  const last = lastReading(self)
  last.ns = Math.max(last.ns + 1, monotonicUs(self) * 1000)
  return last.ns
}

function uptimeUs(self: Process): number {
  self.readAheadUs()
  return self.uptimeUs
}

/** V8 reads the real clock for these. */
function simulateCalendars(): void {
  const formats = Intl.DateTimeFormat.prototype
  const { get: formatOf } = Object.getOwnPropertyDescriptor(formats, 'format') ?? {}
  Object.defineProperty(formats, 'format', {
    get() {
      const format = formatOf?.call(this)
      return (date = Date.now()) => format(date)
    },
  })
  const toParts: Original = replace(formats, 'formatToParts', function (_self, date: unknown = Date.now()) {
    return toParts.call(this, date)
  })
  if (typeof Temporal === 'undefined') return // Some distributions build Node.js without it.
  const { Instant, Now } = Temporal
  const zoned = (zone = Now.timeZoneId()) => Now.instant().toZonedDateTimeISO(zone)
  replace(Now, 'instant', (self) => new Instant(BigInt(Math.round(wallUs(self))) * 1000n))
  replace(Now, 'zonedDateTimeISO', (_self, zone?: string) => zoned(zone))
  for (const part of ['DateTime', 'Date', 'Time'] as const)
    replace(Now, `plain${part}ISO`, (_self, zone?: string) => zoned(zone)[`toPlain${part}`]())
}

/**
 * Node.js reads the real clock for the `Date` header, and caches it for all nodes. The functions that do so differ between
 * releases, so they are found by their results: a spare instance of the module, without timers, shows which return a date.
 */
function simulateDateHeader(): void {
  const noTimers = new Proxy({}, { get: () => () => undefined })
  const spare = newInstance('internal/http', (name) => (name.endsWith('timers') ? noTimers : builtin(name)))
  for (const [name, exported] of Object.entries(spare)) {
    const [before, after] = stringFrom(exported).split(/\w{3}, \d\d \w{3} \d{4} [\d:]{8} GMT/)
    if (after !== undefined) replace(builtin('internal/http'), name, () => before + new Date().toUTCString() + after)
  }
}

/** The string that a function without parameters returns, or else an empty one. */
function stringFrom(exported: unknown): string {
  try {
    const result: unknown = typeof exported === 'function' && exported.length === 0 && exported()
    return typeof result === 'string' ? result : ''
  } catch {
    return ''
  }
}

export function simulateClocks(): void {
  replace(Date, 'now', (self) => {
    return Math.floor(wallUs(self) / 1000)
  })
  globalThis.Date = Date.prototype.constructor = new Proxy(Date, {
    construct: (real, given, target) => Reflect.construct(real, given.length > 0 ? given : [real.now()], target),
    apply: (real) => new real(real.now()).toString(),
  })
  simulateCalendars()
  const performances = Object.getPrototypeOf(performance)
  const { timeOrigin } = performance
  replace(performances, 'now', (self) => uptimeUs(self) / 1000)
  Object.defineProperty(performances, 'timeOrigin', {
    get: () => (Process.current ? (wallUs(Process.current) - Process.current.uptimeUs) / 1000 : timeOrigin),
  })
  replace(process, 'uptime', (self) => uptimeUs(self) / 1e6)
  const os = builtin<{ uptime: object }>('node:os')
  replace(os.uptime, Symbol.toPrimitive, (self) => monotonicUs(self) / 1e6)
  replace(os, 'uptime', (self) => monotonicUs(self) / 1e6)
  // Code takes no time, so the event loop is always idle.
  for (const owner of [performances, builtin<object>('node:perf_hooks')])
    replace(owner, 'eventLoopUtilization', (self, first?: { idle: number }, second?: { idle: number }) => {
      const idle = first && second ? first.idle - second.idle : self.uptimeUs / 1000 - (first?.idle ?? 0)
      return { idle, active: 0, utilization: 0 }
    })
  replace(process.hrtime, 'bigint', (self) => BigInt(monotonicNs(self)))
  replace(process, 'hrtime', (self, [seconds, nanoseconds]: [number, number] = [0, 0]) => {
    const ns = monotonicNs(self) - seconds * 1e9 - nanoseconds
    return [Math.floor(ns / 1e9), ns % 1e9]
  })
  simulateDateHeader()
  // The HTTP parser times slow requests by the real clock.
  const { ConnectionsList } = binding<{ ConnectionsList: { prototype: object } }>('http_parser')
  replace(ConnectionsList.prototype, 'expired', () => [])
}
