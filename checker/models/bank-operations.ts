/** The inputs and outputs of the operations of a bank. */

export interface Transfer {
  readonly from: string
  readonly to: string
  readonly amount: number
}

export type BankInput =
  | ({ readonly f: 'transfer'; readonly key?: string } & Transfer)
  /** `isLater`: the read began after another one had ended. Only `simplify` sets it. */
  | { readonly f: 'read'; readonly key?: string; readonly isLater?: boolean }

/** The balance of each account; `null` if a read found the account without a balance. */
export type Balances = Readonly<Record<string, number | null>>

/** `null` for a transfer. */
export type BankOutput = Balances | null
