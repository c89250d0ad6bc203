/** An operation as the search needs it. */
export interface Item {
  /** Its index in the given list. */
  readonly index: number
  readonly call: number
  readonly return: number
  /** Equal for equal input and output. */
  readonly class: number
  readonly isReadOnly: boolean
  readonly scopes: readonly string[]
}
