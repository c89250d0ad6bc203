/**
 * Notices a file that several nodes write, as they do with a fixed data directory. Two kinds of sharing are intended: a
 * log that is only appended to and never read, and files beside or below a lock that the nodes take in turns.
 */
import { dirname, join } from 'node:path'
import type { Endpoint } from '../../../interfaces/controls.ts'
import type { SharedFile } from '../../../interfaces/runtime.ts'

interface Use {
  readonly writers: Set<Endpoint>
  /** The only node that has written the present content, if there is just one. */
  author: Endpoint | undefined
  isOnlyAppended: boolean
  /** Whether a node has seen the change of another. */
  hasEffect: boolean
}

export class SharedFiles {
  readonly #uses = new Map<string, Use>()
  readonly #locks = new Map<string, { holder: Endpoint | undefined; readonly releasers: Set<Endpoint> }>()

  write(node: Endpoint, path: string, how: 'append' | 'overwrite' | 'replace'): void {
    if (node === 'clients') return
    const use = this.#uses.getOrInsertComputed(path, () => ({
      writers: new Set(),
      author: node,
      isOnlyAppended: true,
      hasEffect: false,
    }))
    use.writers.add(node)
    use.author = how === 'replace' || use.author === node ? node : undefined
    use.isOnlyAppended &&= how === 'append'
  }

  read(node: Endpoint, path: string): void {
    const use = this.#uses.get(path)
    if (use && node !== 'clients' && use.author !== node) use.hasEffect = true
  }

  /** A node cannot rename or remove this file, because it is gone. */
  miss(path: string): void {
    const use = this.#uses.get(path)
    if (use && use.writers.size > 1) use.hasEffect = true
  }

  /** A node has created a name with a call that fails if the name exists. */
  lock(node: Endpoint, path: string): void {
    this.#locks.set(path, { holder: node, releasers: this.#locks.get(path)?.releasers ?? new Set() })
  }

  remove(node: Endpoint, path: string): void {
    const lock = this.#locks.get(path)
    if (lock?.holder === node) lock.releasers.add(node)
    if (lock) lock.holder = undefined
  }

  mistake(): SharedFile | undefined {
    const locked = [...this.#locks].flatMap(([path, { releasers }]) =>
      releasers.size > 1 ? join(dirname(path), '/') : [],
    )
    const shared = [...this.#uses].filter(
      ([path, { writers }]) => writers.size > 1 && !locked.some((directory) => path.startsWith(directory)),
    )
    const found = shared.find(([, use]) => use.hasEffect) ?? shared.find(([, use]) => !use.isOnlyAppended)
    if (found === undefined) return undefined
    const [path, { writers, hasEffect }] = found
    return { path, writers: [...writers].sort(), hasEffect }
  }
}
