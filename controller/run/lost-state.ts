/**
 * Advice for a definition that does not claim to survive the death of a node. Several faults end a process, and
 * `vary.exclude` leaves out only those that it names.
 */
import { exclusionLine } from '../../cluster/definitions/clients/advice.ts'
import { killsNodes } from '../../cluster/interfaces/fault.ts'
import type { FaultEvidence } from '../../nemesis/plan/plan.ts'
import { nameIn } from '../../nemesis/registry.ts'
import { isFailure, type Outcome } from '../../results/store/outcome.ts'
import type { Parts } from '../planning/inputs/parts.ts'
import { isExcluded } from '../planning/planner/ranges/candidates.ts'

type Subject = Pick<Parts, 'faults' | 'system'>

const plainRunText =
  'This run had `kill`, although `vary` excludes it. `vary` limits neither `run` nor a given plan. For `run`, list the faults in `defaults.faults`, or pass `--without kill`.'

/** Returns nothing unless one of `used` ends a process, although the definition rules that out. */
export function lostStateAdvice({ faults, system }: Subject, used: readonly string[]): string[] {
  const { audit, vary = {} } = system
  const isInMemory = audit && audit.durable === false
  if (!isInMemory && !isExcluded(vary, 'kill')) return []
  const open = Object.values(faults).filter(({ name }) => !isExcluded(vary, name))
  const isUsed = ({ name }: { readonly name: string }): boolean => used.map(nameIn).includes(name)
  // Plans have orderly restarts only beside `kill`, or on request.
  const ending = open.filter((fault) => killsNodes(fault) || (fault.isRestart && isUsed(fault)))
  if (!ending.some(isUsed)) return []
  const names = ending.map(({ name }) => name)
  const list = new Intl.ListFormat('en-GB').format(names.map((name) => `\`${name}\``))
  const ends = names.length === 1 ? 'ends' : 'end'
  const fact = isExcluded(vary, 'kill')
    ? `The definition excludes \`kill\`, but ${list} also ${ends} the process of a node.`
    : `The definition has \`audit: { durable: false }\`, which excludes no fault. ${list} ${ends} the process of a node.`
  const why = vary.exclude?.kill ?? 'the state is only in memory'
  const line = exclusionLine({ ...vary.exclude, ...Object.fromEntries(names.map((name) => [name, why])) })
  return [`${fact} If the system need not survive that, give \`vary\` this field: \`${line}\``]
}

/** The same for a failed run, and the faults that began in it. */
export function lostStateWarnings(
  subject: Subject,
  { outcome }: Outcome,
  evidence: readonly FaultEvidence[],
): string[] {
  const used = evidence.flatMap(({ beganUs, planned }) => (beganUs === undefined ? [] : planned.fault))
  if (!isFailure(outcome)) return []
  const isKillExcluded = isExcluded(subject.system.vary ?? {}, 'kill')
  return [...(isKillExcluded && used.includes('kill') ? [plainRunText] : []), ...lostStateAdvice(subject, used)]
}
