/** The words for an anomaly: `text` stands alone, and `description` stands below a title that names the kind. */
export function namedText<Kind extends string>(
  kind: Kind,
  description: string,
): { kind: Kind; text: string; description: string } {
  return { kind, text: `${kind}: ${description}`, description }
}
