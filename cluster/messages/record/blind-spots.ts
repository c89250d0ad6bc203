/**
 * What the tester cannot see of real processes. It reports a delivery when it writes a message to a socket, but the packet
 * filter may drop those bytes, and the receiver may be dead already. The filter also hides what a node sends into a cut.
 */
import type { SystemEvent } from '../../interfaces/system-event.ts'
import type { Ends } from '../../interfaces/tape.ts'

export interface Delivery extends Required<Ends> {
  readonly timeUs: number
  /** When its connection was opened. */
  readonly openedUs: number
  /** The receiver had closed its side of the connection, as a process does by dying. */
  readonly isHalfClosed: boolean
  /** When a reply to it was seen. */
  readonly answeredUs: number | undefined
}

interface Period {
  readonly fromUs: number
  toUs: number
}

interface Death extends Period {
  readonly node: string
  readonly isWanted: boolean
}

export class BlindSpots {
  readonly #cuts: (Period & Required<Ends>)[] = []
  readonly #deaths: Death[] = []

  filtered({ from, to }: Required<Ends>, timeUs: number, isFiltered: boolean): void {
    const open = this.#cuts.findLast((cut) => cut.from === from && cut.to === to && cut.toUs === Infinity)
    if (isFiltered && open === undefined) this.#cuts.push({ from, to, fromUs: timeUs, toUs: Infinity })
    if (!isFiltered && open) open.toUs = timeUs
  }

  observe(event: SystemEvent): void {
    if (event.type !== 'node-dead' && event.type !== 'node-started') return
    const { node, timeUs } = event
    const open = this.#deaths.findLast((death) => death.node === node && death.toUs === Infinity)
    if (event.type === 'node-started' && open) open.toUs = timeUs
    if (event.type === 'node-dead' && open === undefined)
      this.#deaths.push({ node, isWanted: event.wanted, fromUs: timeUs, toUs: Infinity })
  }

  /** Whether a message that was sent in this period may never have been seen. Default: one of any node. */
  hidesSends({ fromUs, toUs }: Period, node?: string): boolean {
    return this.#cuts.some((cut) => (node ?? cut.from) === cut.from && cut.fromUs <= toUs && fromUs <= cut.toUs)
  }

  /** Returns a test of whether a delivery may have happened later or never. `sends` are all messages that were seen. */
  uncertaintyTest(sends: readonly { from: string; timeUs: number }[]): (delivery: Delivery) => boolean {
    // A death is reported late, so only the node's last message shows until when it has lived.
    const deaths = this.#deaths.map((death) => ({
      ...death,
      aliveUs: sends.findLast(({ from, timeUs }) => from === death.node && timeUs <= death.toUs)?.timeUs ?? -Infinity,
    }))
    return ({ from, to, timeUs, openedUs, isHalfClosed, answeredUs = Infinity }) => {
      const isCut = this.#cuts.some(
        (cut) =>
          cut.from === from && cut.to === to && cut.fromUs <= timeUs && timeUs <= cut.toUs && cut.toUs <= answeredUs,
      )
      const mayBeDead = ({ node, isWanted, aliveUs, fromUs, toUs }: (typeof deaths)[number]): boolean =>
        node === to && openedUs < toUs && (fromUs <= timeUs || (aliveUs < timeUs && (isWanted || isHalfClosed)))
      return isCut || (answeredUs === Infinity && deaths.some(mayBeDead))
    }
  }
}
