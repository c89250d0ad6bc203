/** One occurrence of the fault `move-leader`: asks the leader to hand over, until it has done so or the time is over. */
import type { Cancel, Clock } from '../../cluster/base/clock.ts'
import type { LeadershipControl } from '../../cluster/interfaces/controls.ts'
import type { NodeId } from '../../cluster/interfaces/system.ts'

export interface TransferOptions {
  readonly control: LeadershipControl
  readonly clock: Clock
  /** The leader and its successor. `attempt` counts from 0. */
  nodes(attempt: number): readonly NodeId[]
  /** If no living leader is known, `nodes` guesses one. */
  leader(): NodeId | undefined
}

const timeoutMs = 2000
const retryUs = 200_000

export class Transfer {
  isDone = false
  evidence: { readonly effect: string } | { readonly unconfirmed: string } = { unconfirmed: 'no node responded' }
  readonly #options: TransferOptions
  #isEnded = false
  #cancel: Cancel = () => {}

  constructor(options: TransferOptions) {
    this.#options = options
    this.#send(0)
  }

  end(): void {
    this.#isEnded = true
    this.#cancel()
  }

  #send(attempt: number): void {
    const { clock, control, leader, nodes } = this.#options
    const [node, to] = nodes(attempt)
    if (node === undefined || to === undefined) return
    // Otherwise the successor may have led before, or won an election that was already due.
    const wasLeader = node === leader()
    control.transfer({ node, timeoutMs }, to, (reply, successor = to) => {
      this.isDone = reply.type === 'ok'
      if (reply.type !== 'ok') this.evidence = { unconfirmed: `${node} did not hand over to ${to}: ${reply.error}` }
      else if (wasLeader) this.evidence = { effect: `${successor} took over from ${node}` }
      else this.evidence = { unconfirmed: `${node} was asked to hand over, but was not known to be the leader` }
      if (!this.isDone && !this.#isEnded) this.#cancel = clock.after(retryUs, () => this.#send(attempt + 1))
    })
  }
}
