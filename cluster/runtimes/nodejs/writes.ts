/** Refuses the writes of a simulated node that a real one would be refused. */
import { basename, dirname, join } from 'node:path'
import type { DefinedNode } from '../../definitions/definition.ts'
import type { NodeStart } from '../../definitions/project/node-start.ts'
import { type Project, projectsOf, withoutLinks, writeRuleOf } from '../../definitions/project/writes/writable-paths.ts'
import { writeErrorOf } from '../../definitions/project/writes/write-errors.ts'
import type { WriteError } from '../../interfaces/system.ts'
import type { Seen } from '../../machine/confinement/confinement.ts'
import { type Change, mayChange, type WriteRule } from '../../machine/confinement/write-rule.ts'
import { outside } from './guest/replace.ts'
import { FileError } from './machine/files.ts'

/** One start of a node. */
export interface Writer {
  readonly project: Project
  readonly node: DefinedNode
  readonly start: NodeStart
}

export class SimulatedWrites {
  readonly #refused: Seen[] = []
  readonly #onRefusal: () => void
  #first: Writer | undefined

  /** `onRefusal` is called at the first one. */
  constructor(onRefusal: () => void) {
    this.#onRefusal = onRefusal
  }

  /** Returns the `checkChange` of a `Machine`. */
  checkFor(writer: Writer): (change: Change, isNewFolder?: boolean) => void {
    const { node, project, start } = writer
    // A real node has links to these files of the project, until it replaces them.
    const links = new Map(Array.from(start.files, ([name, source]) => [join(node.dir, name), source]))
    let rule: WriteRule | undefined
    return ({ isOfName, path: given }, isNewFolder) => {
      if (isOfName) links.delete(given)
      const target = links.get(given) ?? given
      if (target.startsWith(`${node.dir}/`)) return
      rule ??= outside(() => writeRuleOf(project, node, start))
      const path = outside(() =>
        isOfName ? join(withoutLinks(dirname(target)), basename(target)) : withoutLinks(target),
      )
      if (mayChange(rule, { path, isOfName })) return
      this.#first ??= writer
      const folder = isNewFolder ? path : dirname(path)
      if (this.#refused.push({ type: 'refused', node: node.id, path, folder }) === 1) this.#onRefusal()
      throw new FileError('EACCES')
    }
  }

  error(): WriteError | undefined {
    if (this.#first === undefined) return undefined
    const { project, start } = this.#first
    return outside(() => writeErrorOf(this.#refused, project, projectsOf(project, start)))
  }
}
