/**
 * Notices a callback that never returns. JavaScript cannot count the rounds of a loop, so this part of the budget counts
 * processor time, which a busy machine does not inflate. A thread interrupts the loop, and samples of its stack show the line.
 */
import { promiseHooks } from 'node:v8'
import { Worker } from 'node:worker_threads'
import type { EndlessLoop } from '../../../interfaces/runtime.ts'
import { type Frame, frameText, isInPackage } from '../guest/own-code.ts'
import { Process } from '../guest/process.ts'
import { outside } from '../guest/replace.ts'
import { stack } from '../guest/user-frames.ts'
import { figure } from './figure.ts'
import { usedBytes } from './memory.ts'
import { type Alarm, type Shared, sharedState, type WatchdogData } from './watchdog-state.ts'

export const state: Shared = sharedState()

/** A report advises to multiply the limit that was exceeded by this factor. */
export const adviceFactor = 4
/** A pool that a program fills at its start is usually smaller. An array that grows for ever reaches its largest length later. */
const limitMb = 1200

/** Applies `workBudget` to the memory of one callback. The size of the process is too coarse a measure for a lower limit. */
export function scaleWatchdog(scale: number): void {
  state.limitMb[0] = Math.min(1e9, limitMb * Math.max(1, scale))
}

let callbacks = 0

/** Shows the thread that the simulation is making progress. */
export function nextCallback(): void {
  callbacks = (callbacks % 1e9) + 1
  state.event[0] = callbacks
}

/** The work of a debugger is not that of the callback which it has paused. The limits begin again when it resumes. */
export function setWatched(isWatched: boolean): void {
  if (isWatched) nextCallback()
  else state.event[0] = 0
}

/** A loop in one of these functions is endless after a short time, because an earlier run has waited for the whole limit. */
let knownLoops: readonly EndlessLoop[] = []

export function setKnownLoops(loops: readonly EndlessLoop[]): void {
  knownLoops = loops
  state.hasSuspicion[0] = Number(loops.length > 0)
}

interface WatchdogOptions extends Pick<WatchdogData, 'limitS' | 'fd'> {
  /** Called in the middle of a loop that no run can report. It must end this process. */
  onRefusal(why: string): void
}

const leastSamples = 30
const furtherBytes = 100e6

export function startWatchdog({ onRefusal, ...data }: WatchdogOptions): void {
  const name = 'faultline.interrupt'
  scaleWatchdog(1)
  let seen = { event: 0, samples: [] as Frame[][], interrupts: 0, bytes: 0 }
  let stopHook: ReturnType<typeof promiseHooks.onInit> | undefined
  const sample = (): boolean => {
    const frames = stack()
    if (frames.length > 0) seen.samples.push(frames)
    return frames.length > 0
  }
  Reflect.set(process, Symbol.for(name), (event: number, alarm: Alarm) => {
    if (event !== state.event[0]) return
    if (event !== seen.event) seen = { event, samples: [], interrupts: 0, bytes: outside(usedBytes) }
    const { current: self, host } = Process
    if (self?.interruptedFrames) {
      if (alarm === 'limit') outside(() => onRefusal(spinText(self, data.limitS)))
      if (alarm === 'stop') host?.abandon(`${self.machine.id} had a busy goroutine when the run was stopped`)
      return
    }
    // A loop of promises is interrupted between its jobs. The next promise shows its line.
    if (self && !sample() && stopHook === undefined)
      stopHook = promiseHooks.onInit(() => {
        if (state.event[0] === event && !sample()) return
        stopHook?.()
        stopHook = undefined
      })
    if (seen.samples.length < leastSamples && ++seen.interrupts < 20 * leastSamples) return
    const timeLimit = `${data.limitS} s of processor time in one callback`
    const memoryLimit = `${figure(state.limitMb[0] ?? 0)} MB of new memory in one callback`
    const known = knownLoops
      .filter(({ limit }) => limit === timeLimit || limit === memoryLimit)
      .find((loop) => isInAll(loop, seen.samples) && isOnLine(loop, seen.samples))
    // A program may well begin with one large allocation.
    const keepsGrowing = alarm === 'memory' && outside(usedBytes) - seen.bytes > furtherBytes
    const limit = known?.limit ?? (keepsGrowing ? memoryLimit : alarm === 'limit' ? timeLimit : undefined)
    if (self?.options.program) {
      const frame = loopIn(seen.samples, known)
      const what = `did not return to its event loop${frame ? ` from ${frameText(frame)}` : ''}`
      if (limit !== undefined)
        self.options.onRunaway?.({
          kind: 'endless loop',
          frame,
          what: `${what}. One callback kept ${limit === memoryLimit ? 'allocating memory' : 'running there'}.`,
          limit,
          advice:
            limit === timeLimit ? `set the variable \`FAULTLINE_LOOP_LIMIT=${data.limitS * adviceFactor}\`` : undefined,
        })
      host?.abandon(
        alarm === 'stop' && limit === undefined ? `${self.machine.id} ${what} when the run was stopped` : undefined,
      )
    }
    // The simulator may be at work for a program, and then returns to it.
    if (alarm !== 'limit' || (self === undefined && ++seen.interrupts < 20 * leastSamples)) return
    const what = `has run for ${data.limitS} s of processor time without returning to its event loop`
    const frame = loopIn(seen.samples, undefined)
    const who = self?.options.program ? self.machine.id : 'the client of the definition'
    const why = self
      ? `${who} ${what}${frame ? ` at ${frame.file}:${frame.line}` : ''}`
      : `the simulation ${what} in the tester`
    outside(() => onRefusal(why))
  })
  const workerData: WatchdogData = { ...data, state, interrupt: `process[Symbol.for('${name}')]` }
  // Forwarding its output would post messages from the real event loop, which count as those of a program.
  new Worker(new URL('./watchdog-thread.ts', import.meta.url), {
    workerData,
    execArgv: [],
    stdout: true,
    stderr: true,
  }).unref()
}

/** On Linux, other goroutines run meanwhile and may end such a loop, so it is no failure. */
function spinText({ interruptedFrames, machine }: Process, limitS: number): string {
  const [frame] = interruptedFrames?.() ?? []
  const place = frame ? ` in ${frameText(frame)}` : ''
  return `a goroutine of ${machine.id} spins${place}: it has used ${limitS} s of processor time without a lock, a channel or a sleep`
}

/** The innermost function that is on the stack in all samples has the loop. Its most frequent line stands for it. */
function loopIn(samples: readonly (readonly Frame[])[], known: Frame | undefined): Frame | undefined {
  const lasting = (samples[0] ?? []).filter((frame) => isInAll(frame, samples))
  // Callbacks that schedule each other have no frame in common.
  const [first] = samples
    .flat()
    .sort((a, b) => Number(isInPackage(a.file)) - Number(isInPackage(b.file)) || byPlace(a, b))
  const loop = known ?? lasting.find(({ file }) => !isInPackage(file)) ?? lasting[0] ?? first
  if (loop === undefined) return undefined
  const frames = samples.flatMap((frames) => frames.find((frame) => isSameFunction(frame, loop)) ?? [])
  return [...Map.groupBy(frames, ({ line }) => line).values()].sort((a, b) => b.length - a.length)[0]?.[0]
}

function byPlace(a: Frame, b: Frame): number {
  return a.file === b.file ? a.line - b.line : a.file < b.file ? -1 : 1
}

function isInAll(frame: Frame, samples: readonly (readonly Frame[])[]): boolean {
  return samples.length > 0 && samples.every((frames) => frames.some((each) => isSameFunction(each, frame)))
}

/** Only their lines tell the anonymous functions of one file apart, such as a handler and a slow start. */
function isOnLine({ file, line }: Frame, samples: readonly (readonly Frame[])[]): boolean {
  return samples.some((frames) => frames.some((each) => each.file === file && each.line === line))
}

function isSameFunction(a: Frame, b: Frame): boolean {
  return a.file === b.file && a.name === b.name
}
