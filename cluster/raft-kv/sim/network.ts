/**
 * Simulated directed links. A link keeps the order of its frames, as TCP does, unless its weather reorders them. A cut
 * link holds frames; healing resets a connection that was made during the cut, as the link proxies of `machine/network/` do.
 */

import assert from 'node:assert/strict'
import type { Random } from '../../base/random.ts'
import type { Link, LinkWeather } from '../../interfaces/controls.ts'
import type { Unreachable } from '../../interfaces/system.ts'
import { type Held, HeldQueue } from '../../messages/delivery/message-holds.ts'
import { drawAction, type WeatherCounts } from '../../messages/delivery/weather.ts'
import { Latency, type Scheduler } from '../../runtimes/sim/scheduler.ts'

/** A message, request or answer on a link. The link calls one of these methods when its fate is known. */
export interface Frame {
  /** Hands the frame to its receiver. Returns false if that is dead; `lose` is then called with `refused`. */
  deliver(): boolean
  /** The frame is lost, and its sender learns of it. */
  lose(cause: Unreachable): void
  /** The weather has dropped the frame, or a node died while it was held. Neither node learns of it. */
  drop?(): void
}

/** Maximum number of frames that a cut link holds; further ones are lost. */
const maxHeld = 20_000

export class SimLink {
  readonly link: Link
  #scheduler: Scheduler
  #latency: Latency
  #weatherRandom: Random
  #isCut = false
  #held: Frame[] = []
  /** Frames held and destroyed since the link was cut. */
  #cutCounts = { held: 0, destroyed: 0 }
  #isConnected = false
  #wasMadeDuringCut = false
  #lastArrivalUs = 0
  /** Frames on their way over the current connection, in order. */
  #inFlight: Frame[] = []
  /** Exists once a frame of the current connection was held. */
  #queue: HeldQueue | undefined
  #weather: LinkWeather | undefined
  #counts = { dropped: 0, duplicated: 0, delayed: 0 }

  constructor(link: Link, scheduler: Scheduler, random: Random) {
    this.link = link
    this.#scheduler = scheduler
    this.#latency = new Latency(random, (stream) => stream.between(2_000, 20_000))
    this.#weatherRandom = random.fork('weather')
  }

  get isCut(): boolean {
    return this.#isCut
  }

  send(frame: Frame, held?: Held): void {
    if (held) this.#queue ??= new HeldQueue()
    if (this.#queue === undefined) return this.#transmit(frame)
    const inFlight = this.#inFlight
    this.#queue.add(() => (inFlight === this.#inFlight ? this.#transmit(frame) : frame.drop?.()), held)
    // Later frames take a new connection.
    if (held?.resets) this.#queue = undefined
  }

  #transmit(frame: Frame): void {
    if (!this.#isConnected) {
      this.#isConnected = true
      this.#wasMadeDuringCut = this.#isCut
    }
    if (!this.#isCut)
      return this.#weather ? this.#sendThroughWeather(frame, this.#weather) : this.#sendInOrder(frame, 0)
    this.#cutCounts.held++
    if (this.#held.length < maxHeld) this.#held.push(frame)
    else this.#scheduler.after(0, () => frame.lose('timeout'))
  }

  cut(): void {
    this.#isCut = true
    this.#cutCounts = { held: 0, destroyed: 0 }
  }

  /** Returns how many frames were held since the cut, and how many of them were destroyed with their connection. */
  heal(isLossy = false): { held: number; destroyed: number } {
    if (!this.#isCut) return { held: 0, destroyed: 0 }
    this.#isCut = false
    const held = this.#held
    this.#held = []
    if (!this.#wasMadeDuringCut && !(isLossy && held.length > 0)) {
      for (const frame of held) this.#sendInOrder(frame, 0)
      return this.#cutCounts
    }
    this.#disconnect()
    for (const frame of held) this.#scheduler.after(0, () => frame.lose('reset'))
    this.#cutCounts.destroyed += held.length
    return this.#cutCounts
  }

  setWeather(weather: LinkWeather): void {
    this.#weather = weather
  }

  /** Returns what the weather has done since it was set; `undefined` if there was none. */
  clearWeather(): WeatherCounts | undefined {
    if (!this.#weather) return undefined
    this.#weather = undefined
    const counts = this.#counts
    this.#counts = { dropped: 0, duplicated: 0, delayed: 0 }
    return counts
  }

  /** One end died: the connection breaks, and all its frames are lost. */
  reset(): void {
    this.#disconnect()
    const lost = [...this.#inFlight, ...this.#held]
    this.#inFlight = []
    this.#queue = undefined
    this.#lastArrivalUs = 0
    this.#cutCounts.destroyed += this.#held.length
    this.#held = []
    for (const frame of lost) this.#scheduler.after(this.#latency.nextUs(), () => frame.lose('reset'))
  }

  #disconnect(): void {
    this.#isConnected = false
    this.#wasMadeDuringCut = false
  }

  /** The frame arrives after all earlier ones. */
  #sendInOrder(frame: Frame, delayUs: number): void {
    const nowUs = this.#scheduler.monotonicUs()
    const arrivalUs = Math.max(this.#lastArrivalUs, nowUs + this.#latency.nextUs() + delayUs)
    this.#lastArrivalUs = arrivalUs
    const inFlight = this.#inFlight
    inFlight.push(frame)
    this.#scheduler.after(arrivalUs - nowUs, () => {
      const oldest = inFlight.shift()
      assert(oldest === frame, 'a link has reordered its frames')
      if (inFlight === this.#inFlight) this.#arrive(frame)
    })
  }

  /** Later frames may arrive before this one. */
  #sendOutOfOrder(frame: Frame, delayUs: number): void {
    const inFlight = this.#inFlight
    this.#scheduler.after(this.#latency.nextUs() + delayUs, () => {
      if (inFlight !== this.#inFlight) frame.lose('reset')
      else this.#arrive(frame)
    })
  }

  #arrive(frame: Frame): void {
    if (frame.deliver()) return
    this.#disconnect()
    this.#scheduler.after(this.#latency.nextUs(), () => frame.lose('refused'))
  }

  #sendThroughWeather(frame: Frame, weather: LinkWeather): void {
    const action = drawAction(weather, this.#weatherRandom)
    switch (action.do) {
      case 'pass':
        return this.#sendInOrder(frame, 0)
      case 'drop':
        this.#counts.dropped++
        frame.drop?.()
        return
      case 'delay':
        this.#counts.delayed++
        return this.#sendInOrder(frame, action.ms * 1000)
      case 'reorder':
        this.#counts.delayed++
        return this.#sendOutOfOrder(frame, action.ms * 1000)
      case 'duplicate':
        this.#sendInOrder(frame, 0)
        if (this.link.from === 'clients' || this.link.to === 'clients') return
        this.#counts.duplicated++
        return this.#sendOutOfOrder(frame, action.ms * 1000)
      default:
        return action satisfies never
    }
  }
}
