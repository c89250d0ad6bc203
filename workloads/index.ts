/** The built-in workloads by name. */
import { lookUp } from '../cluster/base/usage.ts'
import { bank } from './built-in/bank.ts'
import { broadcast, gCounter, gSet, pnCounter } from './built-in/convergent.ts'
import { echo } from './built-in/echo.ts'
import { kafka } from './built-in/kafka.ts'
import { append, counter, linKv, register } from './built-in/kv.ts'
import { lock } from './built-in/lock.ts'
import { log } from './built-in/log.ts'
import { queue } from './built-in/queue.ts'
import { transactions } from './built-in/transactions.ts'
import { txnListAppend } from './built-in/txn-list-append.ts'
import { txnRwRegister } from './built-in/txn-rw-register.ts'
import { uniqueIds } from './built-in/unique-ids.ts'
import { watch } from './built-in/watch.ts'
import { suits } from './definition/options.ts'
import type { Workload } from './definition/workload.ts'

/** The workloads for key-value stores, which are checked for linearizability. */
export const kvWorkloads = { register, append } satisfies Record<string, Workload>

const basicWorkloads = {
  ...kvWorkloads,
  'g-set': gSet,
  counter,
  queue,
  broadcast,
  'pn-counter': pnCounter,
  transactions,
  echo,
} satisfies Record<string, Workload>

/** Workloads of applications that use a store, such as a bank or a lock. */
const applications = { bank, lock, 'unique-ids': uniqueIds, log } satisfies Record<string, Workload>

/** Maelstrom's variants of other workloads. A campaign runs them only on request. */
const variants = { 'lin-kv': linKv, 'g-counter': gCounter, kafka, 'txn-list-append': txnListAppend } satisfies Record<
  string,
  Workload
>

/** The first one that suits a system is its default, so a new workload goes to the end. */
export const workloads = {
  ...basicWorkloads,
  ...applications,
  ...variants,
  'txn-rw-register': txnRwRegister,
  watch,
} satisfies Record<string, Workload>

/** A campaign that names no workload runs these. */
const usualNames = [...Object.keys(basicWorkloads), txnRwRegister.name, watch.name]

/** Returns the workload of this name. Throws a `UsageError` if there is no such workload. */
export function workloadNamed(name: string): Workload {
  return lookUp<Workload>('workload', workloads, name)
}

/** Returns the names of the built-in workloads that suit a system with these operations. */
export function workloadsFor(operations: readonly string[]): string[] {
  return Object.values<Workload>(workloads).flatMap((workload) => (suits(workload, operations) ? workload.name : []))
}

/** Returns the workloads of a campaign that names none. It runs the others only if no usual one suits. */
export function usualWorkloadsFor(operations: readonly string[]): string[] {
  const all = workloadsFor(operations).filter((name) => !Object.hasOwn(variants, name))
  const usual = all.filter((name) => usualNames.includes(name))
  return usual.length > 0 ? usual : all
}

/** Returns the workloads that an open-ended campaign draws in addition to those of its planner. */
export function additionalWorkloadsFor(operations: readonly string[]): string[] {
  return suits(watch, operations) ? [watch.name] : []
}

/** A workload does without some operations, so a misspelled name would otherwise go unnoticed. */
export function misspellingNotes(workload: Workload, operations: readonly string[]): string[] {
  const missing = Object.keys(workload.operations).filter((f) => !operations.includes(f))
  // Only workloads that suit the system count. Without `watch`, a `put` is more likely meant as `write`.
  const known = [workload, ...workloadsFor(operations).map(workloadNamed)].flatMap((each) =>
    Object.keys(each.operations),
  )
  const unknown = operations.filter((f) => !known.includes(f))
  if (missing.length === 0 || unknown.length === 0) return []
  return [
    `${workload.name} runs without ${missing.join(', ')}, which the system lacks. Is its ${unknown.join(' or ')} misspelled?`,
  ]
}
