/** Converts the environment, the events and the evidence of a run. `outcome.ts` converts its outcome. */

import { isObject } from '../../../cluster/base/schema.ts'
import type { Death } from '../../../cluster/interfaces/crashes.ts'
import type { SystemEvent } from '../../../cluster/interfaces/system-event.ts'
import type { FaultEvidence } from '../../../nemesis/plan/plan.ts'
import { hasOtherSeed, withCurrentRepeat, withoutOldFingerprints } from './fields.ts'

/** 0.4.0 stored the source files of a failed simulation in its run. They may contain secrets. */
export const olderCodeFile = 'code.json.gz'

/** The content of a file without a version, in the shape of version 1. Its fields are not checked yet. */
export function fromVersion0(file: string, old: unknown): unknown {
  if (file === 'evidence.json')
    return Array.isArray(old) ? { faults: old.map((one) => renamedBit(one, 'effect')) } : old
  return isObject(old) ? { ...old, faults: renamedBit(old.faults, 'tookEffect') } : old
}

function renamedBit(value: unknown, name: string): unknown {
  if (!isObject(value) || !('bit' in value)) return value
  const { bit, ...others } = value
  return { ...others, [name]: bit }
}

interface StoredEnvironment {
  readonly mode: 'real' | 'sim'
  readonly repeat: string
  readonly repeatsPlanFile?: boolean
  readonly wholeRepeat?: string
  readonly hasFailedFast?: boolean
}

interface OtherFiles {
  readonly dir: string
  readonly outcome: { readonly notes: readonly string[] } | undefined
}

interface Setup {
  /** In the current version. */
  readonly plan: { readonly end?: object }
  readonly environment: StoredEnvironment
}

export function migratedSetup<Stored extends Setup>(setup: Stored, { dir, outcome }: OtherFiles): Stored {
  const { environment, plan } = setup
  // Releases up to 0.10.0 kept `--fail-fast` out of the plan. Those up to 0.2.0 recorded it only in a note.
  const hasNote = environment.mode === 'sim' && outcome?.notes.some((note) => /^--fail-fast: /.test(note))
  return {
    ...setup,
    ...((environment.hasFailedFast || hasNote) && { plan: { ...plan, end: { ...plan.end, atViolation: 'freeze' } } }),
    environment: migratedEnvironment(environment, dir),
  }
}

function migratedEnvironment(stored: StoredEnvironment, dir: string): object {
  const environment = withCurrentRepeat(withoutOldFingerprints(stored), dir)
  const { mode, repeat, repeatsPlanFile, wholeRepeat = '' } = environment
  const namesPlanFile = repeat !== stored.repeat || (repeatsPlanFile === undefined && repeat.includes(' --plan '))
  return {
    ...environment,
    ...(hasOtherSeed(wholeRepeat) && { wholeRepeat: undefined }),
    ...(mode === 'sim' && namesPlanFile && { repeatsPlanFile: true }),
  }
}

export function migratedEvent(event: SystemEvent): SystemEvent {
  if (event.type === 'protocol-error')
    return { ...event, what: event.what ?? `${event.node}: ${event.kind} (${event.detail})` }
  return event.type === 'node-dead' && event.cause === undefined ? withCause(event) : event
}

function withCause(death: Death): Death {
  const [, signal, code] = /^(?:disk: )?(?:(SIG[A-Z]+)|exit (\d+))\b/.exec(death.how) ?? []
  const [, crashPoint] = (death.wanted && /^crash point (\S+)$/.exec(death.how)) || []
  return {
    ...death,
    ...(crashPoint === undefined ? { cause: causeOfDeath(death) } : { cause: 'crash-point', crashPoint }),
    ...(signal !== undefined && { signal }),
    ...(code !== undefined && { exitCode: Number(code) }),
  }
}

function causeOfDeath({ how, stop, wanted, wasJoining }: Death): NonNullable<Death['cause']> {
  if (stop !== undefined) return 'stop'
  if (!wanted || wasJoining) return 'itself'
  return /^disk: /.test(how) ? 'disk' : how === 'power cut' ? 'power-cut' : 'kill'
}

export function migratedEvidence(evidence: FaultEvidence): FaultEvidence {
  const { effect, loss, planned } = evidence
  if (planned.fault !== 'power' || loss !== undefined || typeof effect !== 'string') return evidence
  const lost = [...effect.matchAll(/ lost ([\d,]+) unsynced bytes/g)].map(([, bytes = '']) => bytes.replaceAll(',', ''))
  if (lost.length === 0 && !effect.includes('the cut found no unsynced data')) return evidence
  const bytes = lost.reduce((sum, each) => sum + Number(each), 0)
  return { ...evidence, loss: { bytes, hasSparedFiles: effect.includes('kept, whether synced or not,') } }
}
