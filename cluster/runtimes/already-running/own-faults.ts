/** Keeps the faults of a definition on record while they last, so that they end even if the tester dies. */
import { dirname } from 'node:path'
import { warn } from '../../base/warnings.ts'
import { commandFor } from '../../definitions/command-words.ts'
import type { DefinedNode } from '../../interfaces/defined-node.ts'
import type { OwnFault } from '../../interfaces/fault.ts'
import type { ClusterDefinition } from './definition.ts'
import { endFault, type OpenFault, writeDown } from './open-faults.ts'

export class OwnFaultRecords {
  /** Whether any fault has begun. */
  hasBegun = false
  readonly #addresses: ClusterDefinition['nodes']
  readonly #log: (text: string) => void
  readonly #onEnded: () => void
  /** The function that erases each record. */
  readonly #open = new Map<OpenFault, () => void>()

  constructor(addresses: ClusterDefinition['nodes'], log: (text: string) => void, onEnded: () => void) {
    this.#addresses = addresses
    this.#log = log
    this.#onEnded = onEnded
  }

  get hasOpenFaults(): boolean {
    return this.#open.size > 0
  }

  /** See `NodeAccess.record`. */
  record(fault: Pick<OwnFault, 'name' | 'code'>, node: DefinedNode): () => void {
    this.hasBegun = true
    this.#log(`${nameOf(fault, node)} begins`)
    const record = this.#recordOf(fault, node)
    if (record === undefined) return () => undefined
    this.#open.set(record, writeDown(record))
    return () => this.#erase(record)
  }

  /** Ends the faults that the run has not ended, all at once. Those that fail are tried again after `otherRepairs`. */
  async endAll(otherRepairs: Promise<void>): Promise<void> {
    await Promise.all([otherRepairs, this.#tryToEnd()])
    await this.#tryToEnd()
    for (const { what } of this.#open.keys()) warn(`${what} is still active. Run: npx faultline heal`)
  }

  /** The present record for a fault that an earlier run has left, whose command may have been wrong. */
  corrected(
    { what }: OpenFault,
    { faults = [] }: ClusterDefinition,
    nodes: readonly DefinedNode[],
  ): OpenFault | undefined {
    for (const fault of faults) {
      const node = nodes.find((each) => nameOf(fault, each) === what)
      if (node !== undefined && 'code' in fault) return this.#recordOf(fault, node)
    }
    return undefined
  }

  async #tryToEnd(): Promise<void> {
    await Promise.all(
      [...this.#open.keys()].map(async (record) => {
        const { isOk, text } = await endFault(record)
        this.#log(text)
        if (isOk) this.#erase(record)
      }),
    )
  }

  #recordOf(fault: Pick<OwnFault, 'name' | 'code'>, node: DefinedNode): OpenFault | undefined {
    const { commands, file } = fault.code
    if (commands?.end === undefined) return undefined
    const end = commandFor(commands.end, node)
    return { what: nameOf(fault, node), end, directory: dirname(file), nodes: this.#addresses }
  }

  #erase(record: OpenFault): void {
    this.#open.get(record)?.()
    this.#open.delete(record)
    this.#onEnded()
  }
}

/** Records contain these names, so they must not change. */
function nameOf({ name }: { readonly name: string }, { id }: DefinedNode): string {
  return `the fault ${name} on ${id}`
}
