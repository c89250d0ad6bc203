/** Nodes that join by themselves. `calibration/` has the changes that need a request. */
import { expect, test } from 'vitest'
import type { Member, MembersControl } from '../../cluster/interfaces/members.ts'
import { Scheduler } from '../../cluster/runtimes/sim/scheduler.ts'
import { Roster } from './roster.ts'

const n3 = { id: 'old', node: 'n3' }

/** A cluster whose n3 was removed. `onRetire` runs when the tester kills it. */
function afterRemoval(onRetire: (listed: Member[]) => void = () => {}) {
  const clock = new Scheduler()
  const listed: Member[] = [{ id: 'a', node: 'n1' }, { id: 'b', node: 'n2' }, n3]
  const acts: string[] = []
  const later = (what: string, done: () => void): void =>
    void clock.after(1000, () => {
      acts.push(what)
      done()
    })
  const control: MembersControl = {
    list: (_via, done) => void clock.after(1000, () => done([...listed])),
    remove: (_via, { id }, done) =>
      later(`remove ${id}`, () => {
        listed.length = 2
        done({ type: 'ok' })
      }),
    retire(_node, done) {
      onRetire(listed)
      later('kill', done)
    },
    wipe: (_node, done) => later('wipe', done),
    join: () => {},
    mark: (_node, state) => void acts.push(state),
    report: ({ finding }) => void acts.push(finding),
  }
  const start = (): void => void acts.push('start')
  const roster = new Roster({ nodes: ['n1', 'n2', 'n3'], control, clock, receiver: () => 'n1', onFailure() {}, start })
  let nowUs = 0
  /** Returns what has happened in some seconds, in which the action was repeated. */
  const during = (act = (): unknown => undefined): string[] => {
    for (const endUs = nowUs + 3e6; nowUs < endUs; nowUs += 10_000) {
      act()
      clock.runUntil(nowUs + 10_000)
    }
    return acts.splice(0)
  }
  during()
  roster.remove('n1', 'n3', () => {})
  expect(during()).toEqual(['leaving', 'remove old', 'removed'])
  return { during, listed, roster }
}

test('a node is started before it is listed, and is a member once it votes', () => {
  const { during, listed, roster } = afterRemoval()
  expect(during(() => roster.wipe('n3'))).toEqual(['kill', 'wipe', 'wiped'])
  expect(during(() => roster.letJoin('n3'))).toEqual(['joining', 'start'])
  listed[2] = { id: 'new', node: 'n3', isLearner: true }
  expect(during()).toEqual(['learner', 'start'])
  listed[2] = { id: 'new', node: 'n3' }
  expect(during()).toEqual(['member'])
})

test('a removed node that returns breaks no rule', () => {
  const { during, listed } = afterRemoval()
  listed.push(n3)
  expect(during()).toEqual(['member', 'start'])
})

test('a node that returns just before its death keeps its data', () => {
  const { during, roster } = afterRemoval((listed) => listed.push(n3))
  expect(during(() => roster.wipe('n3'))).toEqual(['kill', 'member', 'start'])
})

test('an entry that returns after the wipe is removed before its successor starts', () => {
  const { during, listed, roster } = afterRemoval()
  during(() => roster.wipe('n3'))
  listed.push(n3)
  expect(during()).toEqual(['remove old'])
  expect(during(() => roster.letJoin('n3'))).toEqual(['joining', 'start'])
})

test('a member that vanishes without a request is still reported', () => {
  const { during, listed } = afterRemoval()
  listed.pop()
  expect(during()).toContain('missing')
})
