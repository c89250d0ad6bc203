/** What the user is told about the writes of nodes, with the line of the definition that allows them. */
import { relative } from 'node:path'
import { DefinitionError } from '../../../base/definition-error.ts'
import { masked } from '../../../base/secrets.ts'
import { homeDirectory } from '../../../base/user-directories.ts'
import type { WriteError } from '../../../interfaces/system.ts'
import type { Seen } from '../../../machine/confinement/confinement.ts'
import { isWithin, outermost } from '../../../machine/confinement/write-rule.ts'
import { readable } from '../../../machine/processes/program-output.ts'
import { definedIn } from '../project-files.ts'
import { directoryOf, type Project } from './writable-paths.ts'

const mostNamed = 5

/** `projects` are the directories that `projectsOf` returns. */
export function writeErrorOf(
  seen: readonly Seen[],
  project: Project,
  projects: readonly string[],
): WriteError | undefined {
  const refused = seen.filter((each) => each.type === 'refused')
  const crossing = seen.find((each) => each.type === 'crossing')
  if (refused.length === 0) return crossing && { kind: 'overlay', message: shown(crossingText(crossing)) }
  const paths = [...new Set(refused.map(({ path }) => path))]
  const nodes = [...new Set(refused.map(({ node }) => node))].sort()
  // A node often ends at its first refusal, so only the whole project is sure to include its next file.
  const folders = outermost(
    refused.map(({ folder, path }) => outermost(projects).find((each) => isWithin(path, each)) ?? folder),
  )
  const entries = folders.map((folder) =>
    entryFor(folder, projects.includes(folder) ? directoryOf(project) : undefined),
  )
  const lines = [
    `${nodes.join(', ')} tried to write outside the node's own directory. faultline refused that, so the run says nothing about the store.`,
    ...paths.slice(0, mostNamed).map((path) => `  ${path}`),
    ...(paths.length > mostNamed ? ['  and other paths'] : []),
    'Pass {dir} to the program in `start`, and keep these files there, where disk faults reach them.',
    `Or, if the nodes may change all files in ${folders.join(' and ')}, add this field. A subfolder can be named too.`,
    ...allowance(project, entries),
  ]
  return { kind: 'write', message: lines.map(shown).join('\n') }
}

export function unconfinedError(problem: string, project: Project): DefinitionError {
  const lines = [
    `this machine cannot keep its nodes from changing your files, so they were not started (${problem}).`,
    'That needs Landlock or namespaces (docs/installation.md). If the nodes may write anywhere, add this field:',
    ...allowance(project, ['/']),
  ]
  return new DefinitionError(lines.join('\n'))
}

export function unseenWarning(node: string): string {
  return `The kernel hides the memory of a process of ${node} from faultline. A write of that process outside its directory may fail without a report.`
}

function crossingText({ from, node, to }: Seen & { type: 'crossing' }): string {
  return (
    `${node} could not rename or link ${from} to ${to}, because faultline has mounted these folders separately. ` +
    "That says nothing about the store. Keep the node's files in {dir}, for example with `env TMPDIR={dir}` before the command in `start`."
  )
}

function entryFor(folder: string, base: string | undefined): string {
  if (base !== undefined) return relative(base, folder) || '.'
  const home = homeDirectory() ?? '/'
  return home !== '/' && isWithin(folder, home) ? `~/${relative(home, folder)}` : folder
}

/** The line suits both YAML and TypeScript. */
function allowance({ definition, workingDirectory }: Project, entries: readonly string[]): string[] {
  const all = [...new Set([...(definition.allowOutside ?? []), ...entries])]
  const quoted = all.map((each) => (/^[^'\\\p{C}]*$/u.test(each) ? `'${each}'` : JSON.stringify(each)))
  const isForMaelstrom = definition[definedIn] === undefined && workingDirectory !== undefined
  return [
    `  allowOutside: [${quoted.join(', ')}]`,
    ...(isForMaelstrom ? ['With `--system maelstrom`, write a definition first (docs/maelstrom.md).'] : []),
  ]
}

function shown(line: string): string {
  return readable(masked(line), 5000)
}
