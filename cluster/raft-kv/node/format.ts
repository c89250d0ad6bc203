/**
 * The versions of a node's files. A file states the lowest version that can read it, so a node can go back to an older
 * release until it uses a newer feature. Version 1 has values. Version 2 adds sessions and configurations.
 *
 * A log without the record `log version N` has version 1. That record is not JSON on purpose: releases that know no
 * versions of the log fail at it, before they change any file.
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
