/** Refuses a file once, with one complete mapping to edit. It has a mark for each open item, and a record of each kind. */

import type { History } from '../../base/history/history.ts'
import { FormatError } from '../text/text.ts'
import { type Entries, meanings, openMark, optionFor } from './names/entries.ts'
import { type OpenItem, type OpenItems, subjectsOf } from './names/open-items.ts'
import { roles } from './names/roles.ts'
import type { KindOfResponse } from './outcomes/kinds.ts'
import type { Table } from './table/table.ts'

/** One reading of a file. */
export interface Read {
  readonly history: History | FormatError
  readonly open: OpenItems
  readonly table: Table
  /** Takes a pass over the file. Absent if the reader did not get that far. */
  readonly kinds?: (() => readonly KindOfResponse[]) | undefined
  /** Returns a function that reads only these keys, with further entries. Absent unless the keys are independent. */
  readonly partOf?: ((keys: ReadonlySet<string>) => (entries: Entries) => Read) | undefined
}

/** Returns the error of a reading that fails, because another reading may succeed. */
export function attempt<T>(read: () => T): T | FormatError {
  try {
    return read()
  } catch (error) {
    if (error instanceof FormatError) return error
    throw error
  }
}

/** The file can be read, once the user has filled in the mapping. The message has several lines. */
export class MappingError extends FormatError {
  /** Each open item has the meaning `?`. */
  readonly mapping: Entries
  /** Whether the file has one client. A value that nothing wrote may then come from the file of another one. */
  readonly isOfOneClient: boolean

  constructor(problem: string, line: number, facts: { mapping: Entries; isOfOneClient: boolean }) {
    super(problem, line, 1)
    this.mapping = facts.mapping
    this.isOfOneClient = facts.isOfOneClient
  }
}

const maxMarks = 100
const maxItems = 30
const maxKinds = 20
/** A field can hide a function, that function a field of its responses, and that field a kind. */
const maxRounds = 5

/** The items on which the verdict depends come first. */
export function refusalOf(first: Read, reread: (entries: Entries) => Read, items: readonly OpenItem[]): MappingError {
  const listed = new Map(items.slice(0, maxMarks).map((item) => [item.subject, item]))
  const tried: Record<string, string> = {}
  let { kinds } = first
  // An open item hides those behind it, such as the words in an unknown field. They are found by trying a choice.
  for (
    let round = 0, fresh = [...listed.values()];
    round < maxRounds && listed.size < maxMarks && fresh.length > 0;
    round++
  ) {
    const read = reread(Object.assign(tried, ...fresh.map(trialOf)))
    fresh = [...read.open.all.values()].filter(({ subject }) => !listed.has(subject))
    for (const item of fresh) listed.set(item.subject, item)
    kinds ??= read.kinds
  }
  const cause = first.open.needsUser
    ? 'the file is not fully understood'
    : 'the verdict depends on how the file is read'
  return refusal(cause, { ...first, kinds }, [...listed.values()])
}

/** The advice for a field, or the outcome that lets the reader see most of a response. */
function trialOf({ subject, choices, keys }: OpenItem): Entries {
  const choice =
    keys === undefined ? choices[0] : (choices.find(({ entries }) => entries[subject] === 'ok') ?? choices.at(-1))
  return choice?.entries ?? {}
}

export function isOfOneClient({ events }: History): boolean {
  return events.every(({ process, client = process }) => client === (events[0]?.client ?? events[0]?.process))
}

function refusal(cause: string, read: Read, listed: readonly OpenItem[]): MappingError {
  const { table, open, history } = read
  const marked = new Set(subjectsOf(listed))
  const isSettled = ([subject, meaning]: readonly [string, string]) =>
    !marked.has(subject) && (subject.includes(':') || !marked.has(`field:${meaning}`))
  const mapping = Object.fromEntries([
    ...Object.entries(open.entries).filter(isSettled),
    ...Array.from(marked, (subject) => [subject, openMark]),
  ])
  const lines = [
    `${cause}. Replace each ${openMark} that applies, check the known kinds, and pass this mapping:`,
    `  ${optionFor(mapping)}`,
    ...listed
      .slice(0, maxItems)
      .flatMap(({ subject, row, choices, problem }) => [
        `open: ${problem ?? subject}, as in \`${table.quote(row)}\``,
        ...choices.map(({ entries, text }) => `  ${optionFor(entries)} if ${text}`),
      ]),
    ...(listed.some(({ subject, problem }) => problem && subject.startsWith('field:')) ? legend : []),
    ...(listed.length < maxMarks
      ? []
      : ['there are more open items; in an entry such as status:*=value, * stands for any word']),
    ...knownKinds(read, marked),
  ]
  const facts = { mapping, isOfOneClient: !(history instanceof Error) && isOfOneClient(history) }
  return new MappingError(lines.join('\n'), table.lineOf(listed[0]?.row ?? 0), facts)
}

const legend = [
  `a field can be: ${[...new Set([...roles, ...meanings.field])].join(', ')}`,
  `a word can be named as status:WORD=MEANING, with: ${meanings.status.join(', ')}`,
]

function knownKinds({ table, kinds }: Read, marked: ReadonlySet<string>): readonly string[] {
  const lines = new Map<string, string>()
  for (const { kind, outcome = 'ok', row, keys } of kinds?.() ?? []) {
    const entry = `status:${kind.name}=${{ applied: 'ok', declined: kind.isConditional ? 'mismatch' : 'info' }[String(outcome)] ?? outcome}`
    const isMarked = [kind.name, ...kind.claims.map(({ pattern }) => pattern)].some((name) =>
      marked.has(`status:${name}`),
    )
    if (keys === undefined && !isMarked && !lines.has(entry) && lines.size < maxKinds)
      lines.set(entry, `known: ${entry}, as in \`${table.quote(row)}\``)
  }
  return [...lines.values()]
}
