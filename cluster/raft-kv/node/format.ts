/**
 * The versions of the format of a node's files. Version 1 has values. Version 2 adds sessions and configurations. A file
 * states the lowest version that can read it.
 *
 * A log without the record `log version N` has version 1. That record is not JSON on purpose: a reader of version 1 expects
 * JSON in each record, so it fails there before it changes any file.
 */
import { isSessionChunk, isSessionPayload } from '../kv/sessions.ts'
import type { Entry, SnapshotChunk } from '../raft/message.ts'

export const latestVersion = 2

export function versionOfEntry({ kind, payload }: Entry): number {
  return kind === 'noop' || (kind === 'command' && !isSessionPayload(payload)) ? 1 : 2
}

/** The first chunk of a snapshot has the version of the whole snapshot. */
export function versionOfChunk({ data, configuration }: SnapshotChunk): number {
  return isSessionChunk(data) || configuration !== undefined ? 2 : 1
}

export function newerVersion(file: string, version: number): Error {
  const found = `version ${version} instead of ${latestVersion}`
  return new Error(`${file}: a newer version of faultline wrote this file (${found}). Start the node with that version`)
}
