/** The raw responses of the operations in an anomaly's example. They show whether a definition has misread a node. */
import { actorOf, type ShownOperation } from '../../store/operations.ts'

/** A heading and one line for each response, in the order of the calls. Empty if no response was kept. */
export function responseLines(core: readonly ShownOperation[]): string[] {
  const lines = core
    .toSorted((a, b) => a.callUs - b.callUs)
    .flatMap((op) =>
      (op.responses ?? []).map((text) => `  ${actorOf(op)} ${op.transaction?.name ?? op.text}  ← ${text}`),
    )
  return lines.length === 0 ? [] : ['Raw responses:', ...lines]
}
