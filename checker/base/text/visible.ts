/**
 * Replaces control characters and direction marks by visible ones. In a terminal they could run commands, and in a page
 * they could make a text look like another.
 */
export function visible(text: string): string {
  return text.replace(invisible, (character) => {
    const code = character.codePointAt(0) ?? 0
    return code < 0x20 ? String.fromCodePoint(0x2400 + code) : `⟨U+${code.toString(16).toUpperCase().padStart(4, '0')}⟩`
  })
}

/** C0 and C1 controls, direction marks and overrides, line and paragraph separators, byte order mark. */
const invisible = /[\p{Cc}\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/gu
