/**
 * Finds a node whose memory keeps growing. All nodes share one heap with the tester, so its size only says when to look.
 * From then on, V8's sampling profiler tells which living process has allocated the objects that survive, and in which
 * function. It does not see the contents of buffers, so their constructors are watched meanwhile. Other memory outside the
 * heap, such as long strings and files, counts only if there is a lot of it, for the processes during whose callbacks it grew.
 */
import Inspector from 'node:inspector'
import { findSourceMap } from 'node:module'
import { getHeapStatistics } from 'node:v8'
import { compileFunction } from 'node:vm'
import type { Cutoff } from '../../../interfaces/runtime.ts'
import { type Frame, frameText, isInPackage, ownCode, pathOfUrl, stack } from '../guest/own-code.ts'
import { Process } from '../guest/process.ts'
import { outside } from '../guest/replace.ts'
import { watchBuffers } from './buffers.ts'
import { figure } from './figure.ts'

/** The heap of an ordinary run stays below this, with its garbage. */
const suspiciousBytes = 256e6
const stepBytes = 48e6
/** Processes that have grown in each of the last steps may together keep this much of what they have allocated since. */
const limitBytes = 96e6
const growthBytes = 2e6
const growingSteps = 2
/** A log that is never compacted grows with the operations, and a partition keeps requests waiting on their sockets. */
const bytesPerOperationAndNode = 2000
const bytesPerSocket = 64_000
const eventsPerLook = 32
const sampleBytes = 65_536
const leastUnexplainedBytes = 300e6

/** Memory that a process has allocated at one place, and still holds. */
interface Held {
  readonly process: Process
  readonly frame: Frame | undefined
  readonly bytes: number
}

interface Watched {
  readonly process: Process
  /** Calls its argument. The profile shows this frame below all others of the process. */
  readonly marker: (run: () => void) => void
  bytes: number
  /** The number of steps in a row in which it has grown. */
  growing: number
  /** By how much the memory outside the heap has grown during its callbacks, apart from the watched buffers. */
  otherBytes: number
}

export class MemoryBudget {
  /** The step at which the profiler began. */
  measuredFrom: number | undefined
  readonly #nodes: number
  readonly #scale: number
  /** Where an earlier run of the same plan has found the leak. Garbage shifts that moment from run to run. */
  readonly #known: Cutoff | undefined
  /** By the file name of their marker. */
  readonly #watched = new Map<string, Watched>()
  #buffers: (Held & { readonly buffer: WeakRef<object> })[] = []
  #profiler: { readonly session: Inspector.Session; unwatchBuffers(): void } | undefined
  #nextBytes = suspiciousBytes
  #operations = 0
  /** The size of all watched buffers so far, and the memory outside the heap when the profiler began. */
  #createdBytes = 0
  #firstExternalBytes: number | undefined

  constructor(options: { readonly nodes: number; readonly scale: number; readonly cutoff?: Cutoff | undefined }) {
    this.#nodes = options.nodes
    this.#scale = options.scale
    this.#known = options.cutoff
  }

  onOperation(): void {
    this.#operations++
  }

  /** Runs callbacks of a process. */
  runAs(process: Process, run: () => void): void {
    if (this.#profiler === undefined) return run()
    const filename = `process:${process.options.pid}`
    let watched = this.#watched.get(filename)
    if (watched === undefined) {
      // The proxy prevents inlining, which would remove the frame.
      const marker = new Proxy(outside(() => compileFunction('run()', ['run'], { filename })) as Watched['marker'], {})
      watched = { process, marker, bytes: 0, growing: 0, otherBytes: 0 }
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
    if (step < firstStep || !(isKnownStep || isDue || (step % eventsPerLook === 0 && usedBytes() >= this.#nextBytes)))
      return
    this.measuredFrom ??= step
    const held = this.#measure()
    this.#nextBytes = Math.max(suspiciousBytes, usedBytes() + stepBytes)
    const all = [...this.#watched.values()].sort((a, b) => b.bytes - a.bytes)
    const suspects = isKnownStep ? all : all.filter(({ growing }) => growing >= growingSteps)
    const excess = suspects.reduce((sum, { bytes, process }) => sum + bytes - this.#usualBytes(process), 0)
    // A repetition measures between the same two steps, and needs less at the second, so that it ends exactly like the first run.
    const share = isKnownStep ? 0.3 : known !== undefined && step <= known.step ? 4 : 1
    const leaker = (isKnownStep && suspects.find(({ process }) => process.machine.id === known.leaker)) || suspects[0]
    if (leaker !== undefined && excess >= limitBytes * this.#scale * share) report(leaker, held, suspects)
  }

  close(): void {
    this.#profiler?.unwatchBuffers()
    this.#profiler?.session.post('HeapProfiler.stopSampling')
    this.#profiler?.session.disconnect()
    this.#profiler = undefined
    this.#nextBytes = Number.POSITIVE_INFINITY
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
    // A session in this thread responds at once.
    this.#profiler.session.post('HeapProfiler.getSamplingProfile', (error, result) => {
      if (!error) visit(result.profile.head, [])
    })
    this.#buffers = this.#buffers.filter(({ buffer }) => buffer.deref() !== undefined)
    const all = [...held, ...this.#buffers, ...this.#unexplained()]
    for (const watched of this.#watched.values()) {
      const bytes = sum(all.filter(({ process }) => process === watched.process))
      if (bytes >= watched.bytes + growthBytes) watched.growing++
      else if (bytes < watched.bytes - growthBytes) watched.growing = 0
      else continue
      watched.bytes = bytes
    }
    return all
  }

  #unexplained(): Held[] {
    const { external_memory: externalBytes } = getHeapStatistics()
    this.#firstExternalBytes ??= externalBytes
    const bytes = externalBytes - this.#firstExternalBytes - sum(this.#buffers)
    if (bytes < leastUnexplainedBytes * this.#scale * (this.#known?.leaker ? 0.5 : 1)) return []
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
  return heap + external
}

function sum(held: readonly Held[]): number {
  return held.reduce((bytes, each) => bytes + each.bytes, 0)
}

function isOwn(frame: CallFrame | undefined): boolean {
  return frame !== undefined && ownCode.test(frame.url)
}

/** The profile has the place at which a function begins in the compiled code. */
function originalFrame({ url, functionName, lineNumber, columnNumber }: CallFrame): Frame {
  const entry = findSourceMap(url)?.findEntry(lineNumber, columnNumber)
  const [source, line] =
    entry && 'originalSource' in entry ? [entry.originalSource, entry.originalLine] : [url, lineNumber]
  return { name: functionName || undefined, file: pathOfUrl(source), line: line + 1 }
}

function report({ process, bytes }: Watched, held: readonly Held[], suspects: readonly Watched[]): void {
  const byPlace = Map.groupBy(
    held.filter((each) => each.process === process),
    ({ frame }) => (frame ? frameText(frame) : ''),
  )
  const [place = '', largest = []] = [...byPlace].sort(([, a], [, b]) => sum(b) - sum(a))[0] ?? []
  const where = place === '' ? '' : ` It allocated ${figure((100 * sum(largest)) / bytes)} % of that in ${place}.`
  const allBytes = suspects.reduce((all, each) => all + each.bytes, 0)
  const together = allBytes > 1.1 * bytes ? ` All nodes together held ${figure(allBytes / 1e6)} MB more.` : ''
  const what = `kept growing, and held at least ${figure(bytes / 1e6)} MB more than before.${where}${together}`
  process.options.onRunaway?.({ kind: 'memory leak', what })
}
