/** Finds the edits of a definition since a failure. They can hide it without a fix. */

import { withImports } from '../../../cluster/runtimes/code/imports.ts'
import type { Layer } from '../../../results/findings/relation.ts'
import { failureNamed } from '../../../results/findings/signatures.ts'
import { fieldsIn } from '../../planning/inputs/own-files.ts'
import { ownFilesIn, systemNamed } from '../../planning/inputs/parts.ts'
import { storeCodeOf } from '../../run/code-fingerprint.ts'
import { isHarmless } from './harmless-fields.ts'
import { layerOf, type Reproducer } from './reproducer.ts'

/** The fields and own files of the definition that differ from those with which the failure occurred last. */
export function changedFields({ definition: before, plan }: Reproducer): string[] {
  if (before === undefined) return []
  const kind = systemNamed(plan.system.name)
  const files = ownFilesIn(kind, plan.workload.name).filter(({ hash, name }) => (before[name] ?? hash) !== hash)
  // A module that the nodes import too is the store's code, and a fix may be there.
  const ofNodes = withImports(files.length === 0 ? [] : (storeCodeOf(plan.system, kind)?.programs ?? []))
  const { fieldHashes: now = {} } = kind
  return [
    ...Object.keys({ ...fieldsIn(before), ...now }).filter((field) => before[field] !== now[field]),
    ...files.filter(({ path = '' }) => !ofNodes.has(path)).map(({ name }) => name),
  ]
}

/** The changed fields that can hide this failure. */
export function hidingFields(reproducer: Reproducer): string[] {
  const { definition: before = {}, finding, plan } = reproducer
  const layer = layerOf(reproducer) ?? layersOfOutcomes[failureNamed(finding).outcome] ?? 'recovery'
  return changedFields(reproducer).filter((field) => !isHarmless(field, { before, layer, plan }))
}

/** For a failure whose layer was not stored. Any other one may be a stall, which the most fields can hide. */
const layersOfOutcomes: Readonly<Record<string, Layer>> = {
  invariant: 'rule',
  'node-crash': 'crash',
  runaway: 'crash',
  'data-race': 'race',
}
