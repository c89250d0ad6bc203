/** The layout of `--help`: commands grouped by task, and long lists of options grouped by topic. */
import { type Command, Help, type Option } from 'commander'
import { commands, tasks } from './index.ts'

/** The headings and the order of options, in commands that have many. */
const topics: Readonly<Record<string, string>> = {
  Runs: '--runs --seeds --first-seed --for --seed --world --plan --vary --plain --keep-going --resume',
  System: '--system --nodes --set --bug',
  Workload: '--workload --workloads --with --clients --time --op-timeout --sessions',
  Faults: '--faults --without --fault-length --calm --scenarios --no-scenarios --changes --no-changes',
  Checks: '--recovery --availability',
  Debugging: '--fail-fast --keep-running --trace --from --until',
  Output: '--root --name --limit --quiet --json',
}
const otherTopic = 'Other'

/** A command with fewer options lists them without headings. */
const manyOptions = 20

/** Loads a command and completes its help. */
export async function loadCommand(name: string): Promise<Command | undefined> {
  const entry = commands[name]
  if (entry === undefined) return undefined
  const task = Object.keys(tasks).find((each) => tasks[each]?.[name] === entry)
  const command = (await entry.load()).summary(entry.summary).helpGroup(`${task}:`)
  const examples = examplesOf(name).map((example) => `\n  ${example}`)
  return examples.length === 0 ? command : command.addHelpText('after', `\nExamples:${examples.join('')}`)
}

export function examplesOf(name: string): string[] {
  return (commands[name]?.examples ?? []).map((args) => `npx faultline ${name} ${args}`)
}

/** Returns the options by topic, or all under `Options` if there are few. */
export function optionsByTopic<Item extends Option>(options: readonly Item[]): Map<string, Item[]> {
  if (options.length < manyOptions) return new Map([['Options', [...options]]])
  const groups = Object.entries(topics).map(([topic, flags]): [string, Item[]] => [
    topic,
    flags.split(' ').flatMap((flag) => options.filter(({ long }) => long === flag)),
  ])
  const others = options.filter((option) => !groups.some(([, members]) => members.includes(option)))
  return new Map([...groups, [otherTopic, others] as const].filter(([, members]) => members.length > 0))
}

export const helpLayout: Partial<Help> = {
  subcommandTerm: (command) => command.name(),
  groupItems<Item extends Command | Option>(all: Item[], visible: Item[], groupOf: (item: Item) => string) {
    const options = visible.filter((item): item is Item & Option => 'flags' in item)
    if (options.length === 0) return new Help().groupItems(all, visible, groupOf)
    return new Map([...optionsByTopic(options)].map(([topic, members]) => [`${topic}:`, members]))
  },
}
