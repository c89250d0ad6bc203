import { basename } from 'node:path'

/** Moves the variables of a leading `env` out of the words. */
export function withoutVariables(command: readonly string[]): {
  words: readonly string[]
  env: Record<string, string>
} {
  const [first = '', ...words] = command
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(first) ?? []
  const isWrapper = /^(env|cross-env|exec)$/.test(basename(first)) || (first === 'npx' && words[0] === 'cross-env')
  if (name === undefined && !isWrapper) return { words: command, env: {} }
  const rest = withoutVariables(words)
  return { words: rest.words, env: { ...(name !== undefined && { [name]: value }), ...rest.env } }
}
