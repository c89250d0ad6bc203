/** The fault `disk-step`. `step-deaths.ts` carries it out. */
import { defineFault } from '../../cluster/definitions/define-fault.ts'
import { knownPick, resolveAt, type StepDeath } from '../../cluster/interfaces/fault.ts'

/** `names` is never drawn, because common file systems keep more names than POSIX promises. */
const picks: Readonly<Record<StepDeath, number>> = { power: 3, kill: 1, names: 0 }

const texts: Readonly<Record<StepDeath, string>> = {
  kill: 'kills',
  power: 'kills and power cuts',
  names: 'kills and power cuts that undo unsynced names',
}

export const diskStep = defineFault({
  name: 'disk-step',
  tests: { 'disk-step': 'stumble' },
  summary: 'kill nodes or cut their power at each distinct step of their disk work, and restart them at once',
  noun: 'a crash at a disk step',
  title: 'crashes in disk I/O',
  harm: 'death',
  followsDiskWork: true,
  killsRepeatedly: true,
  drawnWith: 'crash-point',
  picks,
  places: ['all'],
  takesNodes: true,
  resolve(target, view) {
    const { nodes, links, text } = resolveAt(target, view, ['all'])
    return { nodes, links, text: `${text}: ${texts[knownPick(picks, target.pick)]}` }
  },
  action: ({ pick }) => ({ control: 'diskSteps', death: knownPick(picks, pick) }),
  // The events do not say which of two overlapping faults has killed a node, so `StepDeaths` records the evidence.
  effect: () => undefined,
})
