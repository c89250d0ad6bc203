/** Plants the held-out bugs in a copy of a store, where the option `bug` selects one. This file reveals no bug. */
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { applyEdits } from '../edits.ts'
import type { BugSet } from './bug-set.ts'
import { go } from './go-bugs.ts'
import { nodejs } from './nodejs-bugs.ts'

export const stores = ['nodejs', 'go'] as const
export type Store = (typeof stores)[number]

const sets: Readonly<Record<Store, BugSet>> = { nodejs, go }

export function namesOf(store: Store): string[] {
  return sets[store].bugs.map(({ name }) => name)
}

/** Copies the store into a new folder in `parentDir`, and returns the path of its definition. */
export function plant(store: Store, parentDir: string): string {
  const { original, design, bugs } = sets[store]
  const copy = mkdtempSync(join(parentDir, `${store}-`))
  const filter = (path: string) => basename(path) !== 'plans' && !path.endsWith('.test.ts')
  cpSync(join(import.meta.dirname, '..', original), copy, { recursive: true, filter })
  if (store === 'nodejs') writeFileSync(join(copy, 'package.json'), '{ "type": "module" }\n')
  applyEdits(copy, design, `the design of ${store}`)
  for (const [number, { name, edits }] of bugs.entries())
    applyEdits(copy, [sets[store].declaration(name), ...edits], `held-out bug ${number} of ${store}`)
  return join(copy, 'kv.yaml')
}
