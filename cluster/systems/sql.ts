/** What the SQL databases have in common: their start by an ordinary user, their levels, and their transactions. */

import { withContact } from '../definitions/clients/client-errors.ts'
import { type CommandLine, type DefinedNode, SurelyFailed } from '../definitions/definition.ts'
import type { TxnPart } from '../interfaces/operation.ts'
import { changesOf, type Transfer } from './requests.ts'

/** The servers refuse to run as root. In a user namespace, root has another number. */
export function asOrdinaryUser(command: CommandLine): CommandLine {
  return process.getuid?.() === 0 ? ['unshare', '--user', '--map-user=1000', '--map-group=1000', ...command] : command
}

/** The option `isolation` in lower case, as SQL accepts any spelling. */
export function sqlLevel({ isolation }: DefinedNode['options']): string {
  return String(isolation).trim().toLowerCase().replace(/\s+/g, ' ')
}

export interface SqlTransaction {
  /** The statements before the first part, such as `begin`. */
  readonly begin: readonly string[]
  /** Returns the text of a list, in the first column of the first row. */
  readonly read: string
  /** Adds an item to a list. */
  readonly append: string
  /** Returns the name and balance of each account of a bank. */
  readonly balances: string
  /** Adds an amount to an account of a bank. */
  readonly credit: string
  /** The SQLSTATEs that prove a rollback if `commit` returns them. */
  readonly rolledBack: readonly string[]
  query(sql: string, values?: readonly (string | number)[]): Promise<readonly (readonly unknown[])[]>
}

/**
 * Serialization failure, constraint violation and deadlock. 40003 is in the same class of the SQL standard, but means
 * "statement completion unknown".
 */
export const rollbackStates: readonly string[] = ['40001', '40002', '40P01']

/** Executes the parts. Lists are strings such as `1,2,3`. */
export function transact(sql: SqlTransaction, parts: readonly TxnPart[]): Promise<readonly TxnPart[]> {
  return inTransaction(sql, async () => {
    const answers: TxnPart[] = []
    for (const part of parts) {
      const [f, key, item] = part
      if (f === 'append') await sql.query(sql.append, [key, String(item)])
      const rows = f === 'r' ? await sql.query(sql.read, [key]) : []
      answers.push(f === 'r' ? [f, key, listIn(rows[0]?.[0])] : part)
    }
    return answers
  })
}

/** The database does the additions, so a transfer is correct also at levels that allow lost updates. */
export function transfer(sql: SqlTransaction, bank: string, request: Transfer): Promise<void> {
  return inTransaction(sql, async () => {
    for (const change of changesOf(request)) await sql.query(sql.credit, [bank, ...change])
  })
}

/** One statement sees one snapshot, from read committed on. */
export async function balances(sql: SqlTransaction, bank: string): Promise<Record<string, number>> {
  const rows = await inTransaction(sql, () => sql.query(sql.balances, [bank]))
  return Object.fromEntries(rows.map(([name, balance]) => [name, Number(balance)]))
}

/** Nothing was changed if there was an error before the commit, or if the commit reported a rollback. */
async function inTransaction<Result>(sql: SqlTransaction, execute: () => Promise<Result>): Promise<Result> {
  let result: Result
  try {
    for (const statement of sql.begin) await sql.query(statement)
    result = await execute()
  } catch (error) {
    // No commit was sent, so a failed rollback leaves no doubt. But its connection must be closed: it is dead, or the
    // transaction is still open, and MariaDB's next `begin` would commit it.
    const isClientBroken = await sql.query('rollback').then(
      () => false,
      () => true,
    )
    throw new SurelyFailed(error instanceof Error ? error.message : String(error), { cause: error, isClientBroken })
  }
  try {
    await sql.query('commit')
  } catch (error) {
    const { sqlState, code, message } = error as { sqlState?: string; code?: string; message?: string }
    if (sql.rolledBack.includes(sqlState ?? code ?? '')) throw withContact(new SurelyFailed(message), 'responded')
    throw error
  }
  return result
}

function listIn(text: unknown): readonly number[] {
  return typeof text === 'string' ? text.split(',').map(Number) : []
}
