/** What a run says about changes of the user's files. */
import { relative } from 'node:path'
import { masked } from '../../../base/secrets.ts'
import { UsageError } from '../../../base/usage.ts'
import { isWithin, type NamedFolder, type UserFiles } from './named-folders.ts'

const mostNamed = 10

export function discardedWarning(folder: NamedFolder, files: UserFiles): string {
  return (
    `The nodes wrote to your folder ${shown(folder.path, files)}, which ${namedBy(folder)}. Their changes were discarded. ` +
    `They started with your files, and disk faults do not reach that folder. Write ${remedyFor(folder)}.`
  )
}

export function unwatchedWarning(folder: NamedFolder, files: UserFiles): string {
  return `Your folder ${shown(folder.path, files)}, which ${namedBy(folder)}, could not be watched completely. The nodes may have changed it. Write ${remedyFor(folder)}.`
}

/** `line` is the error of a node, and `folders` are those whose overlays may have caused it. */
export function overlayError(line: string, folders: readonly NamedFolder[], files: UserFiles): string {
  const names = folders.map((folder) => `your folder ${shown(folder.path, files)}, which ${namedBy(folder)}`)
  return `faultline's overlay protects ${names.join(', and ')}. A node has failed on it, which says nothing about the store. Write ${remedyFor(...folders)}.\n${line}`
}

export function temporaryOverlayError(line: string): string {
  return `faultline's overlay gives each node its own /tmp. A node has failed on it, which says nothing about the store. Keep the node's files in {dir}, for example with \`env TMPDIR={dir}\` before the command in \`start\`, or write \`hosts: false\`.\n${line}`
}

export function hiddenFilesHint(folders: readonly NamedFolder[], files: UserFiles): string {
  const names = folders.map(({ path }) => path)
  return `Hint from faultline: an overlay hides from the clients what the nodes wrote to your folder ${listed(names, files)}. If a client reads a file there, write ${remedyFor(...folders)}.`
}

/** The time of a file does not show which program has changed it. */
export function changedWarnings(paths: readonly string[], files: UserFiles): string[] {
  if (paths.length === 0) return []
  return [
    `${listed(paths, files)} in your project changed while the nodes ran. Unless that was your own edit, give the nodes {dir} in \`start\` for their files.`,
  ]
}

/** `paths` are the real files that simulated nodes have opened for writing, replaced or removed. */
export function simulatedWarnings(paths: readonly string[], files: UserFiles): string[] {
  const owned = [...files.projects, ...files.folders.map(({ path }) => path)]
  const isIn = (path: string, folders: readonly string[]): boolean => folders.some((each) => isWithin(path, each))
  const changed = paths.filter((path) => isIn(path, owned) && !isIn(path, files.allowed))
  if (changed.length === 0) return []
  return [
    `The nodes wrote to your ${listed(changed, files)}. The simulation discards such changes, but real processes may not. Give the nodes {dir} in \`start\` for their files.`,
  ]
}

export function unprotectedError(folder: NamedFolder, { path, why }: Record<'path' | 'why', string>): UsageError {
  return new UsageError({
    given: masked(`a setup in which your own ${path} changed, so the nodes were stopped. Check that file`),
    expected: `no change in the folder that ${namedBy(folder)}. No overlay protects it, because ${why}`,
    type: remedyFor(folder),
  })
}

function namedBy({ source, variable }: NamedFolder): string {
  return `${variable} in ${source} names`
}

function remedyFor(...folders: readonly NamedFolder[]): string {
  const variables = [...new Set(folders.map(({ variable }) => variable))]
  const overrides = variables.map((each) => `${each}={dir}`).join(' ')
  return `\`env ${overrides}\` before the command in \`start\`, or \`allowOutside: [${variables.join(', ')}]\` if the nodes may change the folder`
}

function listed(paths: readonly string[], files: UserFiles): string {
  const names = [...new Set(paths.map((path) => shown(path, files)))].sort()
  return (
    names.slice(0, mostNamed).join(', ') + (names.length > mostNamed ? ` and ${names.length - mostNamed} more` : '')
  )
}

function shown(path: string, { projects }: UserFiles): string {
  const project = projects.find((each) => isWithin(path, each))
  return project === undefined ? path : relative(project, path)
}
