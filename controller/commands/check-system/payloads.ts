/** The step of `check-system` that says which payloads campaigns will write. */
import { crashText } from '../../../cluster/interfaces/crashes.ts'
import type { AcceptedPayloads } from '../../../cluster/interfaces/payloads.ts'
import type { Mode } from '../../../cluster/interfaces/runtime.ts'
import { type Plan, withPayloads } from '../../../nemesis/plan/plan.ts'
import { count } from '../../../results/format/figures.ts'
import { fatalText, limitLines } from '../../../results/headline/payloads.ts'
import { confirmedKinds, limitWithout } from '../../../results/store/payload-need.ts'
import { payloadGap } from '../../../results/text/payload-gap.ts'
import { askedKinds } from '../../../workloads/payloads/payload.ts'
import { partsOf } from '../../planning/inputs/parts.ts'
import { acceptedOf, fatalOf, probePayloads } from '../../run/payload-probe.ts'
import { isFatal } from '../../run/probe/payload-samples.ts'
import { probers } from '../../run/simulate/probers.ts'
import type { Checklist } from './checklist.ts'

/** The probe starts its own cluster, so no other one may hold the ports of the system. */
export async function tryPayloads(
  checklist: Checklist,
  plan: Plan,
  mode: Mode,
  root?: string,
): Promise<AcceptedPayloads | undefined> {
  const { operations, payloads, vary } = partsOf(plan).system
  if (plan.workload.name !== 'register' || plan.workload.isOwn || !operations.includes('write')) return undefined
  const chosen = [vary?.workloadOptions?.payloads ?? plan.workload.options.payloads ?? (payloads?.isDrawn ? 'all' : [])]
  const plans = chosen.flat().map((each) => withPayloads(plan, String(each)))
  if (plans.length === 0)
    checklist.note('runs write only numbers. If the client takes strings, add --with payloads=all')
  const asking = plans.find(({ workload }) => askedKinds(workload).length > 0)
  if (asking === undefined) return undefined
  const tried = await probePayloads(asking, { prober: probers[mode], root })
  const accepted = acceptedOf(tried)
  const { bytes, kinds } = acceptedOf(tried.filter((sample) => !isFatal(sample)))
  if (kinds.length > 0) checklist.pass(`it takes payloads of up to ${count(bytes)} bytes: ${kinds.join(', ')}`)
  const gap = payloadGap(accepted)
  if (gap) checklist.note(gap.text)
  for (const sample of tried.filter(isFatal)) {
    const { crash } = sample.breakdown ?? {}
    const how = crash ? ` (${crashText(crash)})` : ''
    const log = crash?.logEnd ? `. Its log ends with:\n${crash.logEnd}` : ''
    checklist.failStore(`${fatalText(fatalOf(sample))}${how}${log}`)
  }
  if (confirmedKinds(accepted).length === 0) return accepted
  const limit = limitWithout([], { ...accepted, ...(payloads?.limit && { limit: payloads.limit }) })
  const advice = { limit, definition: plan.system.name, hasLimit: payloads?.limit !== undefined }
  checklist.note(
    limitLines(advice)
      .map(({ text }) => text)
      .join('\n  '),
  )
  return accepted
}
