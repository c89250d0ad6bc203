/**
 * Counts the messages that the router holds, because they are delayed or their node has not read them yet. An overflow
 * ends the run. Dropping the excess instead would be a fault that the user did not ask for, and could fail a correct node.
 */

const maxCharacters = 400_000_000

export class Backlog {
  readonly #maxMessages: number
  readonly #onOverflow: (what: string) => void
  #messages = 0
  #characters = 0
  #hasOverflowed = false

  /** Calls `onOverflow` at most once. */
  constructor(onOverflow: (what: string) => void, maxMessages = 200_000) {
    this.#maxMessages = maxMessages
    this.#onOverflow = onOverflow
  }

  /** Stays true when the backlog shrinks again. */
  get hasOverflowed(): boolean {
    return this.#hasOverflowed
  }

  /** Counts a message until the returned function is called. */
  hold({ length }: string): () => void {
    this.#messages++
    this.#characters += length
    if (!this.#hasOverflowed && (this.#messages > this.#maxMessages || this.#characters > maxCharacters)) {
      this.#hasOverflowed = true
      const size = `${this.#messages.toLocaleString('en-US')} messages (${Math.round(this.#characters / 1e6)} MB)`
      this.#onOverflow(
        `the nodes flooded the network: ${size} were waiting for delivery. Do the nodes retry too fast, or forward ` +
          'messages that they have seen before? If not, use fewer --nodes, a lower --with rate, or an idle machine',
      )
    }
    return () => {
      this.#messages--
      this.#characters -= length
    }
  }
}
