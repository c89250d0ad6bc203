/** Plants hidden bugs in a copy of a store. This file reveals no bug, and its errors give only a bug's number. */
import { cpSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { applyEdits } from '../edits.ts'
import { bugs, definitions, type Store } from './bugs.ts'

export type { Store }

export const stores: readonly Store[] = ['library', 'streaming', 'pipelined']

export function namesOf(store: Store): string[] {
  return bugs.filter((bug) => bug.store === store).map(({ name }) => name)
}

/** Copies the store into a new folder in `parentDir`, and applies the bugs. Returns the absolute path of its definition. */
export function plant(store: Store, names: readonly string[], parentDir: string): string {
  const unknown = names.find((name) => !namesOf(store).includes(name))
  if (unknown !== undefined) throw new Error(`${unknown} is not a hidden bug of ${store}; expected a name from namesOf`)
  mkdirSync(parentDir, { recursive: true })
  const copy = mkdtempSync(resolve(parentDir, `${store}-`))
  for (const part of ['store', 'bugs.ts', definitions[store]])
    cpSync(join(import.meta.dirname, '..', store, part), join(copy, part), { recursive: true })
  writeFileSync(join(copy, 'package.json'), '{ "type": "module" }\n')
  for (const [number, { name, edits }] of bugs.entries()) {
    if (names.includes(name)) applyEdits(copy, edits, `hidden bug ${number}`)
  }
  return join(copy, definitions[store])
}
