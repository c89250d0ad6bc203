/**
 * The fingerprint of a store's code. It changes with each edit of the definition or of what the nodes can read.
 * A revision cannot say that: it misses builds, and is equal for all uncommitted edits.
 */
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../cluster/base/package-root.ts'
import { WaitInterrupted } from '../../cluster/definitions/project/turns/wait-limit.ts'
import type { Mode } from '../../cluster/interfaces/runtime.ts'
import type { StoreCode } from '../../cluster/interfaces/system-kind.ts'
import { CodeFiles, digestOf } from '../../cluster/runtimes/code/code-files.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { hashOf } from '../planning/inputs/field-hashes.ts'
import { type SystemPart, systemNamed } from '../planning/inputs/parts.ts'

/** Begins each fingerprint, and names the way in which it is computed. */
const mark = 'q'

/**
 * Returns `undefined` if the code cannot be known. It is as short as the hash of a field, so it reveals no password in a
 * source file, and misses one edit of 65,536.
 */
export function codeFingerprintOf(
  system: Plan['system'],
  mode: Mode,
  kind: SystemPart = systemNamed(system.name),
): string | undefined {
  if (kind.source === 'faultline') return mark + hashOf([builtInDigest(mode), kind.fieldHashes])
  const code = storeCodeOf(system, kind)
  return code && mark + hashOf([code.digest(system.name), kind.fieldHashes])
}

export function storeCodeOf(
  { name, options }: Plan['system'],
  kind: SystemPart = systemNamed(name),
): StoreCode | undefined {
  try {
    return kind.code?.(options)
  } catch (error) {
    if (error instanceof WaitInterrupted) throw error
    return undefined // The run itself reports a failed build, or a file that it cannot read.
  }
}

/** A run that had two versions of the code is a try of neither. */
export function fingerprintOfRun(atStart: string | undefined, atEnd: string | undefined): string | undefined {
  return atStart === atEnd ? atStart : `${atStart ?? ''}-${atEnd ?? ''}`
}

export function isOfTwoVersions(fingerprint = ''): boolean {
  return fingerprint.includes('-')
}

let builtIn: CodeFiles | undefined
let loadedDigest: string | undefined

/** Real nodes load their code at each start. A simulation keeps the code that this process has loaded. */
function builtInDigest(mode: Mode): string {
  if (mode === 'sim' && loadedDigest !== undefined) return loadedDigest
  if (!builtIn?.isCurrent()) {
    builtIn = new CodeFiles()
    const folder = import.meta.url.endsWith('.ts') ? 'cluster/raft-kv' : 'dist'
    for (const path of builtIn.below(fileURLToPath(new URL(folder, packageRoot)), /(?<!\.(test|fixture|d))\.[jt]s$/))
      builtIn.add(path)
  }
  loadedDigest ??= digestOf(builtIn.hashes)
  return digestOf(builtIn.hashes)
}
