/** A directed link that can be cut and have weather, and how it carries the bytes of its connections. */

import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '../../base/random.ts'
import type { Link, LinkWeather } from '../../interfaces/controls.ts'
import { type Held, lingerMs } from '../../messages/delivery/message-holds.ts'
import { drawAction } from '../../messages/delivery/weather.ts'
import { lineSplitter } from '../processes/program-output.ts'
import { maxMessageLength } from './messages.ts'
import type { RecordedConnection } from './traffic.ts'

/**
 * Maximum number of bytes of one connection that wait for the end of a delay or of a cut; further ones wait in the
 * kernel. So a delay also limits the bandwidth, as in TCP.
 */
const maxWaitingBytes = 64 * 1024
/** How much later the bytes of a lost packet arrive, by the number of its losses: TCP waits twice as long each time. */
const retransmitMs = [0, 200, 600]

export const random = seededRandom(Math.random())

/** The state of one directed link, shared by all its connections. */
export class ProxyLink {
  readonly link: Link
  /** Whether it carries the messages between nodes of this project, which the weather treats one by one. */
  readonly hasFrames: boolean
  /** Resolved unless the link is cut. */
  healed: Promise<void> = Promise.resolve()
  #heal: (() => void) | undefined
  /** Since the last cut: messages or chunks of bytes that were held, and connections that the heal reset. */
  held = 0
  destroyed = 0
  weather: LinkWeather | undefined
  /** The effects of the weather since it began. */
  effects = noEffects()
  requestCounts = { held: 0, duplicated: 0 }

  constructor(link: Link, hasFrames: boolean) {
    this.link = link
    this.hasFrames = hasFrames
  }

  get isCut(): boolean {
    return this.#heal !== undefined
  }

  cut(): void {
    this.held = 0
    this.destroyed = 0
    this.healed = new Promise((resolve) => {
      this.#heal = resolve
    })
  }

  heal(): void {
    this.#heal?.()
    this.#heal = undefined
  }

  /** Replaces the weather, or ends it. */
  setWeather(weather: LinkWeather | undefined): void {
    if (this.weather === undefined) {
      this.effects = noEffects()
      this.requestCounts = { held: 0, duplicated: 0 }
    }
    this.weather = weather
  }
}

/** Counts messages. For links without frames, `delayed` counts bytes, and `resets` the connections that were reset. */
function noEffects() {
  return { dropped: 0, duplicated: 0, delayed: 0, resets: 0 }
}

/** What the two directions of a connection share. */
export interface Carried {
  /** Exists while the connection is recorded. */
  readonly recorded: RecordedConnection | undefined
  /** One of its nodes has been started again. */
  readonly isStale: boolean
  /** Records a further connection between the same nodes, for a message that leaves the order of this one. */
  recordAside(): RecordedConnection | undefined
  /** Gets each chunk of bytes, and returns for how long the weather holds back a request in it. */
  take(link: ProxyLink, chunk: Buffer): number
  /** Gets each chunk that keeps its order, and says whether a hold has caught it. */
  hold(link: ProxyLink, chunk: Buffer): Held | undefined
}

/**
 * Copies bytes from one socket to another. While the link is cut, it still reads, to count what is sent, but it passes
 * on neither bytes nor the end of the connection. Without a sink the bytes are only counted.
 */
export function carry(link: ProxyLink, source: Socket, sink: Socket | undefined, carried: Carried): void {
  const sender = link.link.from
  let waitingBytes = 0
  let last = Promise.resolve()

  const write = (chunk: Buffer, recorded = carried.recorded): void => {
    if (sink?.writable) {
      recorded?.delivered(sender, chunk.length)
      sink.write(chunk)
    }
    if (sink && !sink.writableNeedDrain && waitingBytes < maxWaitingBytes) source.resume()
    else source.pause()
  }

  /** The chunk follows the earlier ones after its delay and its hold, once the link is healed. */
  const add = (chunk: Buffer, delayMs = 0): void => {
    const held = carried.hold(link, chunk)
    if (waitingBytes === 0 && delayMs === 0 && !held && !link.isCut) return write(chunk)
    waitingBytes += chunk.length
    if (waitingBytes >= maxWaitingBytes) source.pause()
    const delay = delayMs > 0 ? sleep(delayMs) : undefined
    const released = held && new Promise<void>((resolve) => held.onRelease(resolve))
    last = last
      .then(() => delay)
      .then(() => released)
      .then(() => link.healed)
      .then(() => {
        waitingBytes -= chunk.length
        write(chunk)
      })
    if (held?.resets && !source.destroyed) strand()
  }

  /** Resets the sender's end at once. The other end gets the held bytes first. */
  const strand = (): void => {
    // A socket that is shutting down cannot be reset.
    if (source.writableEnded) source.destroy()
    else source.resetAndDestroy()
    finish(() => void sleep(lingerMs).then(() => sink?.end()))
  }

  const takeBytes = (chunk: Buffer): void => {
    const holdMs = carried.take(link, chunk)
    const { effects, isCut, weather } = link
    if (isCut) link.held++
    const delayMs = weather === undefined || isCut ? 0 : delayIn(weather)
    if (delayMs === 'reset') {
      effects.resets++
      source.resetAndDestroy()
      sink?.resetAndDestroy()
      return
    }
    if (delayMs > 0) effects.delayed += chunk.length
    add(chunk, delayMs + holdMs)
  }

  const takeInOrder = (frame: Buffer, delayMs = 0): void => {
    carried.recorded?.sent(sender, frame)
    if (link.isCut) link.held++
    add(frame, delayMs)
  }

  const takeLine = (line: string): void => {
    const frame = Buffer.from(`${line}\n`)
    const { effects, isCut, weather } = link
    // A frame that is recorded aside would seem to come from the node's new process.
    if (isCut || weather === undefined || carried.isStale) return takeInOrder(frame)
    const action = drawAction(weather, random)
    if (action.do === 'drop') effects.dropped++
    else if (action.do === 'duplicate') effects.duplicated++
    else if (action.do !== 'pass') effects.delayed++
    if (action.do === 'delay') return takeInOrder(frame, action.ms)
    if (action.do === 'pass' || action.do === 'duplicate') takeInOrder(frame)
    if (action.do === 'pass') return
    const aside = carried.recordAside()
    aside?.sent(sender, frame)
    if (action.do === 'drop') return aside?.close()
    // This frame does not wait for those before it.
    void sleep(action.ms)
      .then(() => link.healed)
      .then(() => {
        write(frame, aside)
        aside?.close()
      })
  }

  const finish = (end: () => void): void => {
    last = last.then(() => link.healed).then(end)
  }

  source.on('data', link.hasFrames ? lineSplitter(takeLine, maxMessageLength) : takeBytes)
  source.on('end', () => {
    carried.recorded?.ended(sender)
    finish(() => sink?.end())
  })
  source.on('close', (hadError) => {
    // After a close without an error there is nothing to do: the end was passed on already, or the proxy itself
    // destroyed the socket. After bytes that wait, a reset becomes a normal end, so that they still arrive.
    if (hadError) finish(waitingBytes > 0 ? () => sink?.end() : () => sink?.resetAndDestroy())
  })
  sink?.on('drain', () => source.resume())
}

/**
 * How much later a chunk of bytes arrives in this weather. `reset`: TCP gives its connection up. Programs do not notice
 * duplicated and reordered packets, because TCP repairs both.
 */
function delayIn({ delayMs: [min, max], lossPercent }: LinkWeather): number | 'reset' {
  let losses = 0
  while (losses < retransmitMs.length && Math.random() * 100 < lossPercent) losses++
  const lateMs = retransmitMs[losses]
  return lateMs === undefined ? 'reset' : min + Math.random() * (max - min) + lateMs
}
