/** Writes settings of the audit as a line that fits a definition in YAML. */
import type { AuditSettings, RaftMapping } from '../../../interfaces/audit-settings.ts'

/** The line, between backticks. */
export function auditLine({ fields, kinds, ...others }: AuditSettings): string {
  const parts = [
    ...(fields ? [`fields: ${flow(fields, nameText)}`] : []),
    ...(kinds ? [`kinds: ${flow(kinds, quoted)}`] : []),
    ...entriesOf(others, nameText),
  ]
  return `\`audit: { ${parts.join(', ')} }\``
}

/** Adds proposals to the settings of a definition. A kind collects its labels, and a role its names. */
export function withProposals(settings: AuditSettings, proposals: readonly RaftMapping[]): AuditSettings {
  const all = [settings, ...proposals]
  const byRole = Map.groupBy(
    all.flatMap((each) => Object.entries(each.fields ?? {})),
    ([role]) => role,
  )
  const fields = Object.fromEntries(
    [...byRole].map(([role, entries]) => {
      const names = [...new Set(entries.flatMap(([, given]) => given))]
      return [role, names.includes(false) ? false : names.length === 1 ? names[0] : names]
    }),
  )
  const byKind = Map.groupBy(
    all.flatMap((each) => Object.entries(each.kinds ?? {})),
    ([kind]) => kind,
  )
  const kinds = [...byKind].map(([kind, entries]) => {
    const labels = [...new Set(entries.flatMap(([, given]) => given))]
    return [kind, labels.length === 1 ? labels[0] : labels]
  })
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

/** YAML would read a name such as `null`, `false` or `1e3` as another type. */
function nameText(value: unknown): string {
  const isPlain = /^(?!(true|false|null)$)[a-z_$][\w$.-]*$/i.test(String(value))
  return typeof value === 'string' && isPlain ? value : quoted(value)
}

/** A backtick would end the line, and a terminal would change other characters. */
function quoted(value: unknown): string {
  return JSON.stringify(value).replace(/[^ -_a-~]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
