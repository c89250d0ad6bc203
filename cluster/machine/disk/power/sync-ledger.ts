/**
 * Knows the latest time at which each file of a node may have been synced. It may err only towards a later time.
 *
 * The trace names files by path. By the time its line is read, a path may lead to another file, so the ledger never looks
 * one up. It remembers the syncs by path, and all renames and links. A sync counts for each file that may ever have had its
 * path. So the answer does not depend on the order of the lines, which is not exact among threads and among tracers.
 *
 * The arguments of a rename may be relative to an unknown directory, or contain symbolic links. Only their last components
 * are certain. So a file is matched by its whole path if no part of that path was the target of a rename, and otherwise by
 * the last components of all its former names.
 */
import { basename } from 'node:path'
import type { FileEvent } from './strace.ts'

/** Bounds the memory. A ledger that knows more names gives up. */
const maxNames = 300_000

export interface LastSync {
  /** `Infinity` if the file may be synced at any time without a line in the trace. */
  readonly timeMs: number
  /** Why the trace may miss syncs of the file, or why this one is only assumed. */
  readonly whyUntraced?: string
}

export class SyncLedger {
  readonly #prefix: string
  /** The last sync of all files. */
  #all: LastSync
  /** By path relative to the directory. */
  readonly #byPath = new Map<string, LastSync>()
  /** By last component, for all paths. */
  readonly #byName = new Map<string, LastSync>()
  /** By last component, for paths outside the directory. Another mount may show a file of the node there. */
  readonly #elsewhere = new Map<string, LastSync>()
  /** For the last component of each target of a rename, those of its sources. */
  readonly #formerNames = new Map<string, Set<string>>()
  #renames = 0
  /** The last components of the files that were mapped into memory, and the last `msync`, which counts for all of them. */
  readonly #mappedNames = new Set<string>()
  #mappingSync: LastSync | undefined
  #hasGaps = false

  /** `directory` is the real path of the node's directory. All files count as synced at `startMs`. */
  constructor(directory: string, startMs: number) {
    this.#prefix = `${directory}/`
    this.#all = { timeMs: startMs }
  }

  /** `timeMs` must not be earlier than the return of the call. */
  record(event: FileEvent, timeMs: number): void {
    if (this.#byPath.size + this.#byName.size + this.#mappedNames.size + this.#renames > maxNames)
      return this.#add(undefined, { timeMs: Infinity, whyUntraced: 'the program used too many file names' })
    switch (event.type) {
      case 'synced':
        return this.#add(event.path, {
          timeMs,
          ...(event.whyAssumed !== undefined && { whyUntraced: event.whyAssumed }),
        })
      case 'mapped':
        return void this.#mappedNames.add(nameOf(event.path))
      case 'mapping-synced':
        this.#mappingSync = { timeMs }
        return
      case 'gap':
        this.#hasGaps = true
        return this.#add(undefined, { timeMs, whyUntraced: event.whyUntraced ?? 'up to a gap in the trace' })
      case 'untraceable':
        return this.#add(event.path, { timeMs: Infinity, whyUntraced: event.why })
      case 'renamed':
        return this.#rename(event)
      default:
        event satisfies never
    }
  }

  /** `path` is the present path of a file, relative to the directory. */
  lastSync(path: string): LastSync {
    const name = nameOf(path)
    const ofAll = later(this.#all, this.isSyncedByMapping(path) ? this.#mappingSync : undefined)
    if (!path.split('/').some((part) => this.#formerNames.has(nameOf(part))))
      return [this.#byPath.get(withoutDeleted(path)), this.#elsewhere.get(name)].reduce<LastSync>(later, ofAll)
    return this.#namesOf(path)
      .map((each) => this.#byName.get(each))
      .reduce<LastSync>(later, ofAll)
  }

  /** Whether a call of `msync` counts as a sync of this file. */
  isSyncedByMapping(path: string): boolean {
    return this.#mappingSync !== undefined && this.#namesOf(path).some((name) => this.#mappedNames.has(name))
  }

  /** The last components of all names that the file may have had. */
  #namesOf(path: string): string[] {
    const names = new Set([nameOf(path)])
    for (const each of names) for (const former of this.#formerNames.get(each) ?? []) names.add(former)
    return [...names]
  }

  #add(path: string | undefined, sync: LastSync): void {
    // A file whose name was removed may have got another one by a link during a gap.
    if (path === undefined || (this.#hasGaps && path !== withoutDeleted(path))) {
      this.#all = later(this.#all, sync)
      return
    }
    const put = (map: Map<string, LastSync>, key: string): void => void map.set(key, later(sync, map.get(key)))
    put(this.#byName, nameOf(path))
    if (path.startsWith(this.#prefix)) put(this.#byPath, withoutDeleted(path.slice(this.#prefix.length)))
    else put(this.#elsewhere, nameOf(path))
  }

  #rename({ from, to }: { readonly from: string; readonly to: string }): void {
    const former = this.#formerNames.getOrInsert(nameOf(to), new Set())
    if (!former.has(nameOf(from))) this.#renames++
    former.add(nameOf(from))
  }
}

function later(one: LastSync, other: LastSync | undefined): LastSync {
  if (other === undefined) return one
  return other.timeMs > one.timeMs || (other.timeMs === one.timeMs && other.whyUntraced !== undefined) ? other : one
}

function nameOf(path: string): string {
  return basename(withoutDeleted(path))
}

/** The kernel adds this word to the path of an open file whose name was removed. */
function withoutDeleted(path: string): string {
  return path.replace(/( \(deleted\))+$/, '')
}
