/** The ids of faults in stored plans and evidence. `s3-2.1` is the first fault of the scenario `s3` in its second round. */

export interface FaultId {
  /** The scenario or composite fault in the plan: `s3`. */
  readonly source: string
  /** One round of the source: `s3-2`, or `s3` for the first. */
  readonly play: string
}

export function parseFaultId(id: string): FaultId {
  const play = id.replace(/\.\d+$/, '')
  return { source: play.replace(/-\d+$/, ''), play }
}

/** The scenario to which a fault or a play belongs. */
export function scenarioOf<Scenario extends { readonly id: string }>(
  list: readonly Scenario[],
  faultId: string,
): Scenario | undefined {
  const { source, play } = parseFaultId(faultId)
  return list.find(({ id }) => id === play) ?? list.find(({ id }) => id === source)
}

/** The id of a fault or scenario in a later round. Rounds count from 1. */
export function idInRound(id: string, round: number): string {
  const { play } = parseFaultId(id)
  return `${play}-${round}${id.slice(play.length)}`
}
