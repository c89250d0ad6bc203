/** Gives each program its own marks and measures, in virtual time. Node.js keeps one timeline for the whole thread. */
import { builtin, newInstance } from './internals.ts'
import type { Process } from './process.ts'
import { refuse } from './refusals.ts'
import { type Original, ownedByProcess, perProgram, replace } from './replace.ts'

interface Timeline {
  /** Its instance of the module behind `performance.mark`. */
  readonly userTiming: Readonly<Record<string, Original>>
  readonly entries: Set<PerformanceEntry>
}

interface Observed {
  readonly type?: string
  readonly entryTypes?: readonly (string | undefined)[]
}

/** Code takes no time, so a program reaches all milestones of its start at once. */
const nodeTimingOf = ownedByProcess(() => ({
  name: 'node',
  entryType: 'node',
  startTime: 0,
  nodeStart: 0,
  v8Start: 0,
  environment: 0,
  bootstrapComplete: 0,
  loopStart: 0,
  loopExit: -1,
  uvMetricsInfo: { loopCount: 0, events: 0, eventsWaiting: 0 },
  get duration(): number {
    return performance.now()
  },
  get idleTime(): number {
    return performance.now()
  },
}))

const timelineOf = ownedByProcess((self): Timeline => {
  const entries = new Set<PerformanceEntry>()
  const own: Record<string, object> = {
    'internal/perf/nodetiming': nodeTimingOf(self),
    'internal/perf/utils': { now: () => performance.now() },
    'internal/perf/observe': {
      enqueue: () => undefined,
      bufferUserTiming: (entry: PerformanceEntry) => entries.add(entry),
    },
  }
  const userTiming = newInstance('internal/perf/usertiming', (name) => own[name] ?? builtin(name))
  return { userTiming: userTiming as Timeline['userTiming'], entries }
})

export function separatePerformance(): void {
  const performances = Object.getPrototypeOf(performance)
  const hooks = builtin<object>('node:perf_hooks')
  perProgram(performances, 'nodeTiming', nodeTimingOf)
  for (const owner of [globalThis, hooks])
    for (const name of ['PerformanceMark', 'PerformanceMeasure'])
      perProgram(owner, name, (self) => timelineOf(self).userTiming[name])
  for (const name of ['mark', 'measure'])
    replace(performances, name, (self, ...given: unknown[]) => timelineOf(self).userTiming[name]?.(...given))
  replace(performances, 'getEntries', (self) => entriesOf(self, {}))
  replace(performances, 'getEntriesByType', (self, type: string) => entriesOf(self, { type }))
  replace(performances, 'getEntriesByName', (self, name: string, type?: string) => entriesOf(self, { name, type }))
  replace(performances, 'clearMeasures', (self, name?: string) => clear(self, { name, type: 'measure' }))
  replace(performances, 'clearMarks', (self, name?: string) => {
    timelineOf(self).userTiming.clearMarkTimings?.(name)
    clear(self, { name, type: 'mark' })
  })
  // The timings of `fetch` are not kept.
  for (const name of ['markResourceTiming', 'clearResourceTimings', 'setResourceTimingBufferSize'])
    replace(performances, name, () => undefined)
  for (const owner of [performances, hooks])
    replace(owner, 'timerify', (self) => refuse(self, 'uses performance.timerify'))
  // Libraries for metrics observe the garbage collector, which never runs. Other entries would be those of all nodes.
  replace(PerformanceObserver.prototype, 'observe', (self, { type, entryTypes = [type] }: Observed = {}) => {
    if (entryTypes.some((each) => each !== 'gc')) refuse(self, 'uses a PerformanceObserver')
  })
}

/** A missing field matches all entries. */
interface Filter {
  readonly name?: string | undefined
  readonly type?: string | undefined
}

function entriesOf(self: Process, { name, type }: Filter): PerformanceEntry[] {
  return [...timelineOf(self).entries]
    .filter((entry) => entry.name === String(name ?? entry.name) && entry.entryType === (type ?? entry.entryType))
    .sort((a, b) => a.startTime - b.startTime)
}

function clear(self: Process, filter: Filter): void {
  for (const entry of entriesOf(self, filter)) timelineOf(self).entries.delete(entry)
}
