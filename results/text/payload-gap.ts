/** Names the payloads that a store did not take. Runs, campaigns and `check-system` say it in the same words. */
import {
  type AcceptedPayloads,
  type PayloadKind,
  payloadKinds,
  payloadNouns,
} from '../../cluster/interfaces/payloads.ts'
import { count } from '../format/figures.ts'

export function payloadGap(accepted: AcceptedPayloads | undefined): { text: string; fix: string } | undefined {
  const { bytes = 0, refused = {} } = accepted ?? {}
  const nounOf = (kind: PayloadKind): string =>
    kind === 'large' ? `values above ${count(bytes)} bytes` : payloadNouns[kind]
  const byRefusal = Map.groupBy(
    payloadKinds.filter((kind) => refused[kind] !== undefined),
    (kind) => refused[kind],
  )
  if (byRefusal.size === 0) return undefined
  const parts = [...byRefusal].map(([refusal, kinds]) => `${kinds.map(nounOf).join(', no ')} (${refusal})`)
  return {
    text: `Runs write no ${parts.join(', and no ')}.`,
    fix: 'If the store should take them, fix it or its definition (docs/workloads.md#payloads)',
  }
}
