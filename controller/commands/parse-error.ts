/** Converts errors of the command-line parser to the format of all usage errors. */
import type { Command, CommanderError } from 'commander'
import { phraseParts, type Usage, type UsageError } from '../../cluster/base/usage.ts'

/** `command`: the first argument on the command line. */
export function usageOf(
  { code, message }: Pick<CommanderError, 'code' | 'message'>,
  command: string | undefined,
): Usage {
  // biome-ignore lint/plugin: an error of commander
  const [first = '', second = ''] = message.replace(/^error: /, '').split('\n')
  const isCommand = code !== 'commander.unknownCommand' && command !== undefined && !command.startsWith('-')
  const help = isCommand ? `npx faultline ${command} --help` : 'npx faultline --help'
  const [, given, expected] = /^(.* is invalid)\. (.*?)\.?$/.exec(first) ?? []
  if (given !== undefined && expected !== undefined) {
    return {
      given,
      expected: expected.replace(/^expected /, '').replace(/^Allowed choices are /, 'one of '),
      type: help,
    }
  }
  const [, nearest] = /Did you mean (?:one of )?([^,?]+)/.exec(second) ?? []
  return {
    given: first,
    expected: `the usage that ${help} shows`,
    type: nearest === undefined ? help : isCommand ? nearest : `npx faultline ${nearest}`,
  }
}

/** Leaves out a suggested flag that the command lacks. The planner's checks also serve commands that take a stored plan. */
export function usageIn(command: Command | undefined, { facts, usage }: UsageError): Usage {
  const flags = command?.options.flatMap(({ long, short }) => [long, short]) ?? []
  const fits = phraseParts(facts.type ?? []).every(
    (part) => typeof part === 'string' || flags.includes(`--${part.flag}`),
  )
  return fits ? usage : { given: usage.given, expected: usage.expected }
}
