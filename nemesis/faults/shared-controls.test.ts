import { describe, expect, test } from 'vitest'
import type { Link, LinkWeather } from '../../cluster/interfaces/controls.ts'
import type { Action } from '../../cluster/interfaces/fault.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { ScriptedSystem } from '../../workloads/fixtures/scripted-system.ts'
import { type BegunFault, SharedControls } from './shared-controls.ts'

const all = ['crash', 'pause', 'links', 'weather', 'power', 'disk', 'clock'] as const
const kill: Action = { control: 'crash' }
const power: Action = { control: 'power' }
const arm = (point: 'before-send' | 'after-sync'): Action => ({ control: 'crashPoint', point })
const eio: Action = { control: 'disk', damage: { fails: 'eio' } }
const slow: Action = { control: 'disk', damage: { slowUs: 5000 } }
const flip: Action = { control: 'disk', damage: 'flip' }
const link: Link = { from: 'n1', to: 'n2' }

/** The fault `a` or `b` begins or ends, or n1 dies. */
type Step = ['a' | 'b', Action | 'ends'] | ['n1 dies', string]

/** Lets two faults of n1 and of its link to n2 share one scripted system. Returns the actions of each step. */
function actionsOf(...steps: Step[]): string[] {
  const system = new ScriptedSystem({ nodes: ['n1', 'n2'], scheduler: new Scheduler(), controls: all })
  const shared = new SharedControls(system.controls)
  system.subscribe((event) => shared.observe(event))
  const begun = new Map<string, BegunFault>()
  return steps.map(([who, what]) => {
    const fault = begun.get(who)
    if (who === 'n1 dies')
      system.emit({
        type: 'node-dead',
        node: 'n1',
        wanted: true,
        how: what,
        ...(what.startsWith('crash point ') && { crashPoint: what.split(' ')[2]! }),
      })
    else if (what !== 'ends') begun.set(who, shared.begin(what, { nodes: ['n1'], links: [link], text: '' }))
    else if (fault) shared.end(fault)
    return system.actions.splice(0).join(', ')
  })
}

describe('a node that is killed by one fault', () => {
  test.each<[string, Step[], string[]]>([
    [
      'and loses its power by another is dead until both have ended',
      [
        ['a', kill],
        ['b', power],
        ['a', 'ends'],
        ['b', 'ends'],
      ],
      ['kill n1', 'power n1', '', 'restart n1'],
    ],
    [
      'and by another is restarted once, when the last of them ends',
      [
        ['a', power],
        ['b', kill],
        ['a', 'ends'],
        ['b', 'ends'],
      ],
      ['power n1', '', '', 'restart n1'],
    ],
    [
      'and armed by another is still armed after its restart',
      [
        ['a', kill],
        ['b', arm('after-sync')],
        ['a', 'ends'],
      ],
      ['kill n1', 'arm n1 after-sync', 'restart n1, arm n1 after-sync'],
    ],
    [
      'is not restarted when another ends that armed it',
      [
        ['a', kill],
        ['b', arm('after-sync')],
        ['b', 'ends'],
        ['a', 'ends'],
      ],
      ['kill n1', 'arm n1 after-sync', '', 'restart n1'],
    ],
    [
      'is not restarted when another heals its disk',
      [
        ['a', kill],
        ['b', flip],
        ['b', 'ends'],
        ['a', 'ends'],
      ],
      ['kill n1', 'disk n1 flip', 'disk n1 heal', 'restart n1'],
    ],
  ])('%s', (_title, steps, actions) => expect(actionsOf(...steps)).toEqual(actions))
})

describe('an armed node', () => {
  test.each<[string, Step[], string[]]>([
    [
      'that dies at its crash point is dead until the fault ends',
      [
        ['a', arm('before-send')],
        ['n1 dies', 'crash point before-send'],
        ['b', kill],
        ['b', 'ends'],
        ['a', 'ends'],
      ],
      ['arm n1 before-send', '', '', '', 'restart n1'],
    ],
    [
      'that dies at another crash point is not kept dead by the fault',
      [
        ['a', arm('before-send')],
        ['n1 dies', 'crash point after-send'],
        ['b', kill],
        ['b', 'ends'],
      ],
      ['arm n1 before-send', '', 'kill n1', 'restart n1, arm n1 before-send'],
    ],
    [
      'that does not die is disarmed',
      [
        ['a', arm('before-send')],
        ['a', 'ends'],
      ],
      ['arm n1 before-send', 'restart n1'],
    ],
    [
      'that dies and is armed by another fault meanwhile is armed after its restart',
      [
        ['a', arm('before-send')],
        ['n1 dies', 'crash point before-send'],
        ['b', arm('before-send')],
        ['a', 'ends'],
        ['n1 dies', 'crash point before-send'],
        ['b', 'ends'],
      ],
      ['arm n1 before-send', '', '', 'restart n1, arm n1 before-send', '', 'restart n1'],
    ],
    [
      'that is armed by two faults keeps the first crash point until both have ended',
      [
        ['a', arm('before-send')],
        ['b', arm('after-sync')],
        ['a', 'ends'],
        ['b', 'ends'],
      ],
      ['arm n1 before-send', '', '', 'restart n1'],
    ],
  ])('%s', (_title, steps, actions) => expect(actionsOf(...steps)).toEqual(actions))
})

describe('a disk', () => {
  test.each<[string, Step[], string[]]>([
    [
      'that killed its node is healed, and the node is restarted',
      [
        ['a', eio],
        ['n1 dies', 'disk: EIO'],
        ['a', 'ends'],
      ],
      ['disk n1 eio', '', 'disk n1 heal, restart n1'],
    ],
    [
      'whose node did not die is healed without a restart',
      [
        ['a', slow],
        ['a', 'ends'],
      ],
      ['disk n1 slow 5000', 'disk n1 heal'],
    ],
    [
      'that is broken in two ways keeps the second error when the first is healed',
      [
        ['a', eio],
        ['b', slow],
        ['a', 'ends'],
        ['b', 'ends'],
      ],
      ['disk n1 eio', 'disk n1 slow 5000', 'disk n1 heal, disk n1 slow 5000', 'disk n1 heal'],
    ],
    [
      'with a flipped bit is read at once, as the node is restarted',
      [['a', flip]],
      ['kill n1, disk n1 flip, restart n1'],
    ],
  ])('%s', (_title, steps, actions) => expect(actionsOf(...steps)).toEqual(actions))
})

test('if two faults disturb a link, the worst of each condition applies until one of them ends', () => {
  const weather = (loss: number, duplicate: number, delayMs: LinkWeather['delayMs']): Action => ({
    control: 'weather',
    weather: { lossPercent: loss, duplicatePercent: duplicate, reorderPercent: 0, delayMs },
  })
  expect(
    actionsOf(['a', weather(9, 3, [0, 20])], ['b', weather(1, 0, [10, 15])], ['a', 'ends'], ['b', 'ends']),
  ).toEqual(['weather n1>n2 9 3 0 0-20', 'weather n1>n2 9 3 0 10-20', 'weather n1>n2 1 0 0 10-15', 'clear n1>n2'])
})

describe('if two faults change a clock, the newest applies', () => {
  const fast: Action = { control: 'clock', error: { offsetUs: 0, ratePpm: 5 } }
  const back: Action = { control: 'clock', error: { offsetUs: -7, ratePpm: 0 } }

  test('and after its end the other one', () => {
    expect(actionsOf(['a', fast], ['b', back], ['b', 'ends'], ['a', 'ends'])).toEqual([
      'clock n1 0 5',
      'clock n1 -7 0',
      'clock n1 0 5',
      'clock n1 reset',
    ])
  })

  test('and the end of the other one changes nothing', () => {
    expect(actionsOf(['a', fast], ['b', back], ['a', 'ends'], ['b', 'ends'])).toEqual([
      'clock n1 0 5',
      'clock n1 -7 0',
      '',
      'clock n1 reset',
    ])
  })
})

describe('a node that dies of a disk error after the disk was healed', () => {
  test.each<[string, Action[], string[]]>([
    ['is restarted', [], ['restart n1']],
    ['stays dead if another fault has killed it', [kill], ['kill n1']],
    ['stays dead if its disk is still broken', [eio], ['disk n1 eio']],
  ])('%s', (_title, others, actions) => {
    const system = new ScriptedSystem({ nodes: ['n1'], scheduler: new Scheduler(), controls: all })
    const shared = new SharedControls(system.controls)
    for (const other of others) shared.begin(other, { nodes: ['n1'], links: [], text: '' })
    shared.observe({ timeUs: 0, type: 'node-dead', node: 'n1', wanted: true, how: 'disk: EIO' })
    shared.restartIfRepaired('n1')
    expect(system.actions).toEqual(actions)
  })
})

test('an action that could not be undone is not supported', () => {
  const system = new ScriptedSystem({ nodes: ['n1'], scheduler: new Scheduler(), controls: ['power', 'disk', 'clock'] })
  const shared = new SharedControls(system.controls)
  const clock: Action = { control: 'clock', error: { offsetUs: 0, ratePpm: 5 } }
  expect([kill, power, eio, arm('after-sync'), clock].filter((action) => shared.supports(action))).toEqual([clock])
})
