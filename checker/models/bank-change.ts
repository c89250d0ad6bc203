/** Explains two reads of a bank whose difference the transfers between them cannot make. */
import type { CoreExplanation } from '../base/object-model.ts'
import { byCall, type Operation } from '../base/operation.ts'
import type { Balances, BankInput, BankOutput } from './bank-operations.ts'

type BankOperation = Operation<BankInput, BankOutput>
type Read = BankOperation & { readonly output: Balances }

/** The wrong read is among the last ones of a core. Each of them is compared with the latest reads before it. */
const maxLater = 20
const maxEarlier = 5

/** Returns `undefined` if each balance alone is possible. The operations that it returns are illegal without all others. */
export function explainChange(
  core: readonly BankOperation[],
  history: readonly BankOperation[],
  at: (time: number) => string,
): CoreExplanation<BankOperation> | undefined {
  const readsIn = (operations: readonly BankOperation[]) =>
    operations.filter((each): each is Read => each.output !== undefined && each.output !== null).sort(byCall)
  const reads = readsIn(history)
  const transfers = history.filter(({ input }) => input.f === 'transfer')
  for (const later of readsIn(core).slice(-maxLater)) {
    const before = reads.filter((each) => each.return < later.call).slice(-maxEarlier)
    for (const earlier of before.toReversed()) {
      const between = transfers.filter((each) => each.return >= earlier.call && each.call <= later.return)
      for (const account of Object.keys({ ...earlier.output, ...later.output })) {
        const [was, is] = [balanceOf(earlier.output, account), balanceOf(later.output, account)]
        const { least, most } = changeOf(account, between, { after: earlier.return, before: later.call })
        if (is >= was + least && is <= was + most) continue
        const expected = least === most ? was + least : `at least ${was + least} and at most ${was + most}`
        const text =
          `c${later.process} read ${is} in account ${account} ${at(later.return)}, but it must have been ${expected}. ` +
          `Before that read began, c${earlier.process} had read ${was} ${at(earlier.return)}, and the transfers that ` +
          'may lie between the two reads cannot make this difference.'
        return { kind: 'wrong balance', text, operations: [earlier, ...between, later] }
      }
    }
  }
  return undefined
}

export function balanceOf(balances: Balances, account: string): number {
  return (Object.hasOwn(balances, account) ? balances[account] : 0) ?? 0
}

/** Transfers within the given times certainly count. Each of the others may count or not. */
function changeOf(
  account: string,
  transfers: readonly BankOperation[],
  times: { readonly after: number; readonly before: number },
) {
  let [least, most] = [0, 0]
  for (const { input, call, return: end } of transfers) {
    if (input.f !== 'transfer') continue
    const change = input.amount * (Number(input.to === account) - Number(input.from === account))
    const isCertain = call > times.after && end < times.before
    least += isCertain ? change : Math.min(0, change)
    most += isCertain ? change : Math.max(0, change)
  }
  return { least, most }
}
