/**
 * Keeps the writes and syncs of a node, for the trail of a failure. A line of `strace` may arrive long after a message that
 * the node sent later, so the times are those that `strace` has printed.
 */
import { realpathSync } from 'node:fs'
import { basename } from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import { fileBelow } from '../../../interfaces/disk-steps.ts'
import { instantAt, type TracedCall } from '../../../interfaces/tape.ts'
import { bytesIn, descriptorsIn, stringsIn, targetOf } from '../tracer/calls.ts'
import type { FileEvent } from './strace.ts'

type Without<Each, Field extends string> = Each extends unknown ? Omit<Each, Field> : never

/** Above this, the older half of the calls becomes a gap. */
const bytesAtMost = 32 * 2 ** 20
const bytesPerCall = 400
/** `Date.now` counts whole milliseconds. A larger difference means that the wall clock was set. */
const clockErrorMs = 5

const beginning = /^(\[pid +\d+\] )?(\d+\.\d{6}) (<\.\.\. )?/
const duration = / <(\d+\.\d{6})>$/

/** The bytes of a call may have a secret, which no mask would recognize in their encoding. */
export function withoutData(line: string): string {
  return line.replace(/"[\\x\da-f]+"/g, '""').replace(duration, '')
}

export class CallTape {
  readonly #directory: string
  readonly #clock: Clock
  #top: string | undefined
  #calls: Without<TracedCall, 'node'>[] = []
  #bytes = 0
  /** When the call of the last line began and ended. */
  #fromUs = -Infinity
  #toUs = -Infinity
  #isTimed = false

  constructor(directory: string, clock: Clock) {
    this.#directory = directory
    this.#clock = clock
  }

  callsOf(node: string): TracedCall[] {
    return this.#calls.map((call) => ({ ...call, node }))
  }

  /** Must get each line before the other methods get its call. Returns it without its times. */
  untimed(line: string): string {
    const [head = '', thread = '', seconds, resumed = ''] = beginning.exec(line) ?? []
    const [tail = '', took = 0] = duration.exec(line.slice(-30)) ?? []
    const wallMs = performance.timeOrigin + performance.now()
    const printedUs = Math.round(this.#clock.monotonicUs() + Number(seconds) * 1e6 - wallMs * 1000)
    this.#isTimed = seconds !== undefined && Math.abs(wallMs - Date.now()) < clockErrorMs
    if (this.#isTimed) {
      const tookUs = Math.round(Number(took) * 1e6)
      // The second half of a call has the time of its end.
      this.#fromUs = resumed ? printedUs - tookUs : printedUs
      this.#toUs = this.#fromUs + tookUs
    }
    return `${thread}${resumed}${line.slice(head.length, line.length - tail.length)}`
  }

  /** Takes a whole call, with its result if it has one. */
  returned(call: string): void {
    const name = call.slice(0, call.indexOf('('))
    const [, result] = / = (-?\d+)/.exec(call) ?? []
    if (result === '-1') return
    if (/^(unlink|truncate)/.test(name) || (name.startsWith('open') && call.includes('O_TRUNC')))
      return this.#changed(stringsIn(call)[0])
    if (name === 'ftruncate') return this.#changed(descriptorsIn(call)[0]?.path)
    const isWrite = name.includes('write')
    if (!isWrite && !/^(sendfile|splice|copy_file_range)$/.test(name)) return
    const path = this.#nameOf(targetOf(isWrite ? call.slice(0, call.indexOf(', ')) : call)?.path)
    if (path === undefined) return
    if (!isWrite || result === undefined) return this.gap()
    const size = Number(result)
    this.#add({ type: 'write', path, size, bytes: bytesIn(call).subarray(0, size) })
  }

  record(event: FileEvent): void {
    if (event.type === 'mapped') return
    if (event.type === 'renamed') return this.#changed(event.from, event.to)
    if (event.type === 'untraceable') return this.gap(this.#fromUs, Infinity)
    if (event.type !== 'synced' || event.path === undefined || event.whyAssumed !== undefined) return this.gap()
    const path = this.#nameOf(event.path)
    if (path !== undefined) this.#add({ type: 'sync', path })
  }

  /** The write of the last line was also a sync. */
  syncedByWrite(path: string): void {
    this.#fromUs = this.#toUs
    this.record({ type: 'synced', path })
  }

  /** Default: from the last line until now. */
  gap(fromUs = this.#fromUs, toUs = this.#clock.monotonicUs()): void {
    this.#push({ type: 'gap', began: instantAt(fromUs), at: instantAt(toUs) })
  }

  #changed(...paths: readonly (string | undefined)[]): void {
    for (const path of paths) if (path !== undefined) this.#add({ type: 'change', name: basename(path) })
  }

  #add(call: Without<TracedCall, 'node' | 'began' | 'at'>): void {
    if (this.#isTimed) this.#push({ ...call, began: instantAt(this.#fromUs), at: instantAt(this.#toUs) })
    else this.gap()
  }

  #push(call: Without<TracedCall, 'node'>): void {
    this.#calls.push(call)
    this.#bytes += memoryOf(call)
    if (this.#bytes <= bytesAtMost) return
    const dropped = this.#calls.splice(0, this.#calls.length >> 1)
    const untilUs = dropped.reduce((us, { at }) => Math.max(us, at.timeUs), -Infinity)
    this.#bytes = this.#calls.reduce((sum, each) => sum + memoryOf(each), 0)
    this.gap(-Infinity, untilUs)
  }

  /** Relative to the directory of the node. `undefined` for another file, or a socket. */
  #nameOf(path: string | undefined): string | undefined {
    if (path === undefined) return undefined
    this.#top ??= realpathSync(this.#directory)
    return fileBelow(this.#top, path)
  }
}

function memoryOf(call: Without<TracedCall, 'node'>): number {
  return bytesPerCall + (call.type === 'write' ? call.bytes.length : 0)
}
