/** Converts errors of the command-line parser to the format of all usage errors. */
import type { CommanderError } from 'commander'
import type { Usage } from '../../cluster/base/usage.ts'

/** `command`: the first argument on the command line. */
export function usageOf(
  { code, message }: Pick<CommanderError, 'code' | 'message'>,
  command: string | undefined,
): Usage {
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
