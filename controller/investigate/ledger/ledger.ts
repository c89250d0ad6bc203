/**
 * The file of the ledger, `tries.jsonl`. Its lines are only appended, and no other module reads or writes it.
 * `tries.ts` selects the tries of one reproducer from it, and `rates.ts` derives the rates that findings and runs store.
 */

import { appendFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import * as v from 'valibot'
import { fileLines } from '../../../cluster/base/file-pieces.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import type { Rate } from '../../../results/findings/finding.ts'
import { quoted } from '../../../results/format/shell.ts'
import { endsWithinLine, wrapStoreError } from '../../../results/store/disk.ts'
import type { FailedTry } from '../../../results/store/experiments.ts'
import { isFields } from '../../../results/store/fields.ts'
import { migratedLines } from '../../../results/store/migrations/tries.ts'
import { createRoot } from '../../../results/store/store.ts'
import { kindSchema, type Try, trySchema } from './try.ts'

export const triesFile = 'tries.jsonl'
const marker = 'faultline-tries'
const version = 1

export type Entry = ReproducerEntry | TryEntry | SharingEntry

/** Precedes the first try of a reproducer. Its stored totals are derived from then on, and are not read again. */
export interface ReproducerEntry {
  readonly type: 'reproducer'
  readonly reproducer: string
  /** The plan of its tries, apart from their seeds. It documents them after the run of the reproducer is removed. */
  readonly plan: unknown
  /** The totals that it had before its first try here, as from another machine. */
  readonly rate?: Rate
  readonly failedTries?: readonly FailedTry[]
}

export interface TryEntry extends Try {
  readonly type: 'try'
  /** The result of `idOf`, which is equal for all seeds of a plan. */
  readonly reproducer: string
  /** The signature of the named failure. */
  readonly finding: string
  readonly endedAt: string
  readonly outcome?: string
}

/** A try of one finding has become the reproducer of another. The other tries of its command measure both. */
export interface SharingEntry {
  readonly type: 'sharing'
  readonly reproducer: string
  readonly from: Pick<TryEntry, 'call' | 'reproducer'>
}

const count = v.pipe(v.number(), v.integer(), v.minValue(0))

const entrySchema: v.GenericSchema<unknown, Entry> = v.variant('type', [
  v.object({
    type: v.literal('reproducer'),
    reproducer: v.string(),
    plan: v.unknown(),
    rate: v.exactOptional(v.object({ hits: count, tries: count })),
    failedTries: v.exactOptional(v.array(v.looseObject({ seed: v.string(), failures: v.array(kindSchema) }))),
  }),
  v.object({
    ...trySchema.entries,
    type: v.literal('try'),
    reproducer: v.string(),
    finding: v.string(),
    endedAt: v.string(),
    outcome: v.exactOptional(v.string()),
  }),
  v.object({
    type: v.literal('sharing'),
    reproducer: v.string(),
    from: v.object({ call: v.string(), reproducer: v.string() }),
  }),
])

/** Throws a `StoreError`. Several processes may append at once, as each makes a single write. */
export function append(root: string, entries: readonly Entry[]): void {
  const file = join(root, triesFile)
  const lines = entries.map((entry) => `${JSON.stringify({ [marker]: version, ...entry })}\n`)
  createRoot(root)
  wrapStoreError(file, () => appendFileSync(file, `${endsWithinLine(file) ? '\n' : ''}${lines.join('')}`))
}

/** A campaign derives the rates of all its findings from one reading. */
let lastRead: { readonly key: string; readonly entries: readonly Entry[] } | undefined

/**
 * Skips the half line of a killed process. Throws a `UsageError` for a whole line that it does not understand, because that
 * may be the failure which refutes a fix.
 */
export function readLedger(root: string): readonly Entry[] {
  const file = join(root, triesFile)
  const stats = statSync(file, { throwIfNoEntry: false })
  if (stats === undefined) return []
  const key = `${resolve(file)} ${stats.size} ${stats.ctimeMs}`
  if (lastRead?.key !== key)
    lastRead = { key, entries: [...fileLines(file)].flatMap((line, at) => entriesIn(line, file, at + 1)) }
  return lastRead.entries
}

function entriesIn(line: string, file: string, lineNumber: number): Entry[] {
  const refusal = (problem: string): UsageError =>
    new UsageError({
      given: `line ${lineNumber} of ${file}, ${problem}`,
      expected: `tries in version ${version} or older. Without the file, findings keep their rates, and passes count from zero`,
      type: `mv ${quoted(file)} ${quoted(`${file}.old`)}`,
    })
  let value: unknown
  try {
    value = JSON.parse(line.trim())
  } catch {
    return []
  }
  if (!isFields(value)) throw refusal('which is no object')
  if (marker in value && value[marker] !== version) throw refusal(`which has version ${JSON.stringify(value[marker])}`)
  return migratedLines(value, marker in value).map((fields) => {
    const { success, output, issues } = v.safeParse(entrySchema, fields)
    if (!success) throw refusal(`whose field ${v.getDotPath(issues[0])} is missing or wrong`)
    return output
  })
}
