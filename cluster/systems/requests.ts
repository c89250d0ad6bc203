/** The values of the requests that the systems in this folder serve for banks and locks. */

export interface Transfer {
  readonly from: string
  readonly to: string
  readonly amount: number
}

export interface Lease {
  readonly owner: string
  readonly leaseMs: number
}

/** What a transfer adds to each of its two accounts. */
export function changesOf({ amount, from, to }: Transfer): (readonly [account: string, change: number])[] {
  return [
    [from, -amount],
    [to, amount],
  ]
}
