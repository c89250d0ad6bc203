/** What the user is told about the writes of nodes, with the line of the definition that allows them. */
import { basename, dirname, relative } from 'node:path'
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
const interruption = /\bEINTR\b|Interrupted system call/i
/** The watcher holds none of these calls. A pause or `strace` interrupts some of them, also in a node that is not confined. */
const waitingCall = /(?<!\/)\b(epoll\w*|p?poll|p?select|accept4?|recv\w*|nanosleep|waitpid)\b(?!\/)/

/** `projects` are the directories that `projectsOf` returns. */
export function writeErrorOf(
  seen: readonly Seen[],
  project: Project,
  projects: readonly string[],
): WriteError | undefined {
  const refused = seen.filter((each) => each.type === 'refused')
  const crossing = seen.find((each) => each.type === 'crossing')
  const unseen = seen.find((each) => each.type === 'unseen')
  if (unseen) return { kind: 'write', message: unseenText(unseen, project) }
  if (refused.length === 0) return crossing && { kind: 'overlay', message: shown(crossingText(crossing)) }
  const paths = [...new Set(refused.map(({ path }) => path))]
  const nodes = [...new Set(refused.map(({ node }) => node))].sort()
  // A node often ends at its first refusal, so only the whole project is sure to include its next file.
  const folders = outermost(
    refused.map((each) => outermost(projects).find((folder) => isWithin(each.path, folder)) ?? forAllRuns(each)),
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

/** The kernel tells only the process that a signal has interrupted a call which waited for the watcher. */
export function interruptionIn(log: readonly string[], node: string, project: Project): WriteError | undefined {
  const line = log.findLast((each) => interruption.test(each) && !waitingCall.test(each))
  if (line === undefined) return undefined
  const lines = [
    `${node} has logged an interrupted call: ${shown(line.trim())}`,
    'A signal can interrupt a call such as rename while faultline checks its path, so the failure says nothing about the store.',
    'Install the handler of the signal with SA_RESTART. Or, if the nodes may write anywhere, add this field:',
    ...allowance(project, ['/']),
  ]
  return { kind: 'signal', message: lines.join('\n') }
}

function unseenText({ node, why }: Seen & { type: 'unseen' }, project: Project): string {
  const cause = why === 'memory' ? 'the kernel hides the memory of its process' : 'it names files through io_uring'
  return [
    `faultline cannot see where ${node} writes, because ${cause}. The call was refused, so the run says nothing about the store.`,
    'If the nodes may write anywhere, add this field:',
    ...allowance(project, ['/']),
  ].join('\n')
}

function crossingText({ from, node, to }: Seen & { type: 'crossing' }): string {
  return (
    `${node} could not rename or link ${from} to ${to}, because faultline has mounted these folders separately. ` +
    "That says nothing about the store. Keep the node's files in {dir}, for example with `env TMPDIR={dir}` before the command in `start`."
  )
}

/** Later runs may have more nodes. A number in the name of a new folder, such as a port or a process id, may change too. */
function forAllRuns({ folder, node, path }: Seen & { type: 'refused' }): string {
  const isNumbered = folder === path && /\d/.test(basename(folder))
  return isNumbered || basename(folder) === node ? dirname(folder) : folder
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
