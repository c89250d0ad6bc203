/** The part of `check-system` that tries the fault commands of a running cluster. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../../cluster/base/clock.ts'
import type { CommandedFault, FaultCommands } from '../../../cluster/interfaces/system.ts'
import { cutMs } from '../../run/responses/experiments.ts'
import { noCutCommands, noKillCommands } from './faults.ts'
import { seconds, type Testbed, until } from './testbed.ts'

/** Time in which a running cluster shows how it behaves without faults. */
const calmMs = 1_000

/** One fault of a running cluster. */
interface Trial extends Pick<CommandedFault, 'control' | 'nodes' | 'links'> {
  readonly commands: string
  readonly forMs: number
  begin(): void
  end(): void
}

/** Begins and ends one fault of each kind. The check fails unless the nodes confirm each of them, and come back. */
export async function tryCommands(testbed: Testbed, commands: FaultCommands, clock: Clock): Promise<void> {
  const { checklist, events, limits, system } = testbed
  const finished = (): Promise<void> => new Promise((resolve) => commands.whenFinished(resolve))
  for (const trial of trialsOf(testbed)) {
    await sleep(calmMs)
    const seen = events.length
    trial.begin()
    await finished()
    const fromUs = clock.monotonicUs()
    await sleep(trial.forMs)
    const untilUs = clock.monotonicUs()
    trial.end()
    await finished()
    const failures = events.slice(seen).filter((event) => event.type === 'command-failed')
    for (const { what } of failures) checklist.fail(`${trial.commands}: ${what}`)
    for (const failure of testbed.judge.take())
      checklist.failAsRun({ ...failure, cause: `${trial.commands}: ${failure.cause}` })
    if (system.hasOpenFaults?.()) return checklist.fail(`${trial.commands}: the fault has not ended`)
    const isBack = await until(() => system.absentNodes?.().length === 0, limits.restartMs)
    const observed = commands.observed({ ...trial, fromUs, untilUs })
    if (observed?.result === 'confirmed') checklist.pass(`${trial.commands}: confirmed: ${observed.text}`)
    else if (observed) checklist.fail(`${trial.commands}: ${observed.result}: ${observed.text}`)
    if (!isBack) {
      const absent = system.absentNodes?.().join(', ')
      return checklist.fail(`${trial.commands}: ${absent} did not come back within ${seconds(limits.restartMs)}`)
    }
  }
}

function trialsOf({ checklist, system: { controls, links, nodes } }: Testbed): Trial[] {
  const { crash, links: cuts, pause } = controls
  const [node = ''] = nodes
  const atNode = { nodes: [node], links: [], forMs: 1_000 }
  if (nodes.length > 1 && (cuts === undefined || links.length === 0)) checklist.advise(noCutCommands)
  if (crash === undefined) checklist.advise(noKillCommands)
  const trials: (Trial | false | undefined)[] = [
    pause && {
      ...atNode,
      control: 'pause',
      commands: 'pause and resume',
      begin: () => pause.pause(node),
      end: () => pause.resume(node),
    },
    cuts !== undefined &&
      links.length > 0 && {
        control: 'links',
        commands: 'cut and heal',
        nodes,
        links,
        forMs: cutMs,
        begin: () => cuts.cut(links),
        end: () => cuts.heal(links),
      },
    crash && {
      ...atNode,
      control: 'crash',
      commands: 'kill and restart',
      begin: () => crash.kill(node),
      end: () => crash.restart(node),
    },
  ]
  return trials.filter((trial) => typeof trial === 'object')
}
