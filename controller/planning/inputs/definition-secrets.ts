/** Finds the secrets that the commands of a user's definition put into variables, before a node can print them. */
import { isObject } from '../../../cluster/base/schema.ts'
import { maskAssignedSecrets, maskSecretVariables } from '../../../cluster/base/secrets.ts'
import type { DefinedNode, SystemDefinition } from '../../../cluster/definitions/definition.ts'
import { commandsOf } from '../../../cluster/definitions/project/node-start.ts'
import { described } from '../../../cluster/interfaces/user-code.ts'

const source = 'the definition'

/** Searches all strings in lists and plain objects. The depth is limited, as objects may refer to each other. */
export function maskSecretsInFields(value: unknown, depth = 6): void {
  if (typeof value === 'string') maskAssignedSecrets(value, source)
  else if (depth > 0 && (Array.isArray(value) || (isObject(value) && value.constructor === Object)))
    for (const each of Object.values(value)) maskSecretsInFields(each, depth - 1)
}

/** The words of `start` are known only when it is called, so each call searches its result. */
export function withMaskedStarts<Definition extends Pick<SystemDefinition, 'start' | 'upgrade'>>(
  definition: Definition,
): Definition {
  const { upgrade } = definition
  return {
    ...definition,
    ...(upgrade?.start && { upgrade: withMaskedStarts({ ...upgrade, start: upgrade.start }) }),
    start(node) {
      const commands = described('start', () => definition.start(node))
      // `startOf` reports a result of another form.
      for (const command of Object.values(commandsOf(commands)))
        if (Array.isArray(command))
          maskSecretsInWords(
            command.filter((word) => typeof word === 'string'),
            node,
          )
      return commands
    },
  }
}

/** A variable of `env` is a whole word. Any other word may be a line for a shell. A path in the node's directory is no secret. */
function maskSecretsInWords(words: readonly string[], { dir }: DefinedNode): void {
  let isInEnv = true // A command may begin with its variables.
  for (const word of words) {
    const [, name, value] = /^(\w+)=(.*)$/s.exec(word) ?? []
    if (!isInEnv || name === undefined) maskAssignedSecrets(word.replaceAll(dir, '{dir}'), source)
    else if (!value?.includes(dir)) maskSecretVariables({ [name]: value }, source)
    isInEnv = /^((.*\/)?(cross-)?env|-e|--env)$/.test(word) || (isInEnv && (name !== undefined || word.startsWith('-')))
  }
}
