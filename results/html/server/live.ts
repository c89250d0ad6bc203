/**
 * Follows a running run by reading its growing files. Each read continues where the last one ended. Damaged lines are
 * skipped, as nothing here affects the verdict.
 */

import { lstatSync, readSync, statSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { join } from 'node:path'
import { openedFile } from '../../../cluster/base/open-file.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import { timelineOf } from '../../analysis/timeline/timeline.ts'
import { describeEvent, describeRole, nodeOf } from '../../store/describe-event.ts'
import { isFields } from '../../store/fields.ts'
import { files } from '../../store/run.ts'

export interface LiveState {
  /** Whether the run has an outcome. */
  readonly isOver: boolean
  /** Seconds since the last write. This keeps growing if the run was interrupted. */
  readonly quietS: number
  /** False while there are more lines to read than one call reads. */
  readonly isCurrent: boolean
  readonly ops: { readonly ok: number; readonly fail: number; readonly info: number; readonly open: number }
  /** Time of the newest event on the history's clock. */
  readonly elapsedS: number
  /** Answered ops in each of the last seconds, oldest first. The last second is still incomplete. */
  readonly perSecond: readonly number[]
  readonly leader?: string
  /** Everything that is broken at the moment: `n1 paused`. */
  readonly broken: readonly string[]
  /** Number of faults of each kind so far. */
  readonly faults: readonly (readonly [what: string, times: number])[]
  /** The latest events, the newest last. */
  readonly recent: readonly { readonly atS: number; readonly what: string }[]
}

const sendEveryMs = 1000

/** Sends the state of a run as server-sent events: one each second, and `over` once the run has an outcome. */
export function sendLive(dir: string, response: ServerResponse, onProblem: (text: string) => void): void {
  response.setHeader('content-type', 'text/event-stream; charset=utf-8')
  if (response.req.method === 'HEAD') return void response.end()
  const live = new LiveRun(dir)
  const sendState = (): void => {
    if (response.writableNeedDrain || response.writableEnded) return // A slow client gets a later state.
    try {
      const state = live.look(Date.now())
      response.write(`data: ${JSON.stringify(state)}\n\n`)
      if (state.isOver && state.isCurrent) response.end('event: over\ndata: {}\n\n')
    } catch (error) {
      onProblem(String(error))
      response.destroy()
    }
  }
  const timer = setInterval(sendState, sendEveryMs)
  response.on('close', () => clearInterval(timer))
  sendState()
}

const readBytes = 4 << 20
const maxLineBytes = 1 << 20
const secondsKept = 60
const recentKept = 14

export class LiveRun {
  readonly #dir: string
  readonly #history: Tail
  readonly #events: Tail
  #ops = { ok: 0, fail: 0, info: 0, open: 0 }
  #elapsedUs = 0
  #perSecond = new Map<number, number>()
  /** Without the reports of progress, which are most of them. */
  readonly #seen: SystemEvent[] = []

  constructor(dir: string) {
    this.#dir = dir
    this.#history = new Tail(dir, files.history, (line) => this.#op(line))
    this.#events = new Tail(dir, files.events, (line) => this.#event(line))
  }

  /** Reads new lines, up to a limit, and returns the current state. `nowMs` is the wall time. */
  look(nowMs: number): LiveState {
    const isCurrent = [this.#history.look(), this.#events.look()].every(Boolean)
    const second = Math.floor(this.#elapsedUs / 1e6)
    const first = Math.max(0, second - secondsKept + 1)
    for (const old of this.#perSecond.keys()) if (old < first) this.#perSecond.delete(old)
    const { clocks, cuts, disks, down, paused, reigns } = timelineOf(this.#seen)
    const faults = [...down, ...paused, ...disks, ...clocks]
    const isActive = ({ toUs }: { toUs: number }): boolean => toUs === Infinity
    const leader = reigns.findLast(isActive)
    const counts = Object.entries({ 'link cut': cuts, down, paused, 'disk broken': disks, 'clock changed': clocks })
    return {
      isOver: modifiedMs(join(this.#dir, files.outcome)) !== undefined,
      quietS: Math.max(0, Math.round((nowMs - lastWriteMs(this.#dir)) / 1000)),
      isCurrent,
      ops: { ...this.#ops, open: Math.max(0, this.#ops.open) },
      elapsedS: this.#elapsedUs / 1e6,
      perSecond: Array.from({ length: second - first + 1 }, (_none, at) => this.#perSecond.get(first + at) ?? 0),
      ...(leader && { leader: `${leader.node} is ${describeRole('leader', leader.term)}` }),
      broken: [
        ...cuts.filter(isActive).map(({ link }) => `${link.from} → ${link.to} cut`),
        ...faults.filter(isActive).map(textOf),
      ],
      faults: counts.flatMap(([what, { length }]) => (length === 0 ? [] : [[what, length] as const])),
      recent: this.#seen.slice(-recentKept).map((event) => ({ atS: event.timeUs / 1e6, what: textOf(event) })),
    }
  }

  #op(line: Line): void {
    const { type, timeUs } = line
    if (typeof timeUs === 'number' && Number.isFinite(timeUs)) this.#elapsedUs = Math.max(this.#elapsedUs, timeUs)
    if (type === 'invoke') this.#ops.open++
    if (type !== 'ok' && type !== 'fail' && type !== 'info') return
    this.#ops[type]++
    this.#ops.open--
    if (type !== 'ok') return
    const second = Math.floor(this.#elapsedUs / 1e6)
    this.#perSecond.set(second, (this.#perSecond.get(second) ?? 0) + 1)
  }

  #event(line: Line): void {
    const event = line as SystemEvent
    try {
      const isProgress = event.type === 'trace' && event.event.type === 'progress'
      if (!isProgress && typeof nodeOf(event) === 'string' && typeof describeEvent(event) === 'string')
        this.#seen.push(event)
    } catch {
      // The line lacks a field of its type.
    }
  }
}

function textOf(event: SystemEvent): string {
  return `${nodeOf(event)} ${describeEvent(event)}`
}

/** Time of the last write to the run's plan, history or events; 0 if none of them exists. */
export function lastWriteMs(dir: string): number {
  return Math.max(...[files.history, files.events, files.plan].map((file) => modifiedMs(join(dir, file)) ?? 0))
}

/** The JSON object of one line. */
type Line = Readonly<Record<string, unknown>>

/** Reads a growing file and passes on each complete line once. */
class Tail {
  readonly #dir: string
  readonly #file: string
  readonly #take: (line: Line) => void
  #at = 0
  /** The beginning of a line that was still incomplete at the last read. */
  #incomplete: Buffer = Buffer.alloc(0)

  constructor(dir: string, file: string, take: (line: Line) => void) {
    this.#dir = dir
    this.#file = file
    this.#take = take
  }

  /** Reads new lines, up to a limit. Returns whether the end of the file was reached. */
  look(): boolean {
    const path = join(this.#dir, this.#file)
    const stats = lstatSync(path, { throwIfNoEntry: false })
    if (stats?.isFile() !== true) return true // Links are not followed.
    using file = openedFile(path)
    const bytes = Buffer.alloc(Math.min(readBytes, Math.max(0, stats.size - this.#at)))
    const read = readSync(file.fd, bytes, 0, bytes.length, this.#at)
    this.#at += read
    this.#lines(Buffer.concat([this.#incomplete, bytes.subarray(0, read)]))
    return this.#at >= stats.size
  }

  #lines(bytes: Buffer): void {
    const end = bytes.lastIndexOf(0x0a) + 1
    for (const text of bytes.toString('utf8', 0, end).split('\n')) {
      const line = text === '' ? undefined : parsed(text)
      if (isFields(line)) this.#take(line)
    }
    // An incomplete line is kept for the next read, unless it is longer than any line that a run writes.
    this.#incomplete = bytes.length - end > maxLineBytes ? Buffer.alloc(0) : Buffer.from(bytes.subarray(end))
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined // Damaged lines are skipped.
  }
}

function modifiedMs(path: string): number | undefined {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs
}
