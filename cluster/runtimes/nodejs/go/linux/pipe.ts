/** A pipe within one process. Its buffer has no limit. */
import { again, Channel, failure, type Kernel } from './kernel.ts'

interface State {
  bytes: Buffer
  readonly ends: End[]
  isClosed: boolean
}

/** The end for reading, and that for writing. */
export function pipeOf(kernel: Kernel): Channel[] {
  const state: State = { bytes: Buffer.alloc(0), ends: [], isClosed: false }
  state.ends.push(new End(kernel, state), new End(kernel, state))
  return state.ends
}

class End extends Channel {
  readonly #kernel: Kernel
  readonly #state: State

  constructor(kernel: Kernel, state: State) {
    super()
    this.#kernel = kernel
    this.#state = state
  }

  read(into: Buffer): number {
    const { bytes, isClosed } = this.#state
    if (bytes.length === 0) return isClosed ? 0 : again
    this.#state.bytes = bytes.subarray(into.length)
    return bytes.copy(into)
  }

  write(bytes: Buffer): number {
    if (this.#state.isClosed) return failure('EPIPE')
    this.#state.bytes = Buffer.concat([this.#state.bytes, bytes])
    this.#wakeReader()
    return bytes.length
  }

  close(): void {
    this.#state.isClosed = true
    this.#wakeReader()
  }

  #wakeReader(): void {
    this.#kernel.wake(this.#state.ends[0] ?? this, 'readable')
  }
}
