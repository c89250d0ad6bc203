/**
 * The entries of a mapping, as `--fields` takes them and as reports print them. An entry such as `client=worker` names the
 * field of a role (`roles.ts`). All others have the form `TOPIC:NAME=MEANING`, such as `f:store=write` or `status:409=fail`.
 */

import type { ReadOptions } from '../../../base/history/history.ts'
import { shellWord } from '../../../base/text/shell-word.ts'
import { plainName, remembered } from '../../events/functions.ts'

export type Entries = Readonly<Record<string, string>>

/** The meanings that each topic allows. The topic `f` allows the functions of any model. */
export const meanings: Readonly<
  Record<'field' | 'status' | 'result' | 'read' | 'lock' | 'cell' | 'mapping', readonly string[]>
> = {
  field: [
    'if-match',
    'if-none-match',
    'if-absent',
    'if-exists',
    'tag',
    'new-tag',
    'version',
    'found',
    'changed',
    'done',
    'status',
    'options',
    'unused',
    'skip',
  ],
  /** `value`: a word that a read returns is no status. `invoke` begins an operation. `skip` leaves out its records. */
  status: ['ok', 'fail', 'info', 'missing', 'mismatch', 'exists', 'unchanged', 'conflict', 'value', 'invoke', 'skip'],
  /** The bare result of a change says that it was made, that a delete found a value or only succeeded, or is the value before or after it. */
  result: ['flag', 'found', 'done', 'previous', 'current'],
  /** `read:empty` is a read of "". */
  read: ['absent', 'value'],
  /** `lock:release` says which client may release a lock whose operations name no owner. */
  lock: ['holder', 'anyone'],
  /** `cell:spellings` says whether 1.10 and 1.1 in a table, or "1" and 1, are the same value. */
  cell: ['same', 'different'],
  /** See `versionEntry`. */
  mapping: ['2'],
}

/** Begins each printed mapping. Users save mappings, so each names the version of its notation. */
export const versionEntry: Entries = { 'mapping:version': '2' }

/** Marks an open item in a printed mapping. Such an entry states nothing. */
export const openMark = '?'

export const emptyMeanings = { absent: '"" means an absent key', value: '"" is a value' }

export type Topic = keyof typeof meanings | 'f'

/** The meaning that the user has stated for a name. Another spelling counts if this one has no entry, and then a status with `*`. */
export function statedAs(topic: Topic, name: string, { fields }: ReadOptions): string | undefined {
  if (fields === undefined) return undefined
  const wanted = `${topic}:${name}`
  const isSame = (subject: string) => subject.startsWith(`${topic}:`) && spellingOf(subject) === spellingOf(wanted)
  const isLike = (subject: string) => topic === 'status' && matches(subject, wanted)
  const stated = fields[wanted] ?? fields[Object.keys(fields).find(isSame) ?? Object.keys(fields).find(isLike) ?? '']
  // `roles.ts` reads an entry such as `field:t0=begin`.
  return topic === 'field' && !meanings.field.includes(stated ?? '') ? undefined : stated
}

/** In a pattern, `*` stands for a key or a number: any characters but blanks and `+`, which joins the fields of a record. */
export function matches(pattern: string, subject: string): boolean {
  return pattern.includes('*') && expressionOf(pattern).test(subject)
}

const expressionOf = remembered(
  (pattern: string) => new RegExp(`^${pattern.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '[^ +]*')}$`, 'i'),
)

/** One form for all spellings of a subject. The statuses -1 and 1 differ, and so do the functions kv/get and lock/get. */
export function spellingOf(subject: string): string {
  if (subject.startsWith('field:')) return `field:${plainName(subject.slice('field:'.length))}`
  return subject.replace(/^(\w+:):/, '$1').toLowerCase()
}

export type Entry = readonly [subject: string, meaning: string]

/** Reads `client=worker,f:store=write`. In a name, `%2C` is a comma and `%3D` an equals sign. */
export function entriesIn(text: string): readonly Entry[] {
  const decoded = (part: string) => part.replace(/%(?:[01][\dA-F]|25|27|2C|3D)/g, decodeURIComponent)
  const pairs = text.split(',').map((pair) => pair.split('=').map(decoded))
  return pairs.map(([subject = '', meaning = '']) => [subject, meaning])
}

/** The option that states these entries, for a shell. */
export function optionFor(entries: Entries): string {
  const encoded = (part: string) =>
    part.replace(/[%',=]|[^ -\uffff]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`)
  const text = Object.entries(entries)
    .map((pair) => pair.map(encoded).join('='))
    .join()
  return `--fields ${shellWord(text)}`
}
