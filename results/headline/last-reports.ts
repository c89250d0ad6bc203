/** Writes what is last known of the nodes of a stuck run. Nodes with the same report share a sentence. */

import { moment, plural } from '../format/figures.ts'
import type { Fact, LastReport } from '../store/origin.ts'

export function reportSentences({ nodes, leaderlessUs }: Extract<Fact, { type: 'last-reports' }>): string[] {
  const names = (group: readonly LastReport[]): string => group.map(({ node }) => node).join(', ')
  const states = [...Map.groupBy(nodes, stateText)].flatMap(([text, group]) =>
    text === '' ? [] : `${names(group)} ${text}`,
  )
  const errors = [...Map.groupBy(nodes, ({ operation }) => operation?.error)].flatMap(([error, group]) =>
    error === undefined ? [] : `The last operation at ${names(group)} ended with "${error}"`,
  )
  const stops = nodes.flatMap(({ node, stopped }) =>
    stopped ? `${node} had been ${stopped.state} since ${moment(stopped.sinceUs)}` : [],
  )
  const absent = `${stops.length} of ${plural(nodes.length, 'node')} could not serve: ${stops.join(', and ')}`
  const first = stops.length > 0 ? [absent] : []
  if (leaderlessUs === undefined) return [...first, ...states, ...errors]
  // The missing leader explains an error that all nodes give.
  return [...first, `There was no leader after ${moment(leaderlessUs)}`, ...states, ...(errors[1] ? errors : [])]
}

function stateText({ stopped, status, role, operation }: LastReport): string {
  const inTerm = (term = 0): string => (term > 0 ? ` in term ${term}` : '')
  const ofCommitted = status?.commit === undefined ? '' : ` of ${status.commit} committed`
  const progress = `${status?.applied}${ofCommitted} entries applied`
  const parts = [
    status && `reported ${status.role === 'unknown' ? '' : `${status.role}${inTerm(status.term)}, with `}${progress}`,
    role && `last reported ${role.role}${inTerm(role.term)} at ${moment(role.timeUs)}`,
    !status && operation && operation.error === undefined && `last served an operation at ${moment(operation.timeUs)}`,
  ].filter(Boolean)
  return parts.length === 0 && !operation && !stopped ? 'reported nothing' : parts.join(', and ')
}
