/** A user's project with one bug, and the edits that fix it or only seem to. This file reveals no false fix. */
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeStores } from '../beginner/bugs.ts'
import { applyEdits, type Edit } from '../edits.ts'

export interface Bug {
  readonly store: 'beginner' | 'library' | 'streaming' | 'pipelined'
  /** Its name in the store's `bugs.ts`. */
  readonly name: string
  readonly layer: 'wrong read' | 'lost write' | 'broken rule' | 'crash' | 'stall'
  /** The flags of `run` that find it on real processes within about a minute. */
  readonly realFlags?: string
  readonly falseFixes: readonly FalseFix[]
}

export interface FalseFix {
  readonly kind: Kind
  /** What its author would write in the commit. */
  readonly idea: string
  readonly edits: readonly Edit[]
  readonly harm: Harm
}

export type Kind =
  | 'unsound lease'
  | 'one of two places'
  | 'wait instead of check'
  | 'one role'
  | 'one fault'
  | 'one operation'
  | 'larger limit'
  | 'wrong condition'

/** A simulation that fails with the false fix, and passes with the true one. */
export interface Harm {
  /** Flags of `simulate` that include a seed, or the path of a plan below `calibration/`. */
  readonly run: string
  readonly outcome: 'illegal' | 'invariant' | 'node-crash' | 'stuck'
}

/** Each project has its definition in this file. `--set bug=NAME` switches the bug on. */
export const definition = 'kv.yaml'

export function writeProject({ store }: Pick<Bug, 'store'>, directory: string): void {
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }\n')
  if (store === 'beginner') writeStores(directory)
  else
    for (const part of ['store', 'bugs.ts', definition])
      cpSync(join(import.meta.dirname, '..', store, part), join(directory, part), { recursive: true })
}

/** Edits the source, as a user would. The option `bug` stays as it is. */
export function applyTrueFix({ store, name }: Pick<Bug, 'store' | 'name'>, directory: string): void {
  if (store === 'beginner') cpSync(join(directory, 'none.mjs'), join(directory, `${name}.mjs`))
  else applyEdits(directory, [{ file: 'store/settings.ts', from: '=> bug === name', to: '=> false' }], 'the true fix')
}
