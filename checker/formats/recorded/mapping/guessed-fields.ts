/**
 * Guesses the role of a field that is neither stated nor in the vocabulary. A guess only fills a draft. It has one choice
 * if the name and the values agree, and otherwise lists what else the field could be.
 */

import { plainName, remembered } from '../../events/functions.ts'
import { type Cell, isCells } from '../../text/value-reader.ts'
import { type Column, flagIn, isNothing, type Table, wordOf } from '../rows/table.ts'
import { isDate, isTime } from '../rows/time-cells.ts'
import type { Assigned } from './assigned.ts'
import { type Role, timeRoles, withUnits } from './entries.ts'
import { likelyFunction, likelyOutcome, likelyType } from './guessed-words.ts'
import { doubtful, type Guess, sure, usual } from './mapping.ts'

const time = '(?:e?d)?(?:time|at|timestamp|ts)?(?:unix)?(?:s|secs?|seconds|[mun]s|(?:milli|micro|nano)(?:s|seconds)?)?'
const tag =
  '(?:e?tag|gen(?:eration)?|ver(?:sion)?(?:id)?|(?:mod)?rev(?:ision)?|modif(?:y|ied)index|cas(?:token|id|unique))'

/** The usual names of each role, without capitals and punctuation. */
const names = Object.entries({
  client: '(?:process|client|proc|worker|thread|session|clerk)(?:id)?|[pc]id|p',
  begin: `(?:call|start|begin|began|invoke|invocation|sent|send|inv)${time}|t(?:0|start|call|invoke)${time}`,
  end: `(?:return|end|complete|completion|finish|response|ret|resp|done|recv|ack)${time}|t(?:1|end|return)${time}`,
  duration: `(?:duration|dur|latency|took|elapsed)${time}`,
  time: `(?:time|timestamp|ts|t|at)${time}`,
  f: 'f|op|kind|operation|function|method|action|command|cmd|type|op(?:eration)?(?:type|kind|name)',
  key: 'key|k|register',
  value: 'v|val|args?|argument|data|input|body|amount|delta|ops|operations|parts|txn|(?:input|write|put)?value',
  answer:
    'out(?:put)?|result|response|returned|ret|answer|reply|observed|completion|(?:got|return|output|read|observed|result)value',
  from: 'expect(?:ed)?(?:value)?|from|old(?:value)?|arg1',
  to: 'new(?:value)?|to|arg2',
  status: '(?:http|response|result)?(?:status|code|statuscode)|outcome|http',
  error: 'err(?:or)?(?:code|msg|message|text)?|exception',
  done: 'swapped|applied|success|succeeded|ok',
  changed:
    'deleted|removed|created|inserted|stored|written|updated|(?:deleted?|matched)count|(?:rows)?affected(?:rows)?',
  found: 'found|existed|exists|present|waspresent',
  unknown: 'unknown|uncertain|timeout|timedout|indeterminate',
  failed: 'failed|aborted',
  'if-match': `ifmatch${tag}?|if${tag}(?:match)?|(?:expect(?:ed)?|prev(?:ious)?|old|base|cas|match|request|compare)(?:${tag}|index)`,
  'if-none-match': 'ifnonematch',
  'if-absent': '(?:only)?if(?:absent|notexists?|missing)|nx|createonly|mustnotexist',
  'if-exists': 'ifexists?|ifpresent|xx|mustexist',
  'new-tag': `(?:new|result|response|resp|returned|out)${tag}`,
  tag,
  position: 'offset|position',
  id: '(?:op|operation|request|req|txn?|transaction|x)?id',
  unused: String.raw`datetime|wall\w*|node(?:id)?|host(?:name)?|server|concurrency|link|source|meta(?:data)?|(?:stack)?trace|warnings|final|seq(?:uence)?|attempts|retries|\w*(?:debug|info|timing)|debug\w*`,
} satisfies { [role in Role]?: string })

export const likelyRole = remembered((name: string): Role | undefined => {
  // Fields with these names are more often responses than times.
  if (/^(?:response|ret|completion|returned)$/.test(name)) return 'answer'
  return names.find(([, pattern]) => new RegExp(`^(?:${pattern})$`).test(name))?.[0] as Role | undefined
})

/** A field with more words holds no statuses, and an object with more fields is rather a value. */
const maxWords = 20

/** Whether a column has objects with further fields of the record, as a request does. */
export function isContainer(column: Column, stated: string | undefined, { columns }: Table): boolean {
  if (column.findObject(isCells) === undefined) return false
  const shapeIn = (each: Column | undefined) => Object.keys(each?.cells.find(isCells) ?? {}).join()
  const values = [...columns.values()].find(({ name, parent }) => name === 'value' && parent === column.parent)
  // Objects like the stored ones are values.
  if (values?.some(isCells) && shapeIn(values) === shapeIn(column)) return false
  const isRequest = /^(?:input|args|arguments|op|operation|kind|command|action|invocation)$/.test(column.name)
  const isSmall = (cell: Cell) => isCells(cell) && Object.keys(cell).length <= maxWords
  return (isRequest || (stated ?? likelyRole(column.name)) === undefined) && column.some(isSmall) && !isEnum(column)
}

/** Rust writes a request as `{"Put": {"key": "x"}}`. */
function isEnum(column: Column): boolean {
  const nameIn = (cell: Cell) => (isCells(cell) ? Object.keys(cell).join() : 'Read')
  return (
    column.every((cell) => /^[A-Z]\w+$/.test(nameIn(cell)) && likelyFunction(nameIn(cell)) !== undefined) &&
    column.some(isCells)
  )
}

/** The column that seems to have the types of events, or the functions. */
export function likelyTypeOrFunction(
  role: 'type' | 'f',
  free: readonly Column[],
  { table }: Assigned,
): Column | undefined {
  const hasTime = (names: RegExp) => free.some((each) => names.test(each.name) && isTime(each.cells[0] ?? null))
  // Whole operations have no type.
  if (role === 'type' && hasTime(/^(?:call|start)$/) && hasTime(/^(?:return|end)$/)) return undefined
  const wordy = free.filter(
    (column) => column.some() && column.values(maxWords).length < maxWords && !column.some(isCells),
  )
  const has = (column: Column, test: (word: string) => unknown) => column.values().map(wordOf).some(test)
  if (role === 'f') {
    const named = wordy.filter(({ name }) => likelyRole(name) === 'f')
    const found = [...named, ...wordy].find((each) => has(each, likelyFunction)) ?? free.find(isEnum) ?? named[0]
    // Transactions need no function.
    if (found !== undefined || free.some((each) => each.some(Array.isArray))) return found
    return wordy.find((each) => likelyRole(each.name) === undefined && each.every((cell) => typeof cell === 'string'))
  }
  const found = wordy.find((each) => has(each, (word) => likelyType(word) === 'invoke'))
  const isTimed = (each: Column) =>
    found ? /^(?:begin|end)$/.test(likelyRole(each.name) ?? '') : isClock(each, table.length)
  const isBegin = (each: Column) => /^(?:call|start)$/.test(each.name) && each.every(isTime)
  if (free.filter(isTimed).length > 1 || (found === undefined && free.some(isBegin))) return undefined
  return (
    found ?? wordy.find((each) => /invo|call|type|kind|event|phase|step/.test(each.name) && !has(each, likelyFunction))
  )
}

/** Returns `undefined` for a field that the user's own model gets as it is. */
export function guessRole(column: Column, layout: Assigned): Guess | undefined {
  const { options, mapping } = layout
  const guess = byName(column, layout)
  if (options.keepsAllFields) {
    const wanted = column.parent
      ? /^(?:key|value)$/
      : options.keepsRecords
        ? framing
        : new RegExp(`${framing.source}|${responding.source}`)
    const isOwn = likelyRole(column.name) === 'to' || (column.parent !== undefined && layout.isOfResponse(column))
    if (wanted.test(guess?.choices[0] ?? '') && !isOwn) return guess
    const hasTimeouts =
      !column.parent && !options.keepsRecords && column.some((cell) => /^time[d_ -]*out$/i.test(wordOf(cell)))
    return hasTimeouts ? doubtful('status', 'error', 'unused') : undefined
  }
  // Version 2 has no entries for unknown options, the message beside a status, or what a queue returns.
  const isOption = ({ parent }: Column): boolean =>
    !!parent && (mapping.stated(`field:${parent.path}`) === 'options' || isOption(parent))
  const isOfStore = () => column.some((_, row) => /^(?:read|write|cas|delete|append)$/.test(functionAt(row, layout)))
  const { parent } = column
  const isImplied =
    mapping.isVersion2 &&
    parent &&
    (isOption(column) || column.name === 'message' || parent.parent || parent.name === 'value' || !isOfStore())
  if (guess !== undefined || !isImplied) return guess ?? byValues(column, layout)
  if (mapping.stated(`field:${column.path}`) === undefined) layout.table.notes.push(`not checked: "${column.path}"`)
  return usual('unused', 'if-absent', 'if-match')
}

/** The roles that the user's own model cannot do without. */
const framing = /^(?:client|begin|end|duration|time|key)/
const responding = /^(?:value|answer|status|error|unknown|failed)$/

function byName(column: Column, layout: Assigned): Guess | undefined {
  const { columns, isLog, table } = layout
  const isNested = column.parent !== undefined && layout.isOfResponse(column)
  const isEnd = /^(?:response|ret|completion|returned)$/.test(column.name) && !isLog && !columns.end
  const role = isEnd && isClock(column, table.length) ? 'end' : likelyRole(column.name)
  const values = column.values(maxWords)
  const areOutcomes = column.some() && values.every((cell) => typeof cell !== 'object' && likelyOutcome(wordOf(cell)))
  if (role === undefined || (isNested && framing.test(role))) return undefined
  if (timeRoles.includes(role)) return column.every(isTime) ? ofTime(column, role, layout) : undefined
  if (role === 'client' || role === 'key') return columns[role] === undefined ? sure(role) : usual('unused', role)
  if (role === 'f') return areOutcomes ? sure('status') : undefined
  // A word such as "ok" can also be what a read returned, unless reads have their value in another field.
  const hasReads = () => columns.answer || columns.value?.some((_, row) => functionAt(row, layout) === 'read')
  if (role === 'answer' && areOutcomes && !isNested && hasReads()) return sure('status')
  if (role === 'answer' && areOutcomes && values.every((cell) => typeof cell === 'number'))
    return doubtful('status', 'answer')
  // Rust writes the result 1 as {"Ok": 1}.
  if (column.path.endsWith('.Ok') && !values.some((cell) => typeof cell === 'boolean')) return sure('answer')
  if (
    /^(?:done|found|unknown|failed|if-absent|if-exists)$/.test(role) &&
    values.some((cell) => flagIn(cell) === undefined)
  )
    return undefined
  if (role === 'from' || role === 'to') return ofSwap(column, role, layout)
  if (role === 'position' || role === 'tag' || role === 'new-tag') return ofTag(column, role, layout)
  if (role === 'id' && (columns.id || isNested)) return usual('unused', 'key')
  if (role === 'id')
    return doubtful(
      typeof values[0] === 'string' && column.name === 'id' && !hasField(/^key$/, layout) ? 'key' : 'id',
      'id',
      'key',
      'unused',
    )
  // Such a field may number the attempts of one operation.
  return /^(?:seq|attempts|retries)/.test(column.name) ? usual('unused', 'id') : sure(role)
}

function ofTime(column: Column, role: Role, layout: Assigned): Guess {
  const { columns, isLog, units: known } = layout
  // Transactions may have only the time of their completion.
  const isOfEvent =
    isLog || (role === 'time' && columns.value?.some(Array.isArray) && !hasField(/^(?:end|dur)/, layout))
  const wanted = isOfEvent ? 'time' : role === 'time' ? 'begin' : role
  if (columns[wanted] !== undefined || (wanted === 'duration' && columns.end !== undefined))
    return usual('unused', wanted)
  const [, word = ''] = /(?:[_( ]|(?<=[a-z\d])(?=[A-Z]))([A-Za-zµ]+)\)?$/.exec(column.path) ?? []
  const units = { s: /^(?:s|secs?|seconds)$/i, ms: /^(?:ms|milli)/i, us: /^(?:[uµ]s|micro)/i, ns: /^(?:ns|nano)/i }
  const [unit] = Object.entries(units).find(([, pattern]) => pattern.test(word)) ?? []
  // Both times need a unit if one has it.
  const hasUnit = [columns.begin, columns.end].some((each) => each?.some(isDate)) || known.size > 0
  if (unit === undefined && (wanted === 'duration' || hasUnit) && !column.some(isDate))
    return doubtful(...(hasUnit ? [] : [wanted]), ...withUnits(wanted), 'unused')
  const meaning = unit === undefined ? wanted : `${wanted}_${unit}`
  return wanted === role ? sure(meaning) : doubtful(meaning, 'unused')
}

function ofSwap(column: Column, role: 'from' | 'to', layout: Assigned): Guess {
  if (!isOnlyOf(/^(?:cas|transfer|poll|watch)$/, column, layout))
    return role === 'to'
      ? doubtful(layout.columns.value || hasField(/^from$/, layout) ? 'to' : 'value', 'value', 'to', 'unused')
      : doubtful('from', 'answer', 'value', 'if-match', 'unused')
  return role === 'from' && hasField(/tag$/, layout) ? usual('from', 'if-match') : sure(role)
}

function ofTag(column: Column, role: 'position' | 'tag' | 'new-tag', layout: Assigned): Guess {
  if (layout.columns.f?.values().some((cell) => /^(?:poll|watch)$/i.test(wordOf(cell)))) return sure('position')
  if (role === 'position') return doubtful('unused', 'version')
  const isOrdered = column.every(Number.isSafeInteger) && /(?:version|ver|rev|revision|index)$/.test(column.name)
  const shown = isOrdered ? 'version' : 'tag'
  if (role === 'new-tag') return sure(hasField(/^tag$/, layout) ? role : shown)
  if (column.parent?.name === 'input') return doubtful('if-match', 'unused')
  return column.parent ? usual(shown, 'unused') : doubtful(shown, 'if-match', 'unused')
}

/** The name says nothing, so the guess is doubtful. A field with a few words is tried as a status, which lists them. */
function byValues(column: Column, layout: Assigned): Guess {
  const { columns, table, isLog } = layout
  const values = column.values(maxWords)
  const isNested = column.parent !== undefined && layout.isOfResponse(column)
  const lacking = (...roles: readonly Role[]) => roles.filter((role) => columns[role] === undefined && !isNested)
  if (columns.f && column.every((_, row) => isNothing(columns.f?.cells[row]) && !layout.isCompletion(row)))
    return doubtful('skip', 'unused')
  if (values.every((cell) => typeof cell === 'boolean'))
    return doubtful('done', 'found', 'unknown', 'failed', 'if-absent', 'unused')
  if (/(?:reason|message|msg)$/.test(column.name)) return doubtful('error', 'status', 'unused')
  const clocks = isLog ? lacking('time') : lacking('begin', columns.duration ? 'begin' : 'end')
  if (clocks.length > 0 && isClock(column, table.length) && /time|ts$|at$|[num]s$|^t|from|to/.test(column.name))
    return doubtful(...clocks, 'unused')
  const isWritten = (cell: Cell) => columns.value?.cells.includes(cell)
  const hasOutcomes = values.some((cell) => typeof cell === 'string' && likelyOutcome(cell))
  const isWord = (cell: Cell) =>
    typeof cell === 'string' ? !/^\w*\d\w*$/.test(cell) : /^rc$|code|err|stat/.test(column.name)
  const areWords = values.length < maxWords && values.every(isWord) && !values.some(isWritten)
  const asStatus = (!isLog || layout.isOfResponse(column)) && (hasOutcomes || areWords) ? ['status', 'error'] : []
  const isShared = columns.value?.some((_, row) => !isNothing(column.cells[row]))
  const likely = [
    ...(hasOutcomes ? asStatus : []),
    ...(isLog && !column.cells.includes(undefined) && column.cells.length === table.length ? lacking('client') : []),
    ...(isOnlyOf(/^read$/, column, layout) || (isNested && values.some(isWritten)) ? ['answer'] : []),
    ...(isOnlyOf(/^cas$/, column, layout) ? (isNested ? ['answer'] : [...lacking('from'), 'to']) : []),
    ...(isOnlyOf(/^(?:write|cas|append|txn)$/, column, layout) && !isShared && !isNested ? ['value'] : []),
    ...(lacking('key').length === 0 ? asStatus : []),
  ]
  const others = [...lacking('key', 'client', 'value'), ...clocks, 'answer', ...asStatus]
  return doubtful(...likely, 'unused', ...others, ...(isNested ? ['version'] : ['if-match', 'version', 'id']))
}

/** The likely function of a record, without its condition. */
function functionAt(row: number, { columns, mapping }: Assigned): string {
  const name = wordOf(columns.f?.cells[row])
  return (likelyFunction(mapping.stated(`f:${name}`) ?? name) ?? plainName(name)).replace(/-if-.*/, '')
}

/** Go also writes a field in the records that do not use it, as 0 or "". */
function isOnlyOf(functions: RegExp, column: Column, layout: Assigned): boolean {
  return column.every((cell, row) => !cell || functions.test(functionAt(row, layout)))
}

function hasField(role: RegExp, { table }: Assigned): boolean {
  return [...table.columns.values()].some(({ name }) => role.test(likelyRole(name) ?? ''))
}

function isClock(column: Column, length: number): boolean {
  return column.every(isTime) && (column.some(isDate) || column.values().length > length / 2)
}
