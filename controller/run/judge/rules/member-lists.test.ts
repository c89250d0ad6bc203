import { expect, test } from 'vitest'
import { SystemEvents } from '../../../../cluster/interfaces/events.ts'
import type { ChangeReply } from '../../../../cluster/interfaces/members.ts'
import type { SystemEvent } from '../../../../cluster/interfaces/system-event.ts'
import { realClock } from '../../../../cluster/machine/processes/clock.ts'
import { OddLists } from '../../../../nemesis/membership/odd-lists.ts'
import { checkRules } from './rules.ts'

/**
 * Takes steps that take a second each, such as `n1 lists n1 n2.0` (the id of a member begins with its node),
 * `remove n3 info` or `cut`. `*5` repeats a step.
 */
function eventsOf(script: string): SystemEvent[] {
  let [nowUs, term] = [0, 0]
  const clock = { ...realClock(), monotonicUs: () => nowUs }
  const [system, events] = [new SystemEvents(clock), [] as SystemEvent[]]
  system.subscribe((event) => events.push(event))
  const lists = new OddLists(clock, (list) => system.emit({ type: 'member-list', ...list }))
  const memberOf = (id: string) => ({ id, node: id.slice(0, 2) })
  const link = { from: 'n1', to: 'n2' }
  for (const step of script.split(', ')) {
    const [words = '', times = '1'] = step.split(' *')
    const [first = '', second = '', ...rest] = words.split(' ')
    const reply = { type: rest[0], error: '' } as ChangeReply
    for (let left = Number(times); left > 0; left--, nowUs += 1e6) {
      if (first === 'remove') lists.removalRequested(memberOf(second))(reply)
      else if (first === 'add') lists.additionRequested(second)(reply)
      else if (first === 'cut') system.emit({ type: 'link-cut', link })
      else if (first === 'heal') system.emit({ type: 'link-healed', link, held: 0, destroyed: 0 })
      else if (first === 'kill') system.emit({ type: 'node-dead', node: second, wanted: true, how: 'SIGKILL' })
      else if (second === 'leads')
        system.emit({ type: 'trace', node: first, event: { type: 'role', role: 'leader', term: ++term } })
      else lists.observe({ node: first, members: rest.map(memberOf) })
    }
  }
  return events
}

const [all, two] = ['n1 lists n1 n2 n3', 'n1 lists n1 n2']
const removed = `${all}, remove n3 ok, ${two}`

test.each([
  ['a removal', `${removed} *9`],
  ['a removal that has timed out and takes effect late', `${all}, remove n3 info, ${all} *5, ${two} *9`],
  ['a confirmed removal that no list shows', `${all}, remove n3 ok, ${all} *9`],
  ['a replacement', `${removed}, add n3 ok, ${two} n3.1 *9`],
  ['a replacement with the same id', `${removed}, add n3 ok, ${two}, ${all} *9`],
  ['an addition that has timed out and takes effect late', `${removed}, add n3 info, ${two}, ${all} *9`],
  ['an id that changes', `${all}, ${two} n3.1 *9`],
  [
    'a list from before the addition, after a removal without effect',
    `${all}, remove n3 info, n2 lists n1 n2, ${all} *9`,
  ],
])('%s adds no event', (_title, script) => {
  expect(eventsOf(script)).toEqual([])
})

test.each([
  ['a member that vanishes', `${all}, ${two} *4`, 'member-vanished'],
  ['a member that vanishes after a refused removal', `${all}, remove n3 fail, ${two} *4`, 'member-vanished'],
  ['a successor that vanishes', `${all}, remove n3 info, ${two}, add n3 ok, ${two} n3.1, ${two} *4`, 'member-vanished'],
  ['a member that vanishes and is down', `${all}, kill n3, ${two} *4`, 'member-vanished'],
  ['a member that is still missing after a partition', `${all}, cut, ${two} *9, heal, ${two} *3`, 'member-vanished'],
  [
    'a member that a leader has forgotten, although its successor has not',
    `${all}, n2 leads, n2 lists n1 n2 *4, n1 leads, ${all}`,
    'member-vanished',
  ],
  ['a member that returns', `${removed}, ${all} *4`, 'removed-member-returned'],
  ['a member that returns after a refused addition', `${removed}, add n3 fail, ${all} *4`, 'removed-member-returned'],
  [
    'a member that returns and is removed again',
    `${removed}, ${all} *4, remove n3 ok, ${two}`,
    'removed-member-returned',
  ],
])('%s is a violation', (_title, script, name) => {
  expect(checkRules(eventsOf(script), undefined)).toMatchObject({ broken: [{ name }], notes: [] })
})

test.each([
  ['a missing member that a later list shows', `${all}, ${two} *9, ${all}`],
  ['a removed member that a later list lacks', `${removed}, n2 lists n1 n2 n3 *9, ${two}`],
  ['a member that a leader lists late', `${all}, n2 leads, n2 lists n1 n2 *9, n2 lists n1 n2 n3`],
  ['a member that a follower misses', `n1 leads, ${all}, n2 lists n1 n2 *9, ${all}`],
  ['a member that a new leader misses briefly', `${all}, n2 lists n1 n2 *9, n2 leads, n2 lists n1 n2 *3, ${all}`],
  ['a member that an isolated leader misses', `${all}, n2 leads, cut, n2 lists n1 n2 *9, heal, ${all}`],
  ['a member that is missing only in the last lists', `${all}, ${two} *3`],
  ['a member that is missing during a partition', `${all}, cut, ${two} *9, heal, ${two}`],
  ['a member that is missing while another is down', `${all}, kill n2, ${two} *9`],
])('%s may be stale, and is a note', (_title, script) => {
  expect(checkRules(eventsOf(script), undefined)).toEqual({
    broken: [],
    notes: [expect.stringContaining('linearizable')],
  })
})

test('a violation quotes the lists that show it', () => {
  expect(checkRules(eventsOf(`${all} *2, n2 lists n1 n2 *5`), undefined).broken).toEqual([
    {
      name: 'member-vanished',
      node: 'n2',
      timeUs: 2e6,
      term: 0,
      sentence:
        'n3 vanished from the members, although its removal was not requested: n1 listed n1, n2, n3 at 1.000 s; ' +
        'n2 listed n1, n2 at 2.000 s; n2 listed n1, n2 at 6.000 s',
    },
  ])
})
