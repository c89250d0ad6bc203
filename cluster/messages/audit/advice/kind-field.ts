/** Advises on messages that have a term, while no kind of message is understood. */
import type { RaftMessage } from '../../raft/reader.ts'

const maxKinds = 12

/** Names the field or the labels that tell the kinds apart, and the unread fields of each kind. */
export function kindAdvice(messages: readonly RaftMessage[]): string | undefined {
  const rest = 'in `audit.kinds`, and the fields in brackets in `audit.fields` (docs/audit.md#correcting-the-mapping)'
  const labels = kindsBy(messages, ({ label }) => label.name)
  if (labels) return `List ${labels} ${rest}`
  for (const { path } of messages[0]?.fields.unread ?? []) {
    const values = kindsBy(messages, ({ fields }) => fields.unread.find((each) => each.path === path)?.value)
    if (values)
      return `If ${path} tells their kind, name it in \`audit.fields.type\`. List its values ${values} ${rest}`
  }
  return undefined
}

/** A mark of the kind has few values. It also changes on a link, unlike an address, and each value has other fields. */
function kindsBy(messages: readonly RaftMessage[], markOf: (message: RaftMessage) => unknown): string | undefined {
  const groups = [...Map.groupBy(messages, markOf)]
  const isScalar = groups.every(([mark]) => typeof mark === 'string' || typeof mark === 'number')
  const links = Map.groupBy(messages, ({ wire }) => `${wire.from} ${wire.to}`)
  const changes = [...links.values()].some((ofLink) => new Set(ofLink.map(markOf)).size > 1)
  if (!isScalar || !changes || groups.length > maxKinds) return undefined
  const paths = groups.map(([, group]) => new Set(group.flatMap(({ fields }) => fields.unread.map(({ path }) => path))))
  const own = paths.map((set) =>
    [...set]
      .filter((path) => !paths.every((other) => other.has(path)))
      .slice(0, 8)
      .join(', '),
  )
  // A few kinds may share their fields, as votes and pre-votes do.
  if (2 * new Set(own).size <= groups.length) return undefined
  return groups.map(([mark], at) => `${JSON.stringify(mark)}${own[at] ? ` (${own[at]})` : ''}`).join(', ')
}
