/** The moment that all panels of a report show, and the fragment of the URL that names it. It runs in the browser. */

import type { LogLine } from '../../analysis/logs/logs.ts'
import { timeFragment } from '../../format/figures.ts'
import type { BrokenRule, Op, PageData } from './data.ts'
import { firstIndex, type Message, messageOf, messageWithId, openingOf, type Row } from './messages/message-rows.ts'
import type { TrailRow } from './trail-rows.ts'

export interface Moment {
  readonly timeUs: number
  /** A clause that continues "when". Absent for a bare time. */
  readonly what?: string
  /** The moment at which the report opens. */
  readonly isOpening?: boolean
  readonly row?: TrailRow
  readonly op?: Op
  readonly message?: Message
  readonly line?: LogLine
  /** The rule that was broken then, or that the message helps to prove broken. */
  readonly rule?: BrokenRule | undefined
}

type Data = Pick<PageData, 'broke' | 'diagram' | 'logs' | 'ops' | 'rows' | 'rules'>

/** The data with which the panels show the failure of this section. */
export function focusedOn(data: PageData, section: string): PageData {
  const { diagram, further } = data
  if (further[section] === undefined) return data
  const { marks, quoted, ...focus } = further[section]
  const common = diagram?.marks.filter(({ kind }) => kind !== 'failure' && kind !== 'op') ?? []
  return { ...data, ...focus, ...(diagram && { diagram: { ...diagram, marks: [...common, ...marks], quoted } }) }
}

/** Reads `#row=3`, `#op=12`, `#message-7`, `#log=40`, `#rule=1` and `#t=3.25`. `undefined` if the run has no such moment. */
export function momentNamed(data: Data, fragment: string): Moment | undefined {
  const [, kind, digits] = /^#(row=|op=|message-|log=|rule=)(\d+)(?:&|$)/.exec(fragment) ?? []
  const [, seconds] = /[#&]t=(-?\d{1,9}(?:\.\d+)?)$/.exec(fragment) ?? []
  const timeUs = seconds === undefined ? undefined : Math.round(Number(seconds) * 1e6)
  const number = Number(digits)
  switch (kind) {
    case 'row=': {
      const row = data.rows[number - 1]
      return row && rowMoment(data, row)
    }
    case 'op=': {
      const op = data.ops.find(({ id }) => id === number)
      return op && { timeUs: op.endUs, what: `operation #${op.id} ended`, op }
    }
    case 'message-':
      return messageMoment(data, number, timeUs)
    case 'log=': {
      const line = data.logs.lines[number]
      if (line?.timeUs === undefined) return undefined
      return { timeUs: line.timeUs, what: `${line.node} logged the chosen line`, line }
    }
    case 'rule=': {
      const rule = data.rules[number - 1]
      return rule && ruleMoment(rule)
    }
    default:
      return timeUs === undefined ? undefined : { timeUs, rule: data.rules.find((rule) => rule.timeUs === timeUs) }
  }
}

/** The moment of the first broken rule that messages prove, or else when the run first went wrong. */
export function openingMoment({ broke, diagram, rules }: Data): Moment {
  const { timeUs } = diagram ? openingOf(diagram) : broke
  const rule = rules.find((each) => each.timeUs === timeUs)
  return { ...(rule ? ruleMoment(rule) : broke), isOpening: true }
}

/** The row at which the trail of this section opens. */
export function decisiveMoment(data: Data, section: string): Moment | undefined {
  const row = data.rows.find((each) => each.section === section && each.isDecisive)
  return row && { ...rowMoment(data, row), isOpening: true }
}

/** A message that was late or duplicated has several rows, which their times tell apart. */
export function rowFragment(row: Row): string {
  const message = messageOf(row)
  if (message === undefined) return timeFragment(row.timeUs)
  const isMain = row.timeUs === (message.receivedUs ?? message.sentUs)
  return `#message-${message.id}${isMain ? '' : timeFragment(row.timeUs).replace('#', '&')}`
}

function rowMoment({ diagram, rules }: Data, row: TrailRow): Moment {
  const message = diagram && messageWithId(diagram, row.messageId)
  const rule = message && rules.find(({ messageIds }) => messageIds.includes(message.id))
  return { timeUs: row.timeUs, what: row.text, row, rule, ...(message && { message }) }
}

function ruleMoment(rule: BrokenRule): Moment {
  return { timeUs: rule.timeUs, what: `${rule.node} broke the rule ${rule.name}`, rule }
}

/** For a message that was not stored, it is the next one that was. */
function messageMoment({ diagram, rules }: Data, id: number, atUs: number | undefined): Moment | undefined {
  const messages = diagram?.messages ?? []
  const message = messages[firstIndex(messages, (each) => each.id >= id)]
  if (message === undefined) return undefined
  const { from, to, text, sentUs, receivedUs, duplicatesUs = [] } = message
  const timeUs = [sentUs, ...duplicatesUs].find((each) => each === atUs) ?? receivedUs ?? sentUs
  const what = timeUs === sentUs ? `${from} sent “${text}” to ${to}` : `“${text}” from ${from} reached ${to}`
  return { timeUs, what, message, rule: rules.find(({ messageIds }) => messageIds.includes(message.id)) }
}
