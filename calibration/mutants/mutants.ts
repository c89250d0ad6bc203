/** The drawn mutants. Each set has its own file, so that you can read one without seeing the other. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { applyEdits, type Edit } from '../edits.ts'
import { type StoreName, stores } from './stores.ts'

export interface Mutant extends Edit {
  /** Such as `example-7`. */
  readonly name: string
  readonly store: StoreName
  /** Why it breaks neither safety nor a promise of its definition. A mutant without this argument counts as harmful. */
  readonly harmless?: string
}

export const sets = ['tuning', 'held-out'] as const
export type SetName = (typeof sets)[number]

export function fileOf(set: SetName): string {
  return join(import.meta.dirname, `${set}.json`)
}

export function mutantsOf(set: SetName): Mutant[] {
  return JSON.parse(readFileSync(fileOf(set), 'utf8'))
}

/** Replaces the directory with a project of the mutated store. */
export function writeMutant(mutant: Mutant, directory: string): void {
  rmSync(directory, { recursive: true, force: true })
  stores[mutant.store].write(directory)
  applyEdits(directory, [mutant], mutant.name)
}
