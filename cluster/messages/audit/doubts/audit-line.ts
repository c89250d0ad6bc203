/** Writes settings of the audit as a line that fits a definition in YAML. */
import type { AuditSettings, RaftMapping } from '../../../interfaces/audit-settings.ts'

/** The line, between backticks. */
export function auditLine({ fields, kinds, ...others }: AuditSettings): string {
  const parts = [
    ...(fields ? [`fields: ${flow(fields, nameText)}`] : []),
    ...(kinds ? [`kinds: ${flow(kinds, (label) => JSON.stringify(label))}`] : []),
    ...entriesOf(others, nameText),
  ]
  return `\`audit: { ${parts.join(', ')} }\``
}

/** Adds proposals to the settings of a definition. A kind collects its labels, and a field gets its last proposal. */
export function withProposals(settings: AuditSettings, proposals: readonly RaftMapping[]): AuditSettings {
  const all = [settings, ...proposals]
  const fields = Object.fromEntries(all.flatMap((each) => Object.entries(each.fields ?? {})))
  const byKind = Map.groupBy(
    all.flatMap((each) => Object.entries(each.kinds ?? {})),
    ([kind]) => kind,
  )
  const kinds = [...byKind].map(([kind, entries]) => [kind, [...new Set(entries.flatMap(([, labels]) => labels))]])
  return {
    ...settings,
    ...(Object.keys(fields).length > 0 && { fields }),
    ...(kinds.length > 0 && { kinds: Object.fromEntries(kinds) }),
  }
}

type TextOf = (value: unknown) => string

function flow(record: object, textOf: TextOf): string {
  return `{ ${entriesOf(record, textOf).join(', ')} }`
}

function entriesOf(record: object, textOf: TextOf): string[] {
  return Object.entries(record).map(
    ([name, value]) => `${name}: ${Array.isArray(value) ? `[${value.map(textOf).join(', ')}]` : textOf(value)}`,
  )
}

function nameText(value: unknown): string {
  return /^[\w$][\w$.-]*$/.test(String(value)) ? String(value) : JSON.stringify(value)
}
