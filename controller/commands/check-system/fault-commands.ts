/** The part of `check-system` that tries the fault commands of a running cluster. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../../cluster/base/clock.ts'
import type { CommandedFault, FaultCommands, System } from '../../../cluster/system/system.ts'
import type { SystemEvent } from '../../../cluster/system/system-event.ts'
import { cutMs } from '../../responses/experiments.ts'
import { noCutCommands, noKillCommands } from './faults.ts'
import { restartMs, say, until } from './steps.ts'

/** Time in which a running cluster shows how it behaves without faults. */
const calmMs = 1_000

/** One fault of a running cluster. */
interface Trial extends Pick<CommandedFault, 'control' | 'nodes' | 'links'> {
  readonly commands: string
  readonly forMs: number
  begin(): void
  end(): void
}

/** Begins and ends one fault of each kind. Returns whether the nodes confirmed each of them, and came back. */
export async function tryCommands(
  system: System,
  commands: FaultCommands,
  { events, clock }: { readonly events: readonly SystemEvent[]; readonly clock: Clock },
): Promise<boolean> {
  const finished = (): Promise<void> => new Promise((resolve) => commands.whenFinished(resolve))
  let works = true
  for (const trial of trialsOf(system)) {
    await sleep(calmMs)
    const seen = events.length
    trial.begin()
    await finished()
    const fromUs = clock.monotonicUs()
    await sleep(trial.forMs)
    const untilUs = clock.monotonicUs()
    trial.end()
    await finished()
    const failures = events.slice(seen).filter((event) => event.type === 'command-failed' || event.type === 'harness')
    for (const { what } of failures) works = say(false, `${trial.commands}: ${what}`)
    if (system.hasOpenFaults?.()) return false
    const isBack = await until(() => system.absentNodes?.().length === 0, restartMs)
    const observed = commands.observed({ ...trial, fromUs, untilUs })
    if (observed !== undefined) {
      works = say(observed.result === 'confirmed', `${trial.commands}: ${observed.result}: ${observed.text}`) && works
    }
    if (!isBack) {
      const absent = system.absentNodes?.().join(', ')
      return say(false, `${trial.commands}: ${absent} did not come back within ${restartMs / 1000} s`)
    }
  }
  return works
}

function trialsOf({ controls, links, nodes }: System): Trial[] {
  const { crash, links: cuts, pause } = controls
  const [node = ''] = nodes
  const atNode = { nodes: [node], links: [], forMs: 1_000 }
  if (nodes.length > 1 && (cuts === undefined || links.length === 0)) say(false, noCutCommands)
  if (crash === undefined) say(false, noKillCommands)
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
