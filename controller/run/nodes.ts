/** The nodes of a real run, and the care of their files: limits on logs, masked secrets, and unused space. */
import { spawnSync } from 'node:child_process'
import { lstatSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { System } from '../../cluster/interfaces/system.ts'
import { cleanAfterDeath, cleanDirectory, cleanRun } from '../../results/store/clean.ts'
import { cutLogs, limitLogs, longLogNotes } from '../../results/store/log-limit.ts'
import type { RunDirectory } from './directory.ts'

/** The methods that clean files return notes about those that were cut or could not be cleaned. */
export class Nodes {
  readonly system: System
  readonly #stored: RunDirectory
  readonly #dismissCleaner: () => void
  readonly #endLogLimit: () => void
  #stopped: Promise<readonly string[]> | undefined

  constructor(system: System, stored: RunDirectory) {
    this.system = system
    this.#stored = stored
    this.#dismissCleaner = cleanAfterDeath(stored.dir)
    this.#endLogLimit = limitLogs(stored.logs)
  }

  /** Whether other programs can use the nodes. */
  hasAddresses(): boolean {
    return Object.keys(this.system.addresses()).length > 0
  }

  /** Cleans the logs that the nodes have written so far, and leaves the nodes running. */
  leaveUp(): readonly string[] {
    const { logs } = this.#stored
    return [...longLogNotes(logs), ...cleanDirectory(logs)]
  }

  /** Stops the nodes and cleans their files, once. */
  stop(): Promise<readonly string[]> {
    const { dir, logs } = this.#stored
    this.#stopped ??= new Promise<void>((resolve) => this.system.stop(resolve))
      .then(this.#endLogLimit)
      .then(() => [...cutLogs(logs), ...cleanRun(dir)])
      .finally(this.#dismissCleaner)
    return this.#stopped
  }

  /** Like `stop`, and then frees the unused space in the files of the nodes. */
  async stopAndCompact(): Promise<readonly string[]> {
    const notes = await this.stop()
    freeUnusedSpace(this.#stored.nodes)
    return notes
  }
}

/**
 * Frees the space that stopped nodes had reserved but never used: three nodes of etcd leave 384 MB of zeros. Their files
 * keep their content. Without a `cp` that can do this, they stay as they are.
 */
export function freeUnusedSpace(nodes: string): void {
  for (const name of readdirSync(nodes)) {
    const file = join(nodes, name)
    const found = lstatSync(file)
    if (found.isDirectory()) freeUnusedSpace(file) // The option `recursive` would follow links out of the run.
    // A copy of a file with two names, as our own nodes have them, would take more space.
    if (!found.isFile() || found.nlink > 1 || found.blocks * 512 < 1 << 20) continue
    const copy = `${file}.copy`
    const { status } = spawnSync('cp', ['--sparse=always', '--preserve=all', '--', file, copy])
    if (status === 0) renameSync(copy, file)
    else rmSync(copy, { force: true })
  }
}
