/**
 * The runner of GitHub Actions takes two things in the output of a step for commands: `::` at the start of a line, after
 * any white space, and `##[` anywhere (`ActionCommand.cs` of actions/runner). A node's log or a value in a history could
 * use them to forge annotations, or to switch off the real ones.
 */

/** Matches the last character of either. Colours count as white space, because a script may remove them. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: A colour begins with one.
const commandMark = /(?<=(?:^|[\v\f\x85])(?:[\s\x85]|\x1b\[[\d;]*m)*:):|(?<=##)\[/gm

/** Writes `::` as `:\u003a`, and `##[` as `##\u005b`. These are escapes of JSON, so JSON keeps its values. */
export function escapeWorkflowCommands(text: string, escapeMark = jsonEscape): string {
  return text.replace(commandMark, escapeMark)
}

function jsonEscape(character: string): string {
  return `\\u00${character.charCodeAt(0).toString(16)}`
}
