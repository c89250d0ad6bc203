/** Finds out which optional functions of a Raft library the host of `init --host` has left untested. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { writtenOf } from '../definitions/clients/advice.ts'
import type { DefinedNode, SystemDefinition } from '../definitions/definition.ts'
import { definedIn, type InProject, isFile } from '../definitions/project/project-files.ts'
import type { HostFunction } from '../interfaces/system.ts'

export const hostFile = 'raft-host.mts'

/** The response to the step `raftHost`: whether the user has connected each function. */
type Connected = Readonly<Record<HostFunction, boolean>>

/** Empty for a system that does not run in the host. */
export function untestedInHost(definition: SystemDefinition, nodes: readonly DefinedNode[]): HostFunction[] {
  const connected: Connected | undefined = nodes[0]?.steps?.raftHost ?? ofOlderHost(definition)
  if (connected === undefined) return []
  const isTested = { read: connected.read, members: connected.members && definition.members !== undefined }
  return (['read', 'members'] as const).filter((name) => !isTested[name])
}

/** The host of 0.7.0 cannot be asked. Its users had to add their own routes, so the definition shows what they test. */
function ofOlderHost(definition: SystemDefinition & InProject): Connected | undefined {
  const { fields, operations } = writtenOf(definition)
  const directory = definition[definedIn]
  if (typeof fields.start !== 'string' || directory === undefined) return undefined
  const isHosted = (fields.start.match(/[^\s'"]+\.[cm]?[jt]s\b/g) ?? [])
    .map((word) => resolve(directory, word))
    .some((path) => isFile(path) && readFileSync(path, 'utf8').includes(`/${hostFile}`))
  return isHosted ? { read: operations?.read?.request !== 'POST /kv', members: true } : undefined
}
