/** Lists the commands and their flags, from the same descriptions as `--help`. */
import assert from 'node:assert'
import type { Command } from 'commander'
import { commands, tasks } from '../../controller/commands/index.ts'
import { checkFiles } from '../../controller/commands/recorded/check.ts'
import { code, plain, table } from './table.ts'

/** An argument or a flag, with the commands in which it has this meaning. */
interface Input {
  readonly usage: string
  readonly meaning: string
  readonly commands: readonly string[]
}

export function commandList(): string {
  const rows = Object.entries(tasks).flatMap(([task, entries]) =>
    Object.entries(entries).map(([name, { summary }], at) => [
      at === 0 ? task : '',
      `[${code(name)}](#${name})`,
      summary,
    ]),
  )
  return table(['task', 'command', 'purpose'], rows)
}

/** One table has the inputs that several commands share. The section of each command has its other inputs. */
export async function flagLists(): Promise<string> {
  const loaded = await Promise.all(Object.values(commands).map((entry) => entry.load()))
  const inputs = merged(loaded.filter((command) => command.name() !== 'check').flatMap(inputsOf))
  const parts = [sharedTable(inputs.filter((input) => input.commands.length > 1))]
  for (const command of loaded) {
    const name = command.name()
    const own = inputs.filter((input) => input.commands.join() === name)
    parts.push(`### ${name}`, plain(command.description()))
    if (name === 'check') parts.push(await flagsOfCheck())
    if (own.length > 0) parts.push(table(['argument or flag', 'meaning'], own.map(rowOf)))
  }
  return parts.join('\n\n')
}

/** The parts of a flag's help that the page leaves to `--help`, or says once for all flags. */
const omitted = /; with a unit, as in .*? or else in \w+| \(default: .*?\)(?= \(choices|$)|, default: ".*?"/g

function inputsOf(command: Command): Input[] {
  const help = command.createHelp()
  const described = [
    ...command.registeredArguments.map((each) => [each.name(), help.argumentDescription(each)] as const),
    ...command.options
      .filter(({ hidden, long }) => !hidden && long !== '--json')
      .map((each) => [each.flags, help.optionDescription(each)] as const),
  ]
  return described.map(([usage, text]) => ({ usage, meaning: text.replace(omitted, ''), commands: [command.name()] }))
}

function merged(inputs: readonly Input[]): Input[] {
  const byText = new Map<string, Input>()
  for (const input of inputs) {
    const text = `${input.usage} ${input.meaning}`
    byText.set(text, { ...input, commands: [...(byText.get(text)?.commands ?? []), ...input.commands] })
  }
  return [...byText.values()]
}

function sharedTable(inputs: readonly Input[]): string {
  const groups = Map.groupBy(inputs, (input) => code(...input.commands))
  const rows = [...groups].flatMap(([names, group]) =>
    group.map((input, at) => [at === 0 ? names : '', ...rowOf(input)]),
  )
  return table(['commands', 'argument or flag', 'meaning'], rows)
}

function rowOf({ usage, meaning }: Input): string[] {
  return [code(usage), plain(meaning)]
}

/** `check` has the flags of porcupine-ts, which parses them itself. The entries of a mapping have their own page. */
async function flagsOfCheck(): Promise<string> {
  let help = ''
  const print = (text: string): void => {
    help += text
  }
  await checkFiles(['--help'], { out: print, err: print, hasColour: false }, () => assert.fail('help reads no run'))
  const text = help
    .split('\n\n')
    .filter((paragraph) => /^ {2}--/m.test(paragraph))
    .join('\n\n')
    .replace(/(?<=--fields .*\n)( {22}.*\n)+/, `${' '.repeat(22)}docs/histories.md has the entries\n`)
  return ['```text', text, '```'].join('\n')
}
