/**
 * Finds a node whose memory keeps growing. All nodes share one heap with the tester, so its size only says when to look.
 * From then on, V8's sampling profiler tells which living process has allocated the objects that survive, and in which
 * function. It does not see the contents of buffers, so their constructors are watched meanwhile. Other memory outside the
 * heap, such as long strings and files, counts for the processes during whose callbacks it grew.
 *
 * A cache that is still filling looks exactly like a leak, and each restart fills it again. So the limit holds for each node,
 * and is above the usual sizes of caches. The largest step of a process does not count, because it may be a pool.
 */
import Inspector from 'node:inspector'
import { getHeapStatistics } from 'node:v8'
import { compileFunction } from 'node:vm'
import type { Clock } from '../../../base/clock.ts'
import type { Cutoff } from '../../../interfaces/runtime.ts'
import { goMemory } from '../go/instances.ts'
import { type Frame, frameText, isInPackage, ownCode, pathOfUrl } from '../guest/own-code.ts'
import { Process } from '../guest/process.ts'
import { outside } from '../guest/replace.ts'
import { sourceFrame, stack } from '../guest/user-frames.ts'
import { watchBuffers } from './buffers.ts'
import { figure } from './figure.ts'
import { growthWarning, notableBytes, type Trend } from './trend.ts'

/** The heap of an ordinary run stays below this, with its garbage. */
const suspiciousBytes = 256e6
/** A leader that resends a backlog leaves so much garbage that the measurements would take half of the time. */
const suspiciousWithPayloads = 640e6
/** The memory is measured again when it has grown by this much, or by this share. Each time collects all garbage. */
const stepBytes = 48e6
const stepShare = 0.25
/** Growth that has stopped causes no measurement. So notable growth is also measured after this time, or this share of it. */
const stepUs = 500_000
/** A cache of 512 MiB is below it. */
const nodeLimitBytes = 560e6
/** What processes may keep of the memory that they have allocated since the profiler began. */
const limits: readonly Limit[] = [
  { bytes: nodeLimitBytes, of: 'one node' },
  // A leak on many nodes must not exhaust the machine.
  { bytes: 1700e6, of: 'all nodes' },
]
/** A log that is never compacted grows with the operations, and a partition keeps requests waiting on their sockets. */
const bytesPerOperationAndNode = 2000
const bytesPerSocket = 64_000
const eventsPerLook = 32
const sampleBytes = 65_536

/** Memory that a process has allocated at one place, and still holds. */
interface Held {
  readonly process: Process
  readonly frame: Frame | undefined
  readonly bytes: number
}

interface Limit {
  readonly bytes: number
  readonly of: 'one node' | 'all nodes'
}

interface Leak {
  readonly leaker: Watched
  readonly limit: Limit
}

interface Watched {
  readonly process: Process
  /** Calls its argument. The profile shows this frame below all others of the process. */
  readonly marker: (run: () => void) => void
  readonly trend: Trend
  bytes: number
  /** Its largest growth between two measurements. */
  jumpBytes: number
  /** By how much the memory outside the heap has grown during its callbacks, apart from the watched buffers. */
  otherBytes: number
}

export class MemoryBudget {
  /** The step at which the profiler began. */
  measuredFrom: number | undefined
  readonly #clock: Clock
  readonly #scale: number
  /** Where an earlier run of the same plan has found the leak. Garbage shifts that moment from run to run. */
  readonly #known: Cutoff | undefined
  /** By the file name of their marker. */
  readonly #watched = new Map<string, Watched>()
  readonly #trends: Trend[] = []
  #buffers: (Held & { readonly buffer: WeakRef<object> })[] = []
  #profiler: { readonly session: Inspector.Session; unwatchBuffers(): void } | undefined
  readonly #suspiciousBytes: number
  #nextBytes: number
  #nextUs = Number.POSITIVE_INFINITY
  #operations = 0
  #lastWriteUs = 0
  /** The size of all watched buffers so far, and the memory outside the heap when the profiler began. */
  #createdBytes = 0
  #firstExternalBytes: number | undefined

  constructor(
    clock: Clock,
    options: {
      readonly scale: number
      readonly hasPayloads?: boolean | undefined
      readonly cutoff?: Cutoff | undefined
    },
  ) {
    this.#clock = clock
    this.#scale = options.scale
    this.#known = options.cutoff
    this.#suspiciousBytes = options.hasPayloads ? suspiciousWithPayloads : suspiciousBytes
    this.#nextBytes = this.#suspiciousBytes
  }

  onOperation(isWrite: boolean): void {
    this.#operations++
    if (isWrite) this.#lastWriteUs = this.#clock.monotonicUs()
  }

  /** Describes the nodes that are still growing, although they are below the limits. */
  warning(): string | undefined {
    const scale = this.#scale
    return growthWarning(this.#trends, { scale, limitBytes: nodeLimitBytes * scale, lastWriteUs: this.#lastWriteUs })
  }

  /** Runs callbacks of a process. */
  runAs(process: Process, run: () => void): void {
    if (this.#profiler === undefined) return run()
    const filename = `process:${process.options.pid}`
    let watched = this.#watched.get(filename)
    if (watched === undefined) {
      // The proxy prevents inlining, which would remove the frame.
      const marker = new Proxy(outside(() => compileFunction('run()', ['run'], { filename })) as Watched['marker'], {})
      const trend = { node: process.machine.id, samples: [{ timeUs: this.#clock.monotonicUs(), bytes: 0 }], where: '' }
      this.#trends.push(trend)
      watched = { process, marker, trend, bytes: 0, jumpBytes: 0, otherBytes: 0 }
      this.#watched.set(filename, watched)
      process.onDeath(() => this.#watched.delete(filename))
    }
    const otherBytes = (): number => outside(getHeapStatistics).external_memory - this.#createdBytes
    const before = otherBytes()
    watched.marker(run)
    watched.otherBytes += Math.max(0, otherBytes() - before)
  }

  /** Called after each event, outside of all processes. `step` is the number of events so far. */
  afterEvent(step: number): void {
    const known = this.#known
    const isKnownStep = step === known?.step && known.leaker !== undefined
    const firstStep = known?.measuredFrom ?? 0
    const isDue = step === firstStep && step > 0
    if (step < firstStep || !(isKnownStep || isDue || (step % eventsPerLook === 0 && this.#hasGrown()))) {
      if (this.#clock.monotonicUs() >= this.#nextUs) this.#record(this.#measure())
      return
    }
    this.measuredFrom ??= step
    const held = this.#measure()
    this.#record(held)
    for (const watched of this.#watched.values()) {
      const bytes = sum(held.filter(({ process }) => process === watched.process))
      watched.jumpBytes = Math.max(watched.jumpBytes, bytes - watched.bytes)
      watched.bytes = bytes
    }
    this.#nextBytes = this.#nextAfter(usedBytes())
    const all = [...this.#watched.values()].sort((a, b) => b.bytes - a.bytes)
    // A repetition must end at the same step as the first run, so it allows more before that step.
    const leak = isKnownStep ? this.#knownLeak(all, known) : this.#leak(all, known && step <= known.step ? 2 : 1)
    if (leak === undefined) return
    const { leaker, limit } = leak
    leaker.process.options.onRunaway?.({
      kind: 'memory leak',
      what: growthText(leaker, all),
      limit: limitText(limit),
    })
  }

  close(): void {
    this.#profiler?.unwatchBuffers()
    this.#profiler?.session.post('HeapProfiler.stopSampling')
    this.#profiler?.session.disconnect()
    this.#profiler = undefined
    this.#nextBytes = Number.POSITIVE_INFINITY
    this.#nextUs = Number.POSITIVE_INFINITY
  }

  #record(held: readonly Held[]): void {
    const timeUs = this.#clock.monotonicUs()
    let [allBytes, youngestUs] = [0, 0]
    for (const { process, trend } of this.#watched.values()) {
      const own = held.filter((each) => each.process === process)
      const bytes = Math.max(0, sum(own) - this.#usualBytes(process))
      trend.samples.push({ timeUs, bytes })
      trend.where = placeText(own)
      allBytes += bytes
      youngestUs = Math.max(youngestUs, trend.samples[0]?.timeUs ?? 0)
    }
    // The repetition of a leak needs no warning.
    const isNotable = this.#known?.leaker === undefined && allBytes >= (notableBytes * this.#scale) / 4
    this.#nextUs = isNotable ? timeUs + Math.max(stepUs, (timeUs - youngestUs) * stepShare) : Number.POSITIVE_INFINITY
  }

  /** The death of a node frees memory, so the next measurement follows the lowest size since the last one. */
  #hasGrown(): boolean {
    const bytes = usedBytes()
    this.#nextBytes = Math.min(this.#nextBytes, this.#nextAfter(bytes))
    return bytes >= this.#nextBytes
  }

  #nextAfter(bytes: number): number {
    return Math.max(this.#suspiciousBytes, bytes + Math.max(stepBytes, bytes * stepShare))
  }

  #leak(all: readonly Watched[], factor: number): Leak | undefined {
    const growths = all
      .map((each) => ({ each, bytes: Math.max(0, each.bytes - each.jumpBytes - this.#usualBytes(each.process)) }))
      .sort((a, b) => b.bytes - a.bytes)
    const [largest] = growths
    const limit = this.#scaled(limits).find(
      ({ bytes, of }) => sum(of === 'one node' ? growths.slice(0, 1) : growths) >= bytes * factor,
    )
    return largest && limit && { leaker: largest.each, limit }
  }

  /** Garbage shifts the measurements, so a share of the limit confirms the leak that an earlier run has found. */
  #knownLeak(all: readonly Watched[], known: Cutoff): Leak | undefined {
    const leaker = all.find(({ process }) => process.machine.id === known.leaker)
    const limit = this.#scaled(limits).find((each) => limitText(each) === known.limit)
    if (leaker === undefined || limit === undefined) return undefined
    const held = (limit.of === 'one node' ? [leaker] : all).map(({ bytes, process }) => ({
      bytes: bytes - this.#usualBytes(process),
    }))
    return sum(held) >= limit.bytes * 0.7 ? { leaker, limit } : undefined
  }

  #scaled(given: readonly Limit[]): Limit[] {
    return given.map(({ bytes, of }) => ({ bytes: bytes * this.#scale, of }))
  }

  #usualBytes({ resources }: Process): number {
    const sockets = [...resources].filter(({ release }) => release !== undefined).length
    return (this.#operations * bytesPerOperationAndNode + sockets * bytesPerSocket) * this.#scale
  }

  /** Collects the garbage, and counts what the living processes hold. */
  #measure(): Held[] {
    this.#profiler ??= this.#startProfiler()
    const held: Held[] = []
    const visit = ({ callFrame, children, selfSize }: ProfileNode, path: readonly CallFrame[]): void => {
      const frames = [callFrame, ...path]
      const process = frames.map(({ url }) => this.#watched.get(url)?.process).find((each) => each !== undefined)
      const inFiles = frames.filter(({ url }) => /^(\/|file:)/.test(url))
      // The simulator holds the logs and the messages of a node.
      if (process && selfSize > 0 && !isOwn(inFiles[0])) {
        const frame = inFiles.find((each) => !isOwn(each) && !isInPackage(each.url)) ?? inFiles[0]
        held.push({ process, frame: frame && originalFrame(frame), bytes: selfSize })
      }
      for (const child of children) visit(child, frames)
    }
    // Each request collects the garbage. The first collection may only finish an incremental one, which keeps the objects
    // that have died since it began. A full cache would then seem to grow.
    this.#profiler.session.post('HeapProfiler.getSamplingProfile')
    // A session in this thread responds at once.
    this.#profiler.session.post('HeapProfiler.getSamplingProfile', (error, result) => {
      if (!error) visit(result.profile.head, [])
    })
    this.#buffers = this.#buffers.filter(({ buffer }) => buffer.deref() !== undefined)
    return [...held, ...this.#buffers, ...this.#unexplained()]
  }

  #unexplained(): Held[] {
    const { external_memory: externalBytes } = getHeapStatistics()
    this.#firstExternalBytes ??= externalBytes
    const bytes = externalBytes - this.#firstExternalBytes - sum(this.#buffers)
    if (bytes <= 0) return []
    const watched = [...this.#watched.values()]
    const share = Math.min(1, bytes / watched.reduce((all, { otherBytes }) => all + otherBytes, 0))
    return watched.map(({ process, otherBytes }) => ({ process, frame: undefined, bytes: share * otherBytes }))
  }

  #startProfiler(): { readonly session: Inspector.Session; unwatchBuffers(): void } {
    const session = new Inspector.Session()
    session.connect()
    session.post('HeapProfiler.startSampling', { samplingInterval: sampleBytes })
    const unwatchBuffers = watchBuffers((buffer, bytes) => {
      const process = Process.current
      if (process?.options.program === undefined) return
      this.#createdBytes += bytes
      const frames = stack()
      const frame = frames.find(({ file }) => !isInPackage(file)) ?? frames[0]
      this.#buffers.push({ process, frame, bytes, buffer: outside(() => new WeakRef(buffer)) })
    })
    return { session, unwatchBuffers }
  }
}

type ProfileNode = Inspector.HeapProfiler.SamplingHeapProfileNode
type CallFrame = ProfileNode['callFrame']

export function usedBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics()
  return heap + external - goMemory.instanceBytes
}

function limitText({ bytes, of }: Limit): string {
  return `${figure(bytes / 1e6)} MB of growth in the memory of ${of}`
}

function sum(held: readonly { readonly bytes: number }[]): number {
  return held.reduce((bytes, each) => bytes + each.bytes, 0)
}

function isOwn(frame: CallFrame | undefined): boolean {
  return frame !== undefined && ownCode.test(frame.url)
}

/** The profile has the place at which a function begins in the compiled code. */
function originalFrame({ url, functionName, lineNumber, columnNumber }: CallFrame): Frame | undefined {
  return sourceFrame({
    name: functionName || undefined,
    file: pathOfUrl(url),
    line: lineNumber + 1,
    column: columnNumber + 1,
  })
}

function placeText(held: readonly Held[]): string {
  const byPlace = Map.groupBy(held, ({ frame }) => (frame ? frameText(frame) : ''))
  const [place = '', largest = []] = [...byPlace].sort(([, a], [, b]) => sum(b) - sum(a))[0] ?? []
  return place === '' ? '' : ` It allocated ${figure((100 * sum(largest)) / sum(held))} % of that in ${place}.`
}

function growthText({ bytes, trend: { where } }: Watched, all: readonly Watched[]): string {
  const allBytes = sum(all)
  const together = allBytes > 1.1 * bytes ? ` All nodes together held ${figure(allBytes / 1e6)} MB more.` : ''
  return `kept growing, and held at least ${figure(bytes / 1e6)} MB more than before.${where}${together}`
}
