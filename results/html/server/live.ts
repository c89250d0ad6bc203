/**
 * Follows a running run by reading its growing files. Each read continues where the last one ended. Damaged lines are
 * skipped, as nothing here affects the verdict.
 */
import { closeSync, lstatSync, openSync, readSync, statSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { join } from 'node:path'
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
  #leader: { node: string; term: unknown } | undefined
  /** Keys are the kind of fault and its node or link: `dead n1`. */
  #broken = new Map<string, Change>()
  #faults = new Map<string, number>()
  #recent: RecentChange[] = []
  #memberStates = new Map<string, unknown>()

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
    const leader = this.#leader
    return {
      isOver: modifiedMs(join(this.#dir, files.outcome)) !== undefined,
      quietS: Math.max(0, Math.round((nowMs - lastWriteMs(this.#dir)) / 1000)),
      isCurrent,
      ops: { ...this.#ops, open: Math.max(0, this.#ops.open) },
      elapsedS: this.#elapsedUs / 1e6,
      perSecond: Array.from({ length: second - first + 1 }, (_none, at) => this.#perSecond.get(first + at) ?? 0),
      ...(leader === undefined ? {} : { leader: `${leader.node} is ${leaderText(leader.term)}` }),
      broken: describeAll([...this.#broken.values()]),
      faults: [...this.#faults],
      recent: this.#recent.map(({ atS, subjects, what }) => ({ atS, what: describeChange(subjects, what) })),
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
    const { node, link } = line
    if (line.type === 'trace') return this.#trace(line)
    const subject = typeof node === 'string' ? node : linkName(link)
    switch (line.type) {
      case 'node-dead':
        if (this.#leader?.node === subject) this.#leader = undefined
        return this.#begin(line, { subject, what: deathName(line, this.#memberStates.get(subject)) }, 'dead')
      case 'member':
        this.#memberStates.set(subject, line.state)
        if (line.state === 'removed') return this.#begin(line, { subject, what: 'removed' }, 'removed')
        if (line.state === 'learner' || line.state === 'member') this.#end(line, { subject, what: 'added' }, 'removed')
        return
      case 'node-upgraded':
        return this.#note(line.timeUs, { subject, what: 'upgraded' })
      case 'node-ready':
        return this.#end(line, { subject, what: 'restarted' }, 'dead')
      case 'node-paused':
        return this.#begin(line, { subject, what: 'paused' }, 'paused')
      case 'node-resumed':
        return this.#end(line, { subject, what: 'resumed' }, 'paused')
      case 'link-cut':
        return this.#begin(line, { subject, what: 'cut' }, 'cut')
      case 'link-healed':
        return this.#end(line, { subject, what: 'healed' }, 'cut')
      case 'disk-broken':
        return this.#begin(line, { subject, what: `disk broken (${String(line.how)})` }, 'disk')
      case 'disk-healed':
        return this.#end(line, { subject, what: 'disk healed' }, 'disk')
      case 'clock-set':
        return this.#begin(line, { subject, what: 'clock changed' }, 'clock')
      case 'clock-reset':
        return this.#end(line, { subject, what: 'clock corrected' }, 'clock')
    }
  }

  #trace({ node, event, timeUs }: Line): void {
    if (typeof node !== 'string' || !isFields(event) || event.type !== 'role') return
    if (event.role === 'leader') {
      this.#leader = { node, term: event.term }
      this.#note(timeUs, { subject: node, what: `is ${leaderText(event.term)}` })
    } else if (this.#leader?.node === node) this.#leader = undefined
  }

  /** Records that a fault of this kind began. */
  #begin({ timeUs }: Line, change: Change, kind: string): void {
    this.#broken.set(`${kind} ${change.subject}`, change)
    const what = isLink(change.subject) ? `link ${change.what}` : change.what
    this.#faults.set(what, (this.#faults.get(what) ?? 0) + 1)
    this.#note(timeUs, change)
  }

  /** Records that a fault of this kind ended. */
  #end({ timeUs }: Line, change: Change, kind: string): void {
    if (this.#broken.delete(`${kind} ${change.subject}`)) this.#note(timeUs, change)
  }

  /** Adds a change to the latest events. The same change of several nodes or links at once becomes one event. */
  #note(timeUs: unknown, { subject, what }: Change): void {
    const atS = typeof timeUs === 'number' ? timeUs / 1e6 : 0
    const last = this.#recent.at(-1)
    if (last?.what === what && atS - last.atS < togetherS) last.subjects.push(subject)
    else this.#recent = [...this.#recent, { atS, subjects: [subject], what }].slice(-recentKept)
  }
}

/** Something that happened to a node or a link, such as `n1` and `paused`. */
interface Change {
  readonly subject: string
  readonly what: string
}

interface RecentChange {
  readonly atS: number
  readonly subjects: string[]
  readonly what: string
}

const togetherS = 0.1
const namedAtMost = 3

/** A node may exit when it is removed, and the proof of its removal may come later. */
function deathName({ stop, wanted }: Line, memberState: unknown): string {
  if (wanted === true) return stop === 'exited' ? 'shut down' : 'killed'
  return memberState === 'leaving' || memberState === 'removed' ? 'exited' : 'crashed'
}

/** `n1 paused`, `12 links cut`. */
function describeChange(subjects: readonly string[], what: string): string {
  if (subjects.length <= namedAtMost) return `${subjects.join(', ')} ${what}`
  return `${subjects.length} ${subjects.every(isLink) ? 'links' : 'nodes'} ${what}`
}

function isLink(subject: string): boolean {
  return subject.includes('→')
}

function describeAll(changes: readonly Change[]): string[] {
  const kinds = Map.groupBy(changes, ({ what }) => what)
  return [...kinds].map(([what, all]) =>
    describeChange(
      all.map(({ subject }) => subject),
      what,
    ),
  )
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
    const descriptor = openSync(path, 'r')
    try {
      const bytes = Buffer.alloc(Math.min(readBytes, Math.max(0, stats.size - this.#at)))
      const read = readSync(descriptor, bytes, 0, bytes.length, this.#at)
      this.#at += read
      this.#lines(Buffer.concat([this.#incomplete, bytes.subarray(0, read)]))
      return this.#at >= stats.size
    } finally {
      closeSync(descriptor)
    }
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

function linkName(link: unknown): string {
  return isFields(link) ? `${String(link.from)} → ${String(link.to)}` : 'a link'
}

function modifiedMs(path: string): number | undefined {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs
}

/** Systems without terms report 0. */
function leaderText(term: unknown): string {
  return term === 0 ? 'leader' : `leader of term ${String(term)}`
}
