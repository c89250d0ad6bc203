/** The layout of `--help`: commands grouped by task, and options with the common ones first. */
import { Command, Help, type Option } from 'commander'
import { commands, tasks } from './index.ts'

/** The headings and the order of the less common options, in commands that have many. */
const topics: Readonly<Record<string, string>> = {
  Runs: '--seeds --first-seed --world --plan --plain --resume --jobs --database',
  System: '--nodes --set --bug',
  Workload: '--workload --workloads --with --clients --time --op-timeout --sessions --prefer-leader',
  Faults: '--faults --without --scenario --scenarios --start-with --fault-length --calm --changes --no-changes',
  Checks: '--recovery --availability --audit --no-audit',
  Debugging: '--fail-fast --keep-running --trace --from --until',
  Output: '--root --name --quiet --json',
}

/** A command with fewer options has no topics. */
const manyOptions = 20

/** Loads a command and completes its help. */
export async function loadCommand(name: string): Promise<Command | undefined> {
  const entry = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (entry === undefined) return undefined
  const command = await entry.load()
  const examples = (entry.examples ?? []).map((args) => `\n  npx faultline ${name} ${args}`)
  return examples.length === 0 ? command : command.addHelpText('after', `\nExamples:${examples.join('')}`)
}

/** The names and summaries of all commands, without their code. They suffice for `--help` and for a mistyped name. */
export function listedCommands(): readonly Command[] {
  return Object.entries(tasks).flatMap(([task, entries]) =>
    Object.entries(entries).map(([name, { summary }]) => new Command(name).summary(summary).helpGroup(`${task}:`)),
  )
}

/** The layout for the command of this name, or else for the list of commands. */
export function helpLayout(name = ''): Partial<Help> {
  return {
    subcommandTerm: (command) => command.name(),
    groupItems<Item extends Command | Option>(all: Item[], visible: Item[], groupOf: (item: Item) => string) {
      const common = commands[name]?.common
      if (common === undefined) return new Help().groupItems(all, visible, groupOf)
      const options = visible.filter((item): item is Item & Option => 'flags' in item)
      return byHeading(options, { 'Common options': common, ...(options.length >= manyOptions && topics) })
    },
  }
}

/** Puts each option under the first heading that names it. */
function byHeading<Item extends Option>(options: readonly Item[], headings: typeof topics): Map<string, Item[]> {
  const groups = new Map<string, Item[]>()
  let others = [...options]
  for (const [heading, flags] of Object.entries(headings)) {
    const members = flags.split(' ').flatMap((flag) => others.filter(({ long }) => long === flag))
    others = others.filter((option) => !members.includes(option))
    if (members.length > 0) groups.set(`${heading}:`, members)
  }
  return others.length > 0 ? groups.set('Other options:', others) : groups
}
